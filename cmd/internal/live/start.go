package live

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"hearsay/sim"
)

// MaxNodes is how many nodes a run may have. Start starts two processes for each.
const MaxNodes = 30

// stopTimeout is how long the nodes may take to exit before they are killed. It must exceed their
// own limits, which are 5s for pending requests and then 10s to tell their peers.
const stopTimeout = 30 * time.Second

// Start runs each node of a scenario as a process on this machine, with fault injection enabled and
// with the scenario's delays. The nodes write their data and logs to dir.
func Start(ctx context.Context, cfg sim.Config, dir string) (*Cluster, error) {
	cfg = cfg.Complete()
	matrix := "none"
	if cfg.Regions > 1 {
		matrix = filepath.Join(dir, "wan.csv")
		if err := os.WriteFile(matrix, wanMatrix(cfg), 0o644); err != nil {
			return nil, err
		}
	}
	ports, err := reservePorts(cfg.Nodes)
	if err != nil {
		return nil, err
	}

	// The context also ends when the process of a node exits, because the cluster can then never
	// become ready.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var processes []*process
	stop := func() error {
		defer ports.release()
		return stopAll(processes)
	}
	c := &Cluster{name: "scenario", stop: stop}
	var join []string
	for _, p := range ports.nodes {
		join = append(join, p.peer)
	}

	for i, name := range cfg.NodeIDs() {
		at := ports.nodes[i]
		region := cfg.Topology.Regions[cfg.Topology.Home[i]]
		args := []string{
			"node", "--cluster", c.name, "--region", region, "--name", name, "--data", filepath.Join(dir, name),
			"--api", at.api, "--peer", at.peer, "--admin", at.admin, "--join", strings.Join(join, ","), "--wan", matrix,
		}
		args = append(args, commonFlags(cfg)...)
		onExit := func() { cancel(fmt.Errorf("%s has exited", name)) }
		p, err := startProcess(filepath.Join(dir, name), onExit, args...)
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		processes = append(processes, p)
		c.Nodes = append(c.Nodes, Node{Name: name, Region: region, API: "http://" + at.api, Admin: "http://" + at.admin})
	}
	if err := c.create(ctx); err != nil {
		err = cmp.Or(context.Cause(ctx), err)
		return nil, errors.Join(fmt.Errorf("the nodes did not start: %w; see the logs in %s", err, dir), c.Close())
	}
	return c, nil
}

// commonFlags returns the settings that all nodes of cfg share.
func commonFlags(cfg sim.Config) []string {
	flags := []string{
		"--chaos", "--ballast", "0", "--disk-reserve", "1", "--monitor", "",
		"--propagation-bound", cfg.PropagationBound.String(), "--propagation", string(cfg.Propagation),
		"--no-compression", // the values of a workload have their nominal size in the simulator too
		// The nodes inherit the environment, which may have these settings for another cluster.
		"--tls-ca-file=", "--tls-cert-file=", "--tls-key-file=", "--api-tls-cert-file=", "--api-tls-key-file=",
		"--cluster-key-file=", "--tokens-file=", "--advertise=",
	}
	if cfg.StatusInterval != 0 {
		flags = append(flags, "--status-interval", cfg.StatusInterval.String())
	}
	if cfg.SyncInterval > sim.SyncAlways {
		flags = append(flags, "--sync", "interval", "--sync-interval", cfg.SyncInterval.String())
	}
	return flags
}

// create creates the cluster of nodes that have just been started, and waits until they are ready.
func (c *Cluster) create(ctx context.Context) error {
	err := c.await(ctx, readyTimeout, func(ctx context.Context, _ Node) error {
		_, err := c.Nodes[0].admin().Init(ctx)
		return err
	})
	if err != nil {
		return err
	}
	return c.AwaitReady(ctx)
}

// wanMatrix returns the median delays of a scenario as a file for --wan. That file lists round
// trips, so each one-way delay is doubled.
func wanMatrix(cfg sim.Config) []byte {
	var b bytes.Buffer
	b.WriteString("from,to,rtt_ms,mbit_s\n")
	for i, from := range cfg.Topology.Regions {
		for k, to := range cfg.Topology.Regions {
			if i == k {
				continue
			}
			rate := ""
			if cfg.Network.Rate > 0 {
				rate = fmt.Sprintf("%g", float64(cfg.Network.Rate)*8/1e6) // from bytes to megabits per second
			}
			median := cfg.Network.MedianDelay(i, k)
			fmt.Fprintf(&b, "%s,%s,%g,%s\n", from, to, 2*float64(median.Microseconds())/1000, rate)
		}
	}
	return b.Bytes()
}

type process struct {
	cmd  *exec.Cmd
	done chan struct{} // closed when the process has exited
}

// startProcess runs this program with args, and writes its output to the path log with ".log"
// appended.
func startProcess(log string, onExit func(), args ...string) (*process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	out, err := os.Create(log + ".log")
	if err != nil {
		return nil, err
	}
	defer out.Close()
	p := &process{cmd: exec.Command(self, args...), done: make(chan struct{})}
	p.cmd.Stdout = out
	p.cmd.Stderr = out
	p.cmd.SysProcAttr = nodeAttributes()
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // see nodeAttributes
		defer runtime.UnlockOSThread()
		started <- p.cmd.Start()
		_ = p.cmd.Wait() // its log says why it ended
		close(p.done)
		onExit()
	}()
	return p, <-started
}

// stopAll stops all processes concurrently, and kills those that do not exit in time.
func stopAll(all []*process) error {
	var errs []error
	for _, p := range all {
		_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have ended
	}
	late := time.After(stopTimeout)
	for _, p := range all {
		select {
		case <-p.done:
		case <-late:
			errs = append(errs, fmt.Errorf("process %d did not end and was killed", p.cmd.Process.Pid), p.cmd.Process.Kill())
			late = time.After(time.Millisecond) // the others have had their time too
		}
	}
	return errors.Join(errs...)
}

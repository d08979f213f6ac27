package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/node/chaos"
	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/kv"
	"hearsay/node/server"
	"hearsay/node/wan"
)

// Limits for nodes that share a machine.
const (
	devCacheBytes    = 4 << 20
	devMemTableBytes = 1 << 20
	devStopWait      = 2 * time.Second
	// devReconnectInterval can be short, because connections are local.
	devReconnectInterval = 500 * time.Millisecond
)

const (
	readyWait = 2 * time.Minute
	readyPoll = 5 * time.Millisecond
)

type clusterConfig struct {
	node    server.Config // what all nodes have in common
	regions []region
	network *wan.Network
	// listen is the address of the page. The nodes' client ports follow it.
	listen string
	dir    string // has a folder for each node; empty for a temporary one

	// progress reports why the cluster is not ready. It may be nil.
	progress func(format string, args ...any)
}

type region struct {
	name  string
	nodes int
}

// nodeName returns the name of the n-th node of a region, from 1.
func nodeName(region string, n int) string { return fmt.Sprintf("%s-%d", region, n) }

// A cluster runs all nodes and their page in this process.
type cluster struct {
	network   *wan.Network
	faults    *chaos.Controller
	machines  []*chaos.Machine // of the nodes, in order
	regions   []region
	running   []atomic.Pointer[server.Server] // ordered by region; a removed node is replaced
	page      *pageServer
	dir       string
	temporary bool // close removes dir

	ctx   context.Context // ends when the cluster closes or a node fails, which is the cause
	stop  context.CancelCauseFunc
	serve sync.WaitGroup
}

// startCluster returns when all nodes are ready and connected.
func startCluster(ctx context.Context, cfg clusterConfig) (*cluster, error) {
	c := &cluster{network: cfg.network, regions: cfg.regions, dir: cfg.dir}
	c.ctx, c.stop = context.WithCancelCause(context.WithoutCancel(ctx))
	if err := c.start(ctx, cfg); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (c *cluster) start(ctx context.Context, cfg clusterConfig) (err error) {
	if c.temporary = c.dir == ""; c.temporary {
		if c.dir, err = os.MkdirTemp("", "hearsay-dev-"); err != nil {
			return err
		}
	}
	configs, err := cfg.hosts(c.dir)
	if err != nil {
		return err
	}
	var names, regions []string
	for _, h := range configs {
		names, regions = append(names, h.Name), append(regions, h.Region)
	}
	c.faults = chaos.NewController(names, regions, supportedInDev, c.applyFaults)
	if c.page, err = openPage(cfg.listen); err != nil {
		return err
	}
	if err := c.openNodes(configs); err != nil {
		return err
	}
	ctx, stop := context.WithTimeout(ctx, readyWait)
	defer stop()
	defer context.AfterFunc(c.ctx, stop)()
	ready := func() error {
		err := c.ready()
		if err != nil && cfg.progress != nil {
			cfg.progress("not ready yet: %v", c.blameAbsent(err))
		}
		return err
	}
	if err := await(ctx, ready); err != nil {
		return cmp.Or(context.Cause(c.ctx), fmt.Errorf("the cluster is not ready: %w", err))
	}
	c.page.show(c)
	go c.page.serve()
	return nil
}

func (c *cluster) openNodes(configs []server.Config) error {
	for i := range configs {
		h := &configs[i]
		m := chaos.NewMachine(wan.Node{Region: h.Region, Name: h.Name}, server.NewSystemClock())
		c.machines = append(c.machines, m)
		arrivals, port := &chaos.Arrivals{}, http.NewServeMux()
		port.Handle(chaos.Path, c.faults)
		port.Handle(chaos.ArrivalsPath, arrivals)
		h.Clock, h.Store.FS, h.Chaos, h.Arrived = m.Clock(), m.FS(), port, arrivals.Add
	}
	if err := server.BootstrapTogether(configs); err != nil {
		return err
	}
	c.running = make([]atomic.Pointer[server.Server], len(configs))
	if err := errors.Join(concurrently(configs, c.openNode)...); err != nil {
		return err
	}
	return c.join()
}

// supportedInDev rejects faults that need a process for each node.
func supportedInDev(f fault.Fault) error {
	switch f.Spec.(type) {
	case fault.ProcPause, fault.ProcWipe, fault.DiskFsyncFail, fault.MemberLeave:
		return fmt.Errorf("%s: 'hearsay dev' runs all nodes in one process; use the containers of deploy/compose.yaml, or 'hearsay node --chaos'", f.Spec.Kind().Name)
	}
	return nil
}

func (c *cluster) applyFaults(faults []fault.Fault) {
	c.network.SetFaults(chaos.NetFaults(faults))
	for _, m := range c.machines {
		m.Apply(faults)
	}
}

// join connects every pair of nodes. Otherwise gossip may miss one until memberlist's next
// exchange of states, seconds later.
func (c *cluster) join() error {
	all := c.nodes()
	for i, h := range all {
		for _, other := range all[:i] {
			if err := h.Join(other.PeerAddr()); err != nil {
				return err
			}
		}
	}
	return nil
}

// openNode opens the i-th node. A removed one starts again as a new member, and one that a
// fault kills starts again when the fault ends.
func (c *cluster) openNode(i int, cfg server.Config) error {
	life, stopped := c.machines[i].Power.Await(c.ctx)
	if stopped != nil {
		return nil
	}
	h, err := server.Open(cfg)
	if server.MustRejoin(err) {
		return c.reopenNode(i, cfg, err)
	}
	if err != nil {
		return explainOpen(err, cfg, "listen")
	}
	c.running[i].Store(h)
	c.serve.Go(func() {
		defer context.AfterFunc(life, func() { _ = h.Close() })() // its next call returns the error
		err := h.Serve(c.ctx)
		cfg.API = h.APIAddr() // the port that clients use
		switch {
		case life.Err() != nil:
			cfg.Transport.Bind = h.PeerAddr() // the port that peers use
			if err = h.Close(); err == nil {
				err = c.openNode(i, cfg)
			}
			c.page.show(c)
		case server.MustRejoin(err):
			cause := err
			if err = h.Close(); err == nil {
				err = c.reopenNode(i, cfg, cause)
			}
			c.page.show(c)
		}
		if err != nil {
			c.stop(fmt.Errorf("node %s stopped: %w", cfg.Name, err))
		}
	})
	return nil
}

// reopenNode opens a new member in place of the one in cfg.Dir.
func (c *cluster) reopenNode(i int, cfg server.Config, cause error) error {
	if err := prepareRejoin(&cfg, cause); err != nil {
		return err
	}
	cfg.Transport.Seeds = nil
	for _, other := range c.nodes() { // their ports may have changed
		cfg.Transport.Seeds = append(cfg.Transport.Seeds, other.PeerAddr())
	}
	return c.openNode(i, cfg)
}

// hosts returns the configs of all nodes.
func (cfg clusterConfig) hosts(dir string) ([]server.Config, error) {
	at, text, err := net.SplitHostPort(cfg.listen)
	port, invalid := strconv.ParseUint(text, 10, 16)
	if err != nil || invalid != nil {
		return nil, usageError("--listen is %q, want an address like 127.0.0.1:8700", cfg.listen)
	}
	if ip, _ := netip.ParseAddr(at); at != "localhost" && !ip.IsLoopback() && !cfg.node.Insecure {
		return nil, usageError("--listen %s is open to other machines, without encryption or access control; "+
			"use 127.0.0.1, or add --insecure on a trusted network", cfg.listen)
	}
	var all []server.Config
	for _, r := range cfg.regions {
		for n := range r.nodes {
			if port > 0 { // else each node takes a free one
				port++
			}
			hc := cfg.node
			hc.API = net.JoinHostPort(at, strconv.FormatUint(port, 10))
			hc.Cluster, hc.Region, hc.Name = "dev", r.name, nodeName(r.name, n+1)
			hc.Dir = filepath.Join(dir, hc.Name)
			hc.CreateNamespaces = true
			hc.StopWait = devStopWait
			hc.Transport.ReconnectInterval = devReconnectInterval
			hc.Transport.WAN = cfg.network
			hc.Store.CacheBytes, hc.Store.MemTableBytes = devCacheBytes, devMemTableBytes
			all = append(all, hc)
		}
	}
	if port > 65535 {
		return nil, usageError("--listen %s leaves no room for the nodes' ports after it; use a lower port", cfg.listen)
	}
	return all, nil
}

// explainOpen suggests to change a taken port with flag.
func explainOpen(err error, cfg server.Config, flag string) error {
	if cfg.Name != "" {
		err = fmt.Errorf("node %s: %w", cfg.Name, err)
	}
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w; stop the program that uses the port, or set another one with --%s", err, flag)
	}
	return err
}

func (c *cluster) nodes() []*server.Server {
	var all []*server.Server
	for i := range c.running {
		if h := c.running[i].Load(); h != nil {
			all = append(all, h)
		}
	}
	return all
}

func (c *cluster) nodesOf(region string) []*server.Server {
	return slices.DeleteFunc(c.nodes(), func(h *server.Server) bool { return h.Identity().Region != region })
}

func (c *cluster) ready() error {
	all := c.nodes()
	for _, h := range all {
		if err := h.Ready(); err != nil {
			return fmt.Errorf("%s: %w", h.Identity().Name, err)
		}
		connected := slices.DeleteFunc(h.Status().Peers, func(p client.Peer) bool { return !p.Connected })
		if len(connected) < len(all)-1 {
			return fmt.Errorf("%s is connected to %d of %d other nodes", h.Identity().Name, len(connected), len(all)-1)
		}
	}
	return nil
}

// absent returns the members that this process does not run: its data may have more.
func (c *cluster) absent() []string {
	all := c.nodes()
	var names []string
	for _, m := range all[0].Status().Freshness.Members {
		if !slices.ContainsFunc(all, func(h *server.Server) bool { return h.Identity().Node == m.ID }) {
			names = append(names, cmp.Or(m.Name, string(m.ID)))
		}
	}
	slices.Sort(names)
	return names
}

// blameAbsent adds the likely cause to an error of ready.
func (c *cluster) blameAbsent(err error) error {
	if names := c.absent(); names != nil {
		return fmt.Errorf("%w; members in --data that do not run: %s", err, strings.Join(names, ", "))
	}
	return err
}

// ensureNamespace creates the namespace if it is absent.
func ensureNamespace(ctx context.Context, h *server.Server, title string) (kv.Namespace, error) {
	v := h.View()
	defer v.Close()
	if ns, err := v.ByTitle(title); err == nil {
		return ns, nil
	}
	ns, ws, err := v.CreateNamespace(title)
	if err != nil {
		return kv.Namespace{}, err
	}
	_, err = h.Write(ctx, ws)
	return ns, err
}

// await calls done until it returns nil, or until ctx ends.
func await(ctx context.Context, done func() error) error {
	for tick := time.Tick(readyPoll); ; {
		err := done()
		if err == nil {
			return nil
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", err, ctx.Err())
		}
	}
}

// concurrently calls f for all items at once, and returns the error of each.
func concurrently[T any](items []T, f func(i int, item T) error) []error {
	errs := make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { errs[i] = f(i, item) })
	}
	calls.Wait()
	return errs
}

// close stops all nodes after their last requests, and without goodbyes.
func (c *cluster) close() error {
	c.stop(nil)
	if c.page != nil {
		c.page.close()
		c.faults.Close() // a stalled disk would not close
	}
	if c.temporary {
		defer os.RemoveAll(c.dir)
	}
	c.serve.Wait()
	return errors.Join(concurrently(c.nodes(), func(_ int, h *server.Server) error { return h.Close() })...)
}

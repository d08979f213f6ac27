package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// patience is how long a server may take to start, to settle, or to show a write.
const patience = time.Minute

// retryPause is the pause between two attempts of group.await.
const retryPause = 50 * time.Millisecond

// A group is a set of server processes and their clients, with a temporary directory for their
// data.
type group struct {
	ctx     context.Context
	dir     string
	servers []*process
	cleanUp []func()
}

// withGroup calls f with an empty group, and then kills the group's processes. It removes their
// directory unless f has failed, in which case the logs in that directory may explain why.
func withGroup[T any](ctx context.Context, f func(*group) (T, error)) (value T, err error) {
	g := &group{ctx: ctx}
	if g.dir, err = os.MkdirTemp("", "bench-report-"); err != nil {
		return value, err
	}
	value, err = f(g)
	g.end()
	if err != nil && ctx.Err() == nil {
		return value, fmt.Errorf("%w (the servers' logs are in %s)", err, g.dir)
	}
	return value, errors.Join(err, os.RemoveAll(g.dir))
}

func (g *group) atEnd(f func()) { g.cleanUp = append(g.cleanUp, f) }

func (g *group) end() {
	for _, cleanUp := range slices.Backward(g.cleanUp) {
		cleanUp()
	}
}

// subgroup returns an empty group that ends with g.
func (g *group) subgroup(name string) (*group, error) {
	sub := &group{ctx: g.ctx, dir: filepath.Join(g.dir, name)}
	g.atEnd(sub.end)
	return sub, os.Mkdir(sub.dir, 0o700)
}

// A process is a server that runs in a directory of its own, with its log next to that directory.
type process struct{ *exec.Cmd }

// start starts a server in a new directory of the given name.
func (g *group) start(name, program string, args ...string) (*process, error) {
	p := &process{exec.Command(program, args...)}
	p.Dir = filepath.Join(g.dir, name)
	if err := os.Mkdir(p.Dir, 0o700); err != nil {
		return nil, err
	}
	g.servers = append(g.servers, p)
	g.atEnd(p.kill)
	return p, p.restart()
}

// restart starts the server anew, on the data that it has left.
func (p *process) restart() error {
	p.kill()
	log, err := os.Create(p.Dir + ".log")
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(p.Path, p.Args[1:]...)
	cmd.Dir = p.Dir
	cmd.Stdout = log
	cmd.Stderr = log
	p.Cmd = cmd
	return cmd.Start()
}

func (p *process) kill() {
	if p.Process != nil {
		_ = p.Process.Kill() // fails only if the server has exited already
		_ = p.Wait()
	}
}

// run runs a program to its end, and returns its output.
func (g *group) run(program string, args ...string) (string, *os.ProcessState, error) {
	cmd := exec.CommandContext(g.ctx, program, args...)
	cmd.Dir = g.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", nil, fmt.Errorf("%s: %w\n%s", filepath.Base(program), err, out)
	}
	return string(out), cmd.ProcessState, nil
}

func (g *group) sleep(d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-g.ctx.Done():
		return g.ctx.Err()
	}
}

// await calls try until it succeeds. When its patience runs out, it returns try's last error.
func (g *group) await(try func() error) error {
	for deadline := time.Now().Add(patience); ; {
		if err := try(); err == nil || time.Now().After(deadline) {
			return err
		}
		if err := g.sleep(retryPause); err != nil {
			return err
		}
	}
}

// The ports of the servers are below the kernel's ephemeral range, so that no outgoing connection
// takes one before its server has started.
const (
	lowestPort = 20_000
	portCount  = 10_000
	portTries  = 1000 // how many ports freeAddress tries
)

// lastPort is the port that freeAddress has tried last.
var lastPort = lowestPort

// freeAddress returns a loopback address that is free now.
func freeAddress() string {
	for range portTries {
		lastPort = lowestPort + (lastPort+1)%portCount
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", lastPort)); err == nil {
			l.Close()
			break
		}
	}
	return fmt.Sprint("127.0.0.1:", lastPort) // if none was free, the server reports why
}

func freeAddresses(n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = freeAddress()
	}
	return all
}

// awaitListener waits until a server accepts connections at address, which is at s.
func (g *group) awaitListener(s site, address string) error {
	return g.await(func() error {
		conn, err := s.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

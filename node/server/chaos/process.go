package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server/guard"
	"hearsay/node/wan"
)

// A Process runs one node as a child process, because a node that is killed or paused cannot end
// the fault itself. The parent owns the admin port, where it serves the Controller and forwards all
// other requests to the child. The child reads the active faults from its standard input.
//
// If the node exits by itself, the parent exits with the same code, unless the cause was a fault.
// The child exits when its parent dies; for a paused child this is only guaranteed on Linux.
type Process struct {
	Node  wan.Node
	Dir   string // the node's data directory, which proc.wipe empties
	Args  []string
	Admin string // address of the parent's admin port
	Log   *zap.Logger

	controller *Controller
	power      *Power

	mu       sync.Mutex
	faults   []fault.Fault
	mustWipe bool // the data must be removed before the next start
	// draining is set once a member.leave fault has affected this child. It stays set, because the
	// drain may take longer than the fault lasts.
	draining bool
	endedBy  fault.Spec // the fault that made the last child exit, or nil
	child    *child
}

// A child is a running node.
type child struct {
	process *os.Process
	admin   http.Handler // forwards requests to the child's admin port
	paused  bool
	changed chan struct{} // signals that the active faults have changed; it has one slot
}

const (
	envAdmin  = "HEARSAY_CHAOS_ADMIN" // address of the parent's admin port, for the child
	adminFile = 3                     // the descriptor of the child's own admin port

	// ExitSyncFailed is the exit code of a child that was stopped by disk.fsync_fail.
	ExitSyncFailed = 75
	// stopTimeout is how long a child may take to shut down before it is killed.
	stopTimeout = 30 * time.Second
)

// Run runs the node until it exits by itself or ctx is canceled, and returns its exit code. It
// calls serve to start the parent's admin server with the given handler.
func (p *Process) Run(ctx context.Context, serve func(http.Handler) (io.Closer, error)) (exit int, err error) {
	p.power = NewPower()
	p.controller = NewController([]string{p.Node.Name}, []string{p.Node.Region}, func(fault.Fault) error { return nil }, p.apply)
	defer p.controller.Close()
	mux := http.NewServeMux()
	mux.Handle(client.FaultsPath, p.controller)
	mux.HandleFunc("/", p.forward)
	admin, err := serve(mux)
	if err != nil {
		return 0, err
	}
	defer admin.Close()

	for {
		life, awaitErr := p.power.Await(ctx)
		if err := p.wipeData(); err != nil { // even if the node does not start again
			return 0, err
		}
		if awaitErr != nil { // ctx is canceled, which is a normal stop
			return 0, nil
		}
		exit, err := p.runChild(ctx, life)
		byFault := life.Err() != nil || p.endedBy != nil
		if err != nil || !byFault {
			return exit, err
		}
		p.Log.Warn("a fault has stopped the node; it restarts when the fault ends")
	}
}

// runChild runs the node once and waits for it to exit. It kills the node when life is canceled.
func (p *Process) runChild(ctx, life context.Context) (exit int, err error) {
	runtime.LockOSThread() // Linux kills the child when the thread that started it exits
	defer runtime.UnlockOSThread()

	// Each child gets a new port, so that it cannot receive requests that were meant for its
	// predecessor.
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, fmt.Errorf("listen for the node: %w", err)
	}
	file, err := port.(*net.TCPListener).File()
	port.Close()
	if err != nil {
		return 0, fmt.Errorf("listen for the node: %w", err)
	}
	defer file.Close()

	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, self, p.Args...)
	cmd.Env = append(os.Environ(), envAdmin+"="+p.Admin)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.ExtraFiles = []*os.File{file}
	cmd.SysProcAttr = childAttributes()
	cmd.Cancel = func() error {
		p.controller.prepareStop()
		return cmd.Process.Signal(syscall.SIGTERM)
	}
	cmd.WaitDelay = stopTimeout
	faults, err := cmd.StdinPipe()
	if err != nil {
		return 0, err
	}

	if err := cmd.Start(); err != nil {
		if ctx.Err() != nil {
			return 0, nil
		}
		return 0, fmt.Errorf("start the node: %w", err)
	}
	stopKiller := context.AfterFunc(life, func() { _ = cmd.Process.Kill() }) // fails only if the child has already exited
	defer stopKiller()
	file.Close()
	p.childStarted(cmd.Process, port.Addr().String(), faults)
	_ = cmd.Wait() // only the exit code matters
	exit = exitCode(cmd.ProcessState)
	p.childExited(exit)
	return exit, nil
}

func exitCode(s *os.ProcessState) int {
	if status, ok := s.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		const signalBase = 128 // as in a shell
		return signalBase + int(status.Signal())
	}
	return s.ExitCode()
}

func (p *Process) childStarted(process *os.Process, admin string, faults io.Writer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endedBy = nil
	p.draining = false
	p.child = &child{process: process, admin: p.proxy(admin), changed: make(chan struct{}, 1)}
	go p.inform(p.child.changed, faults)
	p.update()
}

func (p *Process) childExited(exit int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.child.changed)
	p.child = nil
	switch {
	case exit == ExitSyncFailed:
		p.endedBy = fault.DiskFsyncFail{}
	case exit == 0 && p.draining:
		p.endedBy = fault.MemberLeave{}
	}
	p.update()
}

func (p *Process) apply(faults []fault.Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = faults
	p.mustWipe = p.mustWipe || p.isActive(fault.ProcWipe{})
	p.update()
}

// update applies the active faults to the child. The caller holds mu.
func (p *Process) update() {
	p.draining = p.draining || p.isActive(fault.MemberLeave{})
	p.power.Set(!p.isActive(fault.ProcCrash{}, fault.ProcWipe{}, p.endedBy))
	if p.child == nil {
		return
	}
	if pause := p.isActive(fault.ProcPause{}); pause != p.child.paused {
		p.child.paused = pause
		signal := syscall.SIGCONT
		if pause {
			signal = syscall.SIGSTOP
		}
		_ = p.child.process.Signal(signal) // fails only if the child has already exited
	}
	select {
	case p.child.changed <- struct{}{}:
	default:
	}
}

// isActive reports whether a fault of the same kind as one of specs affects the node. It ignores
// nil specs. The caller holds mu.
func (p *Process) isActive(specs ...fault.Spec) bool {
	return slices.ContainsFunc(p.faults, func(f fault.Fault) bool {
		sameKind := func(s fault.Spec) bool { return s != nil && s.Kind() == f.Spec.Kind() }
		return affects(f, p.Node) && slices.ContainsFunc(specs, sameKind)
	})
}

// inform sends the active faults to the child after each change. A child that reads slowly skips
// some changes, but always gets the latest list.
func (p *Process) inform(changed <-chan struct{}, to io.Writer) {
	for range changed {
		p.mu.Lock()
		faults := p.faults
		p.mu.Unlock()
		if json.NewEncoder(to).Encode(faults) != nil {
			return // the child has ended
		}
	}
}

// wipeData removes the node's data if a fault asks for it.
func (p *Process) wipeData() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.mustWipe {
		return nil
	}
	p.mustWipe = false
	entries, err := os.ReadDir(p.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("wipe: %w", err)
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(p.Dir, e.Name())); err != nil {
			return fmt.Errorf("wipe: %w", err)
		}
	}
	return nil
}

func (p *Process) proxy(admin string) http.Handler {
	to := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: admin})
	to.ErrorLog = zap.NewStdLog(p.Log)
	to.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, err error) {
		respondError(w, http.StatusServiceUnavailable, "the node is not responding: "+err.Error())
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		relay := *to
		relay.ModifyResponse = guard.Relay(w)
		relay.ServeHTTP(w, r)
	})
}

// forward proxies a request to the child's admin port, or explains why the child is unavailable.
func (p *Process) forward(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	child := p.child
	paused := child != nil && child.paused
	p.mu.Unlock()
	switch {
	case child == nil:
		respondError(w, http.StatusServiceUnavailable, "the node is down by a fault")
	case paused:
		respondError(w, http.StatusServiceUnavailable, "the node is paused by a fault")
	default:
		child.admin.ServeHTTP(w, r)
	}
}

// A Child is a node's connection to the Process that started it.
type Child struct {
	admin string
	port  *os.File
}

// InChild returns the connection to the parent, or nil if this process was not started by a
// Process.
func InChild() *Child {
	admin := os.Getenv(envAdmin)
	if admin == "" {
		return nil
	}
	return &Child{admin: admin, port: os.NewFile(adminFile, "admin port")}
}

// ListenAdmin returns the admin listener that the child inherited. The listener reports the
// parent's address, because that is where clients connect. It may be called more than once.
func (c *Child) ListenAdmin() (net.Listener, error) {
	l, err := net.FileListener(c.port)
	if err != nil {
		return nil, fmt.Errorf("take over the admin port: %w", err)
	}
	return publicListener{Listener: l, addr: c.admin}, nil
}

// A publicListener reports the parent's address as its own.
type publicListener struct {
	net.Listener
	addr string
}

func (l publicListener) Addr() net.Addr { return publicAddr(l.addr) }

type publicAddr string

func (publicAddr) Network() string  { return "tcp" }
func (a publicAddr) String() string { return string(a) }

// Follow calls apply with the currently active faults, and then from another goroutine after each
// change. That goroutine exits the process when the parent dies. Follow may be called only once.
func (c *Child) Follow(apply func([]fault.Fault)) error {
	in := json.NewDecoder(os.Stdin)
	next := func() error {
		var faults []fault.Fault
		if err := in.Decode(&faults); err != nil {
			return fmt.Errorf("read the faults from the parent process: %w", err)
		}
		apply(faults)
		return nil
	}
	if err := next(); err != nil {
		return err
	}
	go func() {
		for next() == nil {
		}
		os.Exit(1)
	}()
	return nil
}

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

	"hearsay/node/wan"
)

// A node that is killed or paused cannot start again by itself. So it runs as a
// child process, and its parent has the admin port: it serves the Controller,
// and passes everything else on.

// A Process runs one node as a child process.
type Process struct {
	Node  wan.Node
	Dir   string // the node's data, for Wipe
	Args  []string
	Admin string // address of the parent's admin port
	Log   *zap.Logger

	controller *Controller
	power      *Power

	mu      sync.Mutex
	faults  []Fault
	wipe    bool // before the next start
	leaves  bool // Leave has struck the child; its drain may outlast the fault
	endedBy Kind // the fault by which the last child ended itself, or ""
	child   *child
}

// A child is a running node.
type child struct {
	process *os.Process
	admin   http.Handler // passes requests to its admin port
	paused  bool
	changed chan struct{} // one slot: other faults last
}

const (
	envAdmin  = "HEARSAY_CHAOS_ADMIN" // address of the parent's admin port, for the child
	adminFile = 3                     // the descriptor of the child's own admin port

	// ExitSyncFailed is the exit code of a child after FailedSync.
	ExitSyncFailed = 75
	// stopTimeout is longer than a node needs.
	stopTimeout = 30 * time.Second
)

// Run runs the node until it ends by itself, and returns its exit code. The end of
// ctx stops the node. Serve serves the parent's admin port.
func (p *Process) Run(ctx context.Context, serve func(http.Handler) io.Closer) (exit int, err error) {
	p.power = NewPower()
	p.controller = NewController([]string{p.Node.Name}, []string{p.Node.Region}, func(Fault) error { return nil }, p.apply)
	defer p.controller.Close()
	mux := http.NewServeMux()
	mux.Handle(Path, p.controller)
	mux.HandleFunc("/", p.passOn)
	defer serve(mux).Close()
	for {
		life, stopped := p.power.Await(ctx)
		if err := p.wipeData(); err != nil {
			return 0, err
		}
		if stopped != nil {
			return 0, nil
		}
		exit, err := p.runChild(ctx, life)
		killed := life.Err() != nil
		if err != nil || !killed && p.endedBy == "" {
			return exit, err
		}
		p.Log.Warn("a fault has stopped the node; it starts again when the fault ends")
	}
}

// runChild runs the node until it ends. It is killed when its life ends.
func (p *Process) runChild(ctx, life context.Context) (exit int, err error) {
	runtime.LockOSThread() // Linux ends the child with the thread that started it
	defer runtime.UnlockOSThread()
	// Each child has a port of its own. Otherwise it would answer requests to the last one.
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
		p.controller.Close() // a paused node or one with a stalled disk cannot stop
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
	defer context.AfterFunc(life, func() { _ = cmd.Process.Kill() })() // it may have ended
	file.Close()
	p.began(cmd.Process, port.Addr().String(), faults)
	_ = cmd.Wait() // the exit code says all
	exit = exitCode(cmd.ProcessState)
	p.ended(exit)
	return exit, nil
}

func exitCode(s *os.ProcessState) int {
	if status, ok := s.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}
	return s.ExitCode()
}

func (p *Process) began(process *os.Process, admin string, faults io.Writer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endedBy, p.leaves = "", false
	p.child = &child{process: process, admin: p.proxy(admin), changed: make(chan struct{}, 1)}
	go p.inform(p.child.changed, faults)
	p.update()
}

func (p *Process) ended(exit int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.child.changed)
	p.child = nil
	switch {
	case exit == ExitSyncFailed:
		p.endedBy = FailedSync
	case exit == 0 && p.leaves:
		p.endedBy = Leave
	}
	p.update()
}

func (p *Process) apply(faults []Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.faults = faults
	p.wipe = p.wipe || p.strikes(Wipe)
	p.update()
}

// update makes the faults strike the child. The caller holds mu.
func (p *Process) update() {
	p.leaves = p.leaves || p.strikes(Leave)
	p.power.Set(!p.strikes(Kill, Wipe, p.endedBy))
	if p.child == nil {
		return
	}
	if pause := p.strikes(Pause); pause != p.child.paused {
		p.child.paused = pause
		signal := syscall.SIGCONT
		if pause {
			signal = syscall.SIGSTOP
		}
		_ = p.child.process.Signal(signal) // it may have ended
	}
	select {
	case p.child.changed <- struct{}{}:
	default:
	}
}

// strikes needs mu.
func (p *Process) strikes(kinds ...Kind) bool {
	return slices.ContainsFunc(p.faults, func(f Fault) bool { return slices.Contains(kinds, f.Do) && f.Strikes(p.Node) })
}

// inform writes all faults to the child after each change. A child that reads
// slowly misses some changes, and gets the last.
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
	if !p.wipe {
		return nil
	}
	p.wipe = false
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
		answer(w, http.StatusServiceUnavailable, map[string]string{"error": "the node does not answer: " + err.Error()})
	}
	return to
}

// passOn passes a request to the child's admin port, or says why there is none.
func (p *Process) passOn(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	child := p.child
	down, paused := child == nil, child != nil && child.paused
	p.mu.Unlock()
	if down || paused {
		state := map[bool]string{true: "down", false: "paused"}[down]
		answer(w, http.StatusServiceUnavailable, map[string]any{
			"error": "the node is " + state + " by a fault", "alive": paused, "ready": false, "chaos": true,
		})
		return
	}
	child.admin.ServeHTTP(w, r)
}

// A Child is what a node learns from the Process that started it.
type Child struct {
	admin string
	port  *os.File
}

// InChild returns nil in a process that no Process started.
func InChild() *Child {
	admin := os.Getenv(envAdmin)
	if admin == "" {
		return nil
	}
	return &Child{admin, os.NewFile(adminFile, "admin port")}
}

// ListenAdmin returns the admin port that the parent has made. Its address is that
// of the parent, which passes requests on. A node that starts again calls it again.
func (c *Child) ListenAdmin() (net.Listener, error) {
	l, err := net.FileListener(c.port)
	if err != nil {
		return nil, fmt.Errorf("take over the admin port: %w", err)
	}
	return publicListener{l, c.admin}, nil
}

// A publicListener shows the parent's address.
type publicListener struct {
	net.Listener
	addr string
}

func (l publicListener) Addr() net.Addr { return publicAddr(l.addr) }

type publicAddr string

func (publicAddr) Network() string  { return "tcp" }
func (a publicAddr) String() string { return string(a) }

// Follow applies the faults that last already, and then each change from another
// goroutine. The process ends with its parent. Call it once.
func (c *Child) Follow(apply func([]Fault)) error {
	in := json.NewDecoder(os.Stdin)
	next := func() error {
		var faults []Fault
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

// Package worker runs an unmodified Worker on workerd in several regions. In each region, its KV
// bindings lead to a node of that region.
package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/cmd/hearsay/worker/project"
)

const (
	watchInterval = 200 * time.Millisecond
	headerWait    = time.Minute
)

// A Region is a place where the Worker runs.
type Region struct {
	Name string
	Node string // host:port of a client port that creates namespaces on their first use
}

// Options say what to run, and where.
type Options struct {
	Config  string // from project.Find
	Env     string // wrangler's environment, or empty
	Regions []Region
	// Port is that of the first region, and the others follow it. With 0, all take free ports.
	Port int
	// State is a folder for Durable Objects and the Cache API.
	State string
	// WriteAll makes each write wait for all regions. Then only the profile makes reads stale.
	WriteAll bool
	// Settle serves SettlePath. Calls may overlap.
	Settle func(context.Context) error
	// Notes gets hearsay's own messages. Log gets the Worker's output, requests and anomalies.
	// Both get whole lines, one at a time.
	Notes, Log io.Writer
	// Anomaly may be nil. It is called for one anomaly at a time, before the Worker sees the result.
	Anomaly func(Anomaly)
}

// An Endpoint is the address of the Worker in a region.
type Endpoint struct {
	Region string `json:"name"`
	City   string `json:"city,omitempty"`
	URL    string `json:"url"`
}

// A Worker runs in all regions. Its URLs outlast a reload.
type Worker struct {
	Endpoints []Endpoint
	// RoamingURL sends each request to the next region, like a client that travels.
	RoamingURL string

	opt      Options
	proxies  []Region // with the addresses of the proxies before the nodes
	servers  []*http.Server
	toNodes  http.Transport
	watched  *project.Watcher
	current  atomic.Pointer[process]
	requests atomic.Int64
	advised  sync.Map // the advice that the log has shown

	mu       sync.Mutex // also for the writers and callbacks of opt
	inFlight map[*request]bool
}

// Start returns when the Worker answers in all regions. The caller closes it.
func Start(ctx context.Context, opt Options) (*Worker, error) {
	w := &Worker{opt: opt, inFlight: make(map[*request]bool)}
	if err := w.start(ctx); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

func (w *Worker) start(ctx context.Context) error {
	for _, r := range w.opt.Regions {
		addr, err := w.listen(0, w.nodeProxy(r))
		if err != nil {
			return err
		}
		w.proxies = append(w.proxies, Region{r.Name, addr})
	}
	if err := w.load(ctx); err != nil {
		return err
	}
	var fronts []http.Handler
	for i, r := range w.opt.Regions {
		port := w.opt.Port
		if port > 0 {
			port += i
		}
		fronts = append(fronts, w.front(r.Name))
		addr, err := w.listen(port, fronts[i])
		if err != nil {
			return err
		}
		w.Endpoints = append(w.Endpoints, Endpoint{r.Name, locations[r.Name].City, "http://" + addr})
	}
	addr, err := w.listen(0, roundRobin(fronts))
	w.RoamingURL = "http://" + addr
	return err
}

func (w *Worker) listen(port int, h http.Handler) (addr string, err error) {
	ln, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if errors.Is(err, syscall.EADDRINUSE) {
		return "", fmt.Errorf("port %d is in use; stop that program ('wrangler dev'?), or choose other ports with --port", port)
	}
	if err != nil {
		return "", err
	}
	s := &http.Server{Handler: h, ReadHeaderTimeout: headerWait}
	w.servers = append(w.servers, s)
	go func() { _ = s.Serve(ln) }() // it fails only after Close
	return ln.Addr().String(), nil
}

// load replaces the running version only if the new one starts. The caller ends the old one.
func (w *Worker) load(ctx context.Context) error {
	w.watched = new(project.Watcher)
	p, err := project.Load(w.opt.Config, w.opt.Env, w.watched)
	if err != nil {
		return err
	}
	b, err := findWorkerd(ctx, p, w.say)
	if err != nil {
		return err
	}
	if _, err := time.Parse(time.DateOnly, p.CompatibilityDate); err == nil && p.CompatibilityDate > b.date() {
		p.Notes = append(p.Notes, fmt.Sprintf("The compatibility date is %s, that of this workerd. For %s, install a newer wrangler.", b.date(), p.CompatibilityDate))
		p.CompatibilityDate = b.date()
	}
	old := w.current.Load()
	for _, note := range p.Notes {
		if old == nil || !slices.Contains(old.project.Notes, note) {
			w.say(note)
		}
	}
	next, err := startProcess(ctx, b, p, w.proxies, w.opt.State, w.log)
	if err != nil {
		return err
	}
	w.current.Store(next)
	return nil
}

// Watch reloads the Worker after each change of its files, until ctx ends. It fails if workerd dies.
func (w *Worker) Watch(ctx context.Context) error {
	for tick := time.Tick(watchInterval); ; {
		running := w.current.Load()
		select {
		case <-ctx.Done():
			return nil
		case <-running.exited:
			return w.Err()
		case <-tick:
		}
		if !w.watched.Changed() {
			continue
		}
		if err := w.load(ctx); err == nil {
			w.say("Reloaded.")
			running.drain(ctx)
		} else if ctx.Err() == nil {
			w.say(fmt.Sprintf("Not reloaded: %v\nThe last good version keeps running.", err))
		}
	}
}

// Err returns an error if workerd has stopped.
func (w *Worker) Err() error {
	running := w.current.Load()
	select {
	case <-running.exited:
		return fmt.Errorf("workerd has stopped: %v", running.cmd.ProcessState)
	default:
		return nil
	}
}

// Project returns the running version. The caller does not change it.
func (w *Worker) Project() *project.Project { return w.current.Load().project }

// Requests returns the number of requests that the Worker has received.
func (w *Worker) Requests() int { return int(w.requests.Load()) }

// Close ends workerd and all requests. Watch must have returned.
func (w *Worker) Close() {
	if p := w.current.Load(); p != nil {
		p.stop()
	}
	for _, s := range w.servers {
		s.Close()
	}
	w.toNodes.CloseIdleConnections()
	w.mu.Lock() // a handler may outlive its server
	defer w.mu.Unlock()
	w.opt.Notes, w.opt.Log, w.opt.Anomaly = io.Discard, io.Discard, nil
}

func (w *Worker) say(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	fmt.Fprintln(w.opt.Notes, text)
}

// log takes an empty region for the lines of workerd itself.
func (w *Worker) log(region, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := w.opt.Log
	if region == "" && w.current.Load() == nil { // the line may say why Start fails
		out = w.opt.Notes
	}
	fmt.Fprintf(out, "%-14s %s\n", "["+cmp.Or(region, "workerd")+"]", line)
}

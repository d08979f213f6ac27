package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/fault"
)

const (
	// A run keeps at most maxAnomalies anomalies in total, and at most maxOfKind
	// of each kind for each test.
	maxAnomalies, maxOfKind = 100_000, 20
	// maxTail is the number of lines that are kept of a command's output.
	maxTail = 30
	// serverWait bounds the start of the development server, which may include a build.
	serverWait = 5 * time.Minute
	// errorWait is the time that a development server gets to print the details of an error.
	errorWait = 2 * time.Second
	// progressInterval is the time between two lines of progress within a run.
	progressInterval = 20 * time.Second
)

// A plan says how a run differs from the control run, which has no stale reads
// and no faults. The plan of the control run is empty.
type plan struct {
	// control is the control run, or nil if this is that run.
	control *run
	// trials has the requests whose writes are hidden from other requests.
	trials map[Target]trial
	// fault is injected into one KV call of each test in faultAt. faultAt maps
	// the name of the test to the number of that call, counted from 1.
	fault   fault.Spec
	faultAt map[string]int
}

// A run is one execution of the test command.
type run struct {
	plan  plan
	store *lagStore

	passed   bool // the command has succeeded
	timedOut bool
	took     time.Duration
	tail     tail
	calls    int
	log      hook.Log
	// results has the tests in the order of the runner. It is empty if hearsay does not know the runner.
	results []hook.Result
	// failures has the tests that have failed although they passed in the control run.
	failures []Failure

	mu        sync.Mutex
	tests     map[string]*activity
	anomalies []worker.Anomaly
	traces    *traces
}

func newRun(p plan, testName func(string) string) *run {
	r := &run{plan: p, tests: make(map[string]*activity), traces: newTraces(testName)}
	r.store = newLagStore(p, testName, r.targetOfTwin)
	return r
}

// options returns the options of the run's gateway.
func (r *run) options(limits worker.Limits) worker.Options {
	return worker.Options{
		Store:   tracingStore{lagStore: r.store, run: r},
		Limits:  limits,
		Observe: r.observe,
		Effect:  r.effect,
		Ended:   r.ended,
		Report:  r.record,
	}
}

// A tracingStore is the worker.Store of a run. It adds the calls of requests to their traces.
type tracingStore struct {
	*lagStore
	run *run
}

// Serve implements worker.Store.
func (s tracingStore) Serve(w http.ResponseWriter, r *http.Request, c *worker.Call) ([]worker.Read, error) {
	existed := false
	if c.Op.Writes() { // the gateway serializes the writes to a key
		replaced, err := s.Newest(c, c.Keys[0])
		if err != nil {
			return nil, err
		}
		existed = worker.Live(replaced)
	}

	b := serve(w, r, s.lagStore, c)
	s.run.mu.Lock()
	defer s.run.mu.Unlock()
	switch {
	case c.Request == nil:
	case b.written != nil:
		s.run.traces.addWrite(c, b.written, existed)
	default:
		s.run.traces.addReads(c, b.reads)
	}
	return b.reads, nil
}

// An activity is what one test has done in a run.
type activity struct {
	requests bool // the test has sent a request to a Worker
	ownCalls bool // the test has called KV directly
	calls    int  // number of KV calls that its requests made
	writes   int  // number of those calls that were writes
	// concurrent is true if this activity belongs to a group of concurrent
	// tests, which the hook cannot tell apart.
	concurrent bool
	anomalies  map[worker.Kind]int
}

// tail keeps the last lines of an output.
type tail []string

func (t *tail) add(line string) {
	if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "workerd/") { // workerd logs warnings about itself
		return
	}
	*t = append(*t, line)
	*t = (*t)[max(0, len(*t)-maxTail):]
}

func (t tail) String() string { return "    | " + strings.Join(t, "\n    | ") }

// activity returns what a test has done so far, given its name as shortened by
// Search.testName. The caller must hold r.mu, unless the run is over.
func (r *run) activity(test string) *activity {
	if r.tests[test] == nil {
		r.tests[test] = &activity{anomalies: make(map[worker.Kind]int)}
	}
	return r.tests[test]
}

// observe counts a call, and returns the fault that the plan has for it.
func (r *run) observe(c *worker.Call) fault.Spec {
	r.mu.Lock()
	defer r.mu.Unlock()
	test := r.store.testName(c.Test)
	a := r.activity(test)
	if c.Request == nil {
		a.ownCalls = a.ownCalls || !c.Setup
		return nil
	}
	a.requests = true
	a.calls++
	if c.Op.Writes() {
		a.writes++
	}
	if slices.Contains(worker.Faults(c.Op), r.plan.fault) && a.candidates(r.plan.fault) == r.plan.faultAt[test] {
		return r.plan.fault
	}
	return nil
}

// candidates returns the number of calls into which f could have been injected.
func (a *activity) candidates(f fault.Spec) int {
	if slices.Contains(worker.Faults(worker.Get), f) {
		return a.calls
	}
	return a.writes
}

func (r *run) effect(e worker.Effect) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.traces.add(e.Request, &step{shape: e.Shape, writes: e.Writes})
}

func (r *run) ended(request *worker.Request, o worker.Outcome) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.traces.end(request, o)
	a := r.activity(r.store.testName(request.Test))
	a.requests = true
	a.concurrent = a.concurrent || request.Concurrent
}

// record keeps an anomaly that the gateway reports, and attaches it to the trace of its request.
func (r *run) record(a worker.Anomaly) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a.Test = r.store.testName(a.Test)
	if a.Kind.MissesWrite() && a.Call.Request != nil {
		r.traces.addAnomaly(a)
	}
	counts := r.activity(a.Test).anomalies
	counts[a.Kind]++
	if counts[a.Kind] <= maxOfKind && len(r.anomalies) < maxAnomalies {
		r.anomalies = append(r.anomalies, a)
	}
}

// execute runs the tests once, on empty storage. Failing tests are not an error. A timeout of 0 means none.
func (s *Search) execute(ctx context.Context, p plan, timeout time.Duration) (*run, error) {
	r := newRun(p, s.testName)
	g, err := worker.NewGateway(r.options(s.Limits))
	if err != nil {
		return nil, err
	}
	err = s.executeOn(ctx, r, g, timeout)
	g.Close()
	r.calls = g.Calls()
	r.sort()
	if p.control == nil {
		r.numberWriters()
	}
	if ctx.Err() != nil {
		return nil, errors.New("the tests were interrupted")
	}
	return r, cmp.Or(err, r.store.err, r.traces.err(), r.checkReached())
}

// executeOn runs the test command under a hook that sends its KV calls to g, and collects the logs in r.
func (s *Search) executeOn(ctx context.Context, r *run, g *worker.Gateway, timeout time.Duration) error {
	settings := g.HookSettings()
	settings.Tests = true
	settings.Isolate = true
	h, err := hook.Install(settings)
	if err != nil {
		return err
	}
	defer h.Remove()

	ctx, abort := context.WithCancel(ctx)
	defer abort()
	server := s.newLazyServer(ctx, g, abort)
	defer server.close()
	if s.needsServer {
		if _, err := server.url(context.WithoutCancel(ctx)); err != nil {
			return err
		}
	}

	fronts, err := worker.OpenFronts(append([]string{""}, s.Regions...), 0, s.AllowHosts, server.url, g)
	if err != nil {
		return err
	}
	defer fronts.Close()
	var urls []string
	for _, e := range fronts.Endpoints {
		urls = append(urls, e.URL)
	}

	c := s.Command
	c.Env = append([]string{h.Env(), "WORKER_URL=" + urls[0], "WORKER_URLS=" + strings.Join(urls[1:], ",")}, c.Env...)
	if err := s.runCommand(ctx, r, g, c, timeout); err != nil {
		return err
	}

	if r.log, err = h.Log(); err != nil {
		return err
	}
	if r.log.Nested {
		return hook.ErrNested
	}
	r.takeResults()
	log, started, err := server.finish()
	s.needsServer = s.needsServer || started
	r.log.Merge(log)
	r.log.Merge(g.Log())
	return err
}

// runCommand runs c to its end, and records in r how it has ended. It returns an error only if c cannot be run.
func (s *Search) runCommand(ctx context.Context, r *run, g *worker.Gateway, c command.Line, timeout time.Duration) error {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	began := time.Now()
	done := make(chan error)
	go func() { done <- c.Run(ctx, s.Output, r.tail.add) }()
	for tick := time.Tick(progressInterval); ; {
		select {
		case <-tick:
			s.Progress(fmt.Sprintf("  %s so far, after %v", count(g.Calls(), "KV call"), time.Since(began).Round(time.Second)))
		case err := <-done:
			r.took = time.Since(began)
			r.passed = err == nil
			r.timedOut = err != nil && ctx.Err() != nil
			if command.NotFound(err) && g.Calls() == 0 {
				return fmt.Errorf("cannot run '%v'; install the project's packages, or name the test command after --\n%v", c, r.tail)
			}
			if _, failed := errors.AsType[*exec.ExitError](err); failed || r.timedOut {
				return nil
			}
			return err
		}
	}
}

// takeResults copies the results from the hook's log. Tests with the same name
// are merged into one result, which is a failure if any of them failed.
func (r *run) takeResults() {
	index := make(map[string]int)
	for _, result := range r.log.Results {
		result.Test = r.store.testName(result.Test)
		i, known := index[result.Test]
		switch {
		case !known:
			index[result.Test] = len(r.results)
			r.results = append(r.results, result)
		case r.results[i].State != hook.Failed && (result.State == hook.Failed || result.State == hook.Passed):
			r.results[i] = result
		}
	}
}

// checkReached returns an error that explains the cause if no KV call of the
// run reached hearsay, or if the hook failed.
func (r *run) checkReached() error {
	if r.calls > 0 && r.log.Failure == "" {
		return nil
	}
	if !r.passed && r.log.Failure == "" {
		return fmt.Errorf("no KV call reached hearsay, because the command failed before it made one. Its output ends with:\n\n%v", r.tail)
	}
	reason := r.log.Err()
	switch {
	case reason != nil: // the hook has not attached
	case len(r.log.Namespaces) == 0:
		reason = errors.New("the Worker under test has no KV namespace; add kv_namespaces to the configuration that the tests use")
	default:
		reason = errors.New("the tests did not use their KV namespaces; a mock of KV hides them from hearsay")
	}
	return fmt.Errorf("no KV call reached hearsay, so nothing was checked: %w", reason)
}

// A lazyServer is the development server behind WORKER_URL. It is started only
// by the first request to that URL, because most tests run the Worker
// themselves and never need it.
type lazyServer struct {
	start func() // runs once
	ready chan struct{}
	stop  context.CancelFunc
	abort func() // ends the run

	output tail        // may be read once the server is closed
	broken atomic.Bool // the server has said that it cannot run the Worker

	mu      sync.Mutex
	started bool
	// These are set when ready is closed.
	server *worker.Server
	err    error
}

// newLazyServer returns a server that calls abort if it cannot start.
func (s *Search) newLazyServer(ctx context.Context, g *worker.Gateway, abort func()) *lazyServer {
	ctx, stop := context.WithCancel(ctx)
	l := &lazyServer{ready: make(chan struct{}), stop: stop, abort: abort}
	l.start = func() {
		if l.err = s.startServer(ctx, g, l); l.err != nil {
			l.err = fmt.Errorf("start the Worker for WORKER_URL: %w", l.err)
			defer abort()
		}
		close(l.ready)
	}
	return l
}

// startServer starts the development server of l, and waits until it is ready.
func (s *Search) startServer(ctx context.Context, g *worker.Gateway, l *lazyServer) (err error) {
	if s.server.Args == nil {
		if s.server, err = worker.NewServerCommand(ctx, s.Serve, s.Progress); err != nil {
			return err
		}
		s.Progress(fmt.Sprintf("  The tests fetch WORKER_URL, so each run starts '%v'.", s.server))
	}

	settings := g.HookSettings()
	settings.Isolate = true
	scan := func(line string) {
		if ctx.Err() != nil { // what a server prints when it is stopped would displace its error
			return
		}
		l.output.add(line)
		if worker.FailedToStart(line) {
			l.broken.Store(true)
			time.AfterFunc(errorWait, l.abort)
		}
	}
	if l.server, err = worker.StartServer(s.server, settings, nil, s.Output, scan); err != nil {
		return err
	}

	starting, cancel := context.WithTimeout(ctx, serverWait)
	defer cancel()
	if _, err = l.server.AwaitReady(starting); err != nil {
		l.server.Close()
		if l.broken.Load() {
			return l.brokenError()
		}
		return fmt.Errorf("%w\n\n%v\n\nName the right command with --serve", err, l.output)
	}
	return nil
}

func (l *lazyServer) brokenError() error {
	return fmt.Errorf("the Worker does not build or start. The output of its server ends with:\n\n%v", l.output)
}

// url implements worker.Upstream. The first call starts the server.
func (l *lazyServer) url(ctx context.Context) (*url.URL, error) {
	l.mu.Lock()
	if !l.started {
		l.started = true
		go l.start()
	}
	l.mu.Unlock()
	select {
	case <-l.ready:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if l.err != nil {
		return nil, l.err
	}
	return l.server.URL(ctx)
}

// seal prevents the server from being started later. If it has already been
// started, seal waits until that start has succeeded or failed, and returns
// true.
func (l *lazyServer) seal() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.started {
		l.started = true
		l.err = errOver
		close(l.ready)
	}
	<-l.ready
	return !errors.Is(l.err, errOver)
}

// errOver is the error of a lazyServer that no test has used.
var errOver = errors.New("the run is over")

// finish returns the log of the server's hook, and whether the tests used the
// server. It returns an error if the server failed to start or has exited.
func (l *lazyServer) finish() (log hook.Log, started bool, err error) {
	if !l.seal() {
		return log, false, nil
	}
	if l.err != nil {
		return log, true, l.err
	}
	if l.broken.Load() { // wrangler listens before it has started the Worker
		l.server.Close()
		return log, true, l.brokenError()
	}
	log, err = l.server.Log()
	return log, true, cmp.Or(l.server.Err(), err)
}

func (l *lazyServer) close() {
	l.stop()
	if l.seal() && l.err == nil {
		l.server.Close()
	}
}

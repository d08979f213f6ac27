package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dustin/go-humanize/english"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/fault"
)

const (
	// maxAnomalies bounds the anomalies that a run keeps.
	maxAnomalies = 100_000
	// maxOfKind bounds the anomalies of one kind that a run keeps for one test.
	maxOfKind = 20
	// maxTail is the number of lines that are kept of a command's output.
	maxTail = 30
	// progressInterval is the time between two lines of progress within a run.
	progressInterval = 20 * time.Second
)

// A plan says how a run differs from the control run, which has no stale reads and no faults. The
// plan of the control run is empty.
type plan struct {
	// control is the control run, or nil if this is that run.
	control *run
	// trials has the requests whose writes are hidden from other requests.
	trials map[Target]trial
	// fault is injected into one KV call of each test in faultAt. faultAt maps the name of the test
	// to the number of that call, counted from 1.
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
	// results has the tests in the order of the runner. It is empty if hearsay does not know the
	// runner.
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
	case c.Request == nil: // a test has called KV directly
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
	// concurrent is true if this activity belongs to a group of concurrent tests, which the hook
	// cannot tell apart.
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

// activity returns what a test has done so far, given its name as shortened by Search.testName. The
// caller must hold r.mu, unless the run is over.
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

// execute runs the tests once, on empty storage. Failing tests are not an error. A timeout of 0
// means none.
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

// executeOn runs the test command under a hook that sends its KV calls to g, and collects the logs
// in r.
func (s *Search) executeOn(ctx context.Context, r *run, g *worker.Gateway, timeout time.Duration) error {
	copies, err := os.MkdirTemp("", "hearsay-state-")
	if err != nil {
		return fmt.Errorf("create a directory for the copy of the local state: %w", err)
	}
	defer os.RemoveAll(copies)
	settings := g.HookSettings()
	if settings.StateCopies, err = filepath.Abs(copies); err != nil {
		return err
	}
	testSettings := settings
	testSettings.Tests = true
	h, err := hook.Install(testSettings)
	if err != nil {
		return err
	}
	defer h.Remove()

	ctx, abort := context.WithCancel(ctx)
	defer abort()
	server := s.newLazyServer(ctx, settings, abort)
	defer server.close()
	if s.needsServer {
		if _, err := server.url(context.WithoutCancel(ctx)); err != nil {
			return err
		}
	}

	regions := append([]string{""}, s.Regions...) // the first front, WORKER_URL, names no region
	fronts, err := worker.OpenFronts(regions, 0, s.AllowHosts, server.url, g)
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

// runCommand runs c to its end, and records in r how it has ended. It returns an error only if c
// cannot be run.
func (s *Search) runCommand(ctx context.Context, r *run, g *worker.Gateway, c command.Line, timeout time.Duration) error {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	began := time.Now()
	done := make(chan error)
	go func() { done <- c.Run(ctx, s.Output, r.tail.add) }()
	tick := time.Tick(progressInterval)
	for {
		select {
		case <-tick:
			s.Progress(fmt.Sprintf("  %s so far, after %v", english.Plural(g.Calls(), "KV call", ""), time.Since(began).Round(time.Second)))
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

// takeResults copies the results from the hook's log. Tests with the same name are merged into one
// result, which is a failure if any of them failed.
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

// checkReached returns an error that explains the cause if no KV call of the run reached hearsay,
// or if the hook failed.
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

package suite

import (
	"fmt"
	"hash/maphash"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node"
	"hearsay/sim/consistency"
)

const (
	// maxSteps bounds the steps of all requests in one run.
	maxSteps = 1 << 20
	// maxSiblings bounds the sample of keys for one site.
	maxSiblings = 100
)

// A trace records what one request has done.
type trace struct {
	request *worker.Request
	test    string
	steps   []*step
	outcome worker.Outcome
	ended   bool

	// roles identify the request in another run, the more exact one first. They are set by its first KV call.
	roles []role
	// lastGet has the request's last get of each key that it has not written since.
	lastGet map[boundKey]*step
	// lastSource is the index of the last step that has listed keys or read something other than KV.
	lastSource int
}

// A role says that a request is the nth of its test with a certain name whose first KV call is at a certain site.
// The name is the request's label or, because a path may have a random id, only its method. The last role of a request has
// no site, because the first of several parallel RPC calls differs between runs.
type role struct {
	test, name string
	attempt    int
	site       site
	n          int
}

// A site is the place of a KV call in the code. It includes the caller, because many projects wrap their
// binding. It leaves out the file, because the name of a bundle differs between runs.
type site struct {
	binding string
	op      worker.Op
	callers [2]struct{ line, column int }
}

func siteOf(c *worker.Call) site {
	s := site{binding: c.Binding, op: c.Op}
	for i, p := range c.Stack[:min(len(c.Stack), len(s.callers))] {
		s.callers[i].line, s.callers[i].column = p.Line, p.Column
	}
	return s
}

// A boundKey is a key together with the name of its binding.
type boundKey struct{ binding, key string }

// A step is a list, the get, put or delete of one key, or a worker.Effect.
type step struct {
	index int // in trace.steps
	// shape describes the step without the ids and values that differ between runs.
	shape  string
	writes bool

	// The remaining fields are zero for an effect.
	call *worker.Call
	site site
	key  string
	// existed reports whether the key had a value before the step, and found whether a get returned one.
	existed, found bool
	// anomaly is the stale read, or the damage that a write has done.
	anomaly *worker.Anomaly
	// missed is the request whose write the step has not seen, or nil.
	missed *trace

	// basis is the request's get of the key that it now writes, or nil.
	basis *step
	// sourced reports whether the request has read a source (see trace.lastSource) between the basis and this write.
	sourced bool
	// These describe the value of a put.
	digest           uint64
	size             int
	expires, integer bool
}

func (s *step) stale() bool { return !s.writes && s.anomaly != nil }

// String returns the call as the Worker might have written it.
func (s *step) String() string {
	if s.call == nil {
		return s.shape
	}
	return s.call.String()
}

// method returns the first word of the request's label, such as "GET" or "scheduled()".
func (t *trace) method() string {
	method, _, _ := strings.Cut(t.request.Label, " ")
	return method
}

// loginPage matches the target of a redirect with which an application refuses a request.
var loginPage = regexp.MustCompile(`(?i)^[^?]*/(log|sign)[-_]?in/?($|\?)|[?&]error=`)

// refused reports whether the Worker has denied the request on purpose.
func (t *trace) refused() bool {
	switch t.outcome.Status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusConflict, http.StatusTooManyRequests:
		return true
	}
	return loginPage.MatchString(t.outcome.Location)
}

func (t *trace) succeeded() bool {
	return t.ended && t.outcome.Error == "" && t.outcome.Status < http.StatusBadRequest && !t.refused()
}

// endedLike reports whether a client would take the outcomes of two requests for the same.
func (t *trace) endedLike(other *trace) bool {
	return t.outcome.Status == other.outcome.Status && t.succeeded() == other.succeeded() && t.destination() == other.destination()
}

// A destination is the part of a redirect's target that has no random ids.
type destination struct {
	host  string
	depth int // of the path
}

func (t *trace) destination() destination {
	u, err := url.Parse(t.outcome.Location)
	if err != nil {
		return destination{}
	}
	return destination{host: u.Hostname(), depth: len(segment.FindAllString(u.Path, -1))}
}

func (t *trace) filter(keep func(*step) bool) []*step {
	return slices.DeleteFunc(slices.Clone(t.steps), func(s *step) bool { return !keep(s) })
}

func (t *trace) callsAt(at site) bool {
	return slices.ContainsFunc(t.steps, func(s *step) bool { return s.site == at })
}

func (t *trace) writes() []*step { return t.filter(func(s *step) bool { return s.writes }) }

// counterpart returns the step of twin that corresponds to the step s of t, or nil.
func (t *trace) counterpart(s *step, twin *trace) *step {
	alike := func(other *step) bool { return other.site == s.site && other.shape == s.shape }
	if !slices.ContainsFunc(twin.steps, alike) { // the key may begin with a random id
		alike = func(other *step) bool { return other.site == s.site }
	}
	candidates := twin.filter(alike)
	if n := slices.Index(t.filter(alike), s); n < len(candidates) {
		return candidates[n]
	}
	return nil
}

var digestSeed = maphash.MakeSeed()

// path returns a digest that is the same for requests which have taken the same path through the code.
func (t *trace) path() uint64 {
	var h maphash.Hash
	h.SetSeed(digestSeed)
	fmt.Fprintln(&h, t.method(), t.outcome.Status)
	for _, s := range t.steps {
		fmt.Fprintln(&h, s.site, s.shape, s.existed)
	}
	return h.Sum64()
}

// traces has the requests of one run. It is not safe for concurrent use.
type traces struct {
	testName func(string) string
	order    []*trace // the requests that have called KV, in the order of their first calls until run.sort
	byID     map[string]*trace
	byRole   map[role]*trace
	counts   map[role]int          // the last role.n, by the other fields
	stacks   map[string]hook.Stack // one copy of each stack
	keys     map[site][]string     // see keysAt
	steps    int
}

func newTraces(testName func(string) string) *traces {
	return &traces{
		testName: testName,
		byID:     make(map[string]*trace),
		byRole:   make(map[role]*trace),
		counts:   make(map[role]int),
		stacks:   make(map[string]hook.Stack),
	}
}

// err returns an error if steps were dropped, because a verdict would then rest on incomplete evidence.
func (ts *traces) err() error {
	if ts.steps > maxSteps {
		return fmt.Errorf("the requests make more than %d calls in one run; run fewer tests at once", maxSteps)
	}
	return nil
}

// keysAt returns a sample of the keys of a site. The run must be over.
func (ts *traces) keysAt(at site) []string {
	if ts.keys == nil {
		ts.keys = make(map[site][]string)
		for _, t := range ts.order {
			for _, s := range t.steps {
				if known := ts.keys[s.site]; len(known) < maxSiblings && !slices.Contains(known, s.key) {
					ts.keys[s.site] = append(known, s.key)
				}
			}
		}
	}
	return ts.keys[at]
}

// twin returns the request that has the same role as t, which is from another run, or nil.
func (ts *traces) twin(t *trace) *trace {
	for _, r := range t.roles {
		r.attempt = 0 // a test that is retried because of a lag starts again like the control run
		if twin := ts.byRole[r]; twin != nil && twin.ended && twin.callsAt(t.roles[0].site) {
			return twin
		}
	}
	return nil
}

// add appends a step to the trace of r, unless the run has made maxSteps steps.
func (ts *traces) add(r *worker.Request, s *step) {
	ts.steps++
	if ts.steps > maxSteps {
		return
	}
	t := ts.of(r)
	s.index = len(t.steps)
	t.steps = append(t.steps, s)
	if s.call == nil {
		if !s.writes {
			t.lastSource = s.index
		}
		return
	}

	ts.assignRoles(t, s.site)
	key := boundKey{binding: s.call.Binding, key: s.key}
	switch {
	case s.call.Op == worker.Get:
		t.lastGet[key] = s
	case s.call.Op == worker.List:
		t.lastSource = s.index
	case s.writes:
		s.basis = t.lastGet[key]
		s.sourced = s.basis != nil && t.lastSource > s.basis.index
		delete(t.lastGet, key)
	}
}

// of returns the trace of r, and creates it if necessary.
func (ts *traces) of(r *worker.Request) *trace {
	t := ts.byID[r.ID]
	if t == nil {
		t = &trace{request: r, test: ts.testName(r.Test), lastGet: make(map[boundKey]*step)}
		ts.byID[r.ID] = t
	}
	return t
}

// assignRoles sets the roles of t, unless it has already made a KV call.
func (ts *traces) assignRoles(t *trace, first site) {
	if t.roles != nil {
		return
	}
	ts.order = append(ts.order, t)
	method := t.method()
	for _, r := range slices.Compact([]role{{name: t.request.Label, site: first}, {name: method, site: first}, {name: method}}) {
		r.test = t.test
		r.attempt = t.request.Attempt
		ts.counts[r]++
		r.n = ts.counts[r]
		ts.byRole[r] = t
		t.roles = append(t.roles, r)
	}
}

func (ts *traces) newStep(c *worker.Call, key string) *step {
	id := fmt.Sprintf("%#v", c.Stack)
	if known, ok := ts.stacks[id]; ok {
		c.Stack = known
	} else if ts.steps < maxSteps {
		ts.stacks[id] = c.Stack
	}
	shape := fmt.Sprintf("%s.%s %s", c.Binding, c.Op, keyPrefix(key))
	return &step{shape: shape, writes: c.Op.Writes(), call: c, site: siteOf(c), key: key}
}

func (ts *traces) addReads(c *worker.Call, reads []worker.Read) {
	if c.Op == worker.List {
		ts.add(c.Request, ts.newStep(c, c.Keys[0]))
		return
	}
	for _, r := range reads {
		s := ts.newStep(c, r.Key)
		s.existed = worker.Live(r.Newest)
		s.found = worker.Live(r.Shown)
		ts.add(c.Request, s)
	}
}

func (ts *traces) addWrite(c *worker.Call, w *node.Write, existed bool) {
	s := ts.newStep(c, w.Key.Name)
	s.existed = existed
	s.digest = maphash.Comparable(digestSeed, [2]uint64{maphash.Bytes(digestSeed, w.Value), maphash.Bytes(digestSeed, w.Metadata)})
	s.size = len(w.Value) + len(w.Metadata)
	s.expires = w.Expires != 0
	s.integer = consistency.IsInteger(w.Value)
	ts.add(c.Request, s)
}

// addAnomaly attaches a stale read or a damage to the step at which it happened.
func (ts *traces) addAnomaly(a worker.Anomaly) {
	if ts.steps > maxSteps {
		return
	}
	for _, s := range slices.Backward(ts.of(a.Call.Request).steps) {
		if s.call == a.Call && (s.call.Op != worker.Get || s.key == a.Key) {
			s.anomaly = &a
			if a.Missed != nil {
				s.missed = ts.byID[a.Missed.ID]
			}
			return
		}
	}
}

// end records the outcome of a request. It counts as a step, so that requests without any call are bounded too.
func (ts *traces) end(r *worker.Request, o worker.Outcome) {
	ts.steps++
	if ts.steps <= maxSteps {
		t := ts.of(r)
		t.outcome = o
		t.ended = true
	}
}

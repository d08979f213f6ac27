package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/profile"
)

// A Report is the result of a Search. A test with an empty name stands for the whole command, if hearsay does not
// know its runner.
type Report struct {
	// Passed counts the tests that pass in the control run, and Broken has those that fail in it.
	Passed int       `json:"passed"`
	Broken []Failure `json:"broken"`
	// Findings are the tests that fail only with stale reads.
	Findings []Finding `json:"findings"`
	// Unexplained are the tests that failed in a later run without any stale read to blame.
	Unexplained []Failure `json:"unexplained"`

	// NotChecked are the tests that send no request. CallingKV counts those that call KV themselves, and Roaming
	// has those that fail if each such call goes to another region. They are warnings.
	NotChecked []string  `json:"notChecked"`
	CallingKV  int       `json:"callingKV"`
	Roaming    []Failure `json:"roaming"`
	// Warnings are the limits, lost updates and gaps that failed no test.
	Warnings []Warning     `json:"warnings"`
	Faults   []FaultResult `json:"faults"`
	// Coverage is nil if there was no search.
	Coverage *Coverage `json:"coverage"`
	// Strict makes Err also report permanent damage that no test notices, and a search that is empty or incomplete.
	Strict bool `json:"strict"`
}

// A Failure is a test that has failed in one run.
type Failure struct {
	Test  string `json:"test"`
	Error string `json:"error,omitempty"`
	// Output is the end of the command's output. It is set only if the failure names no test.
	Output string `json:"output,omitempty"`
	// Causes are the anomalies that the test has met, in their order.
	Causes []worker.Anomaly `json:"causes"`
	// Indirect says that the test has met no anomaly itself. Causes are then those of an earlier test in its file.
	Indirect bool `json:"indirect,omitempty"`
}

// A Finding is a test that fails if the writes of some requests lag.
type Finding struct {
	Failure
	Lagged []Lagged `json:"lagged"`
	// Profile is workers-kv if cached reads or lists suffice for the failure, and otherwise adversarial.
	Profile string `json:"profile"`
	// Permanent says that wrong data stays behind.
	Permanent bool `json:"permanent"`
	// Repeat is the command line that repeats the finding.
	Repeat string `json:"repeat"`
}

// Lagged is a request whose writes lag.
type Lagged struct {
	Target
	Request string `json:"request"`
}

// A Warning is an anomaly that has failed no test.
type Warning struct {
	worker.Anomaly
	// Repeat is the command line that repeats the anomaly, if a lag has caused it.
	Repeat string `json:"repeat,omitempty"`
}

// A FaultResult is what came of an injected fault.
type FaultResult struct {
	worker.Anomaly
	// State is that of the test, as in hook.Result. It is empty if that is unknown.
	State string `json:"state,omitempty"`
}

// Coverage says how complete a search was.
type Coverage struct {
	// Requests counts the requests that write to KV. Covered counts those that have lagged in every way that
	// matters, including the Unread ones, for which no lag could have made a read stale.
	Requests int `json:"requests"`
	Covered  int `json:"covered"`
	Unread   int `json:"unread"`
	Runs     int `json:"runs"`
	// OutOfTime says that the budget has ended the search.
	OutOfTime bool `json:"outOfTime"`
}

func (c *Coverage) count(control *run, all, left []trial) {
	requests := make(map[Target]bool)
	for _, w := range control.store.order {
		requests[w.Target] = true
	}
	distinct := func(trials []trial) int {
		targets := make(map[Target]bool)
		for _, t := range trials {
			targets[t.target] = true
		}
		return len(targets)
	}
	c.Requests = len(requests)
	c.Covered, c.Unread = c.Requests-distinct(left), c.Requests-distinct(all)
}

// Err returns an error if a test has failed in the control run or with lag.
func (r *Report) Err() error {
	var reasons []string
	if len(r.Broken) > 0 {
		reasons = append(reasons, countTests(r.Broken)+" failed without any stale read")
	}
	if len(r.Findings) > 0 {
		var failures []Failure
		for _, f := range r.Findings {
			failures = append(failures, f.Failure)
		}
		reasons = append(reasons, countTests(failures)+" failed because of stale reads")
	}
	if len(r.Unexplained) > 0 {
		reasons = append(reasons, countTests(r.Unexplained)+" failed for an unknown reason")
	}
	if reasons != nil {
		return errors.New(strings.Join(reasons, ", and ") + "; --verbose shows the output of the tests")
	}
	switch c := r.Coverage; {
	case !r.Strict:
	case slices.ContainsFunc(r.Warnings, func(w Warning) bool { return w.Kind.Permanent() }):
		return errors.New("--strict: a lag has done permanent damage")
	case c == nil || c.Requests == 0:
		return errors.New("--strict: no request was checked")
	case c.Covered < c.Requests:
		return errors.New("--strict: the search is incomplete")
	}
	return nil
}

func countTests(failures []Failure) string {
	tests := make(map[string]bool)
	for _, f := range failures {
		tests[f.Test] = true
	}
	if tests[""] && len(tests) == 1 {
		return wholeCommand
	}
	return count(len(tests), "test")
}

func newReport(control *run) *Report {
	r := &Report{Broken: []Failure{}, Findings: []Finding{}, Unexplained: []Failure{}, NotChecked: []string{}, Roaming: []Failure{}, Warnings: []Warning{}, Faults: []FaultResult{}}
	refusal := func(a worker.Anomaly) bool { return a.Kind.Refusal() }
	for _, result := range control.results {
		switch result.State {
		case hook.Passed:
			r.Passed++
			if !control.sentRequests(result.Test) {
				r.NotChecked = append(r.NotChecked, result.Test)
			}
		case hook.Failed:
			r.Broken = append(r.Broken, Failure{Test: result.Test, Error: result.Error, Causes: control.anomaliesOf(result.Test, refusal)})
		}
	}
	if !control.passed && len(r.Broken) == 0 {
		r.Broken = append(r.Broken, Failure{Output: control.tail.String(), Causes: control.anomaliesOf("", refusal)})
	} else if len(control.results) == 0 && !control.sentRequests("") {
		r.NotChecked = append(r.NotChecked, "")
	}
	for _, gap := range control.log.Gaps {
		r.warn(Warning{Anomaly: worker.Anomaly{Kind: worker.Gap, Text: gap}})
	}
	for _, a := range control.anomalies {
		if !a.Kind.Refusal() || !anyConcerned(r.Broken, a) {
			r.warn(Warning{Anomaly: a})
		}
	}
	return r
}

// maxWarnings bounds the warnings of a report.
const maxWarnings = 1000

// warn adds a warning, unless the same request of the same test has one of that kind.
func (r *Report) warn(a Warning) {
	same := func(b Warning) bool {
		return a.Kind == b.Kind && a.Test == b.Test && a.Request == b.Request && (a.Kind != worker.Gap || a.Text == b.Text)
	}
	if len(r.Warnings) < maxWarnings && !slices.ContainsFunc(r.Warnings, same) {
		r.Warnings = append(r.Warnings, a)
	}
}

// concerns reports whether something that was done under one name may be the doing of a test. The name may be that
// of the test's group or of its subtest, and is empty if it is unknown.
func concerns(name, test string) bool {
	return name == "" || test == "" || name == test || strings.HasPrefix(test, name+" > ") || strings.HasPrefix(name, test+" > ")
}

func anyConcerned(failures []Failure, a worker.Anomaly) bool {
	return slices.ContainsFunc(failures, func(f Failure) bool { return concerns(a.Test, f.Test) })
}

// sentRequests reports whether a test may have sent a request. If no request has named its test, any test may have.
func (r *run) sentRequests(test string) bool {
	named := false
	for name, a := range r.tests {
		if a.requests && (name == test || test == "" || a.concurrent && concerns(name, test)) {
			return true
		}
		named = named || a.requests && name != ""
	}
	return !named && r.activity("").calls > 0
}

func (r *run) anomaliesOf(test string, match func(worker.Anomaly) bool) []worker.Anomaly {
	found := []worker.Anomaly{}
	for _, a := range r.anomalies {
		if match(a) && concerns(a.Test, test) {
			found = append(found, a)
		}
	}
	return found
}

func causedByLag(a worker.Anomaly) bool { return a.Kind == worker.StaleRead || a.Kind.Permanent() }

// failuresSince returns the tests that fail in r and have passed in the control run.
func (r *run) failuresSince(control *run) []Failure {
	results := make(map[string]hook.Result)
	for _, result := range r.results {
		results[result.Test] = result
	}
	var failures []Failure
	for i, before := range control.results {
		result := results[before.Test]
		if before.State != hook.Passed || result.State == hook.Passed {
			continue
		}
		f := Failure{Test: before.Test, Error: result.Error, Causes: r.anomaliesOf(before.Test, causedByLag)}
		if result.State != hook.Failed && (r.passed || len(f.Causes) == 0 || len(r.results) == 0) {
			continue // the runner did not get to this test, or hearsay does not know
		}
		if len(f.Causes) == 0 {
			f.Causes = r.earlierCauses(control.results[:i], before.Test, results)
			f.Indirect = len(f.Causes) > 0
		}
		failures = append(failures, f)
	}
	if failures == nil && !r.passed && (control.passed || r.timedOut) {
		f := Failure{Output: r.tail.String(), Causes: r.anomaliesOf("", causedByLag)}
		if r.timedOut {
			f.Error = "It did not end in time. A test that waits for a write must call settle, because nothing else ends a lag."
		}
		failures = append(failures, f)
	}
	return failures
}

// earlierCauses returns the anomalies of the last earlier test in the same file that may have left something wrong
// behind: it has failed, or done permanent damage.
func (r *run) earlierCauses(earlier []hook.Result, test string, results map[string]hook.Result) []worker.Anomaly {
	file, _, _ := strings.Cut(test, " > ")
	for _, e := range slices.Backward(earlier) {
		if causes := r.anomaliesOf(e.Test, causedByLag); concerns(file, e.Test) && len(causes) > 0 && (results[e.Test].State == hook.Failed || permanent(causes)) {
			return causes
		}
	}
	return []worker.Anomaly{}
}

func permanent(causes []worker.Anomaly) bool {
	return slices.ContainsFunc(causes, func(a worker.Anomaly) bool { return a.Kind.Permanent() })
}

// examineLagRun takes a run in which requests have lagged. It adds the warnings and the unexplained failures to r,
// and returns the findings.
func (r *Report) examineLagRun(control, lagged *run, repeat func(flags ...string) string) (findings []Finding) {
	failures := lagged.failuresSince(control)
	for _, failure := range failures {
		if f := lagged.explain(failure, repeat); len(f.Lagged) > 0 {
			findings = append(findings, f)
		} else if !slices.ContainsFunc(r.Unexplained, func(u Failure) bool { return u.Test == f.Test }) {
			r.Unexplained = append(r.Unexplained, failure)
		}
	}
	for _, a := range lagged.anomalies {
		switch {
		case anyConcerned(failures, a) || anyConcerned(r.Broken, a):
		case a.Kind == worker.DuplicateKey && lagged.activity(a.Test).anomalies[a.Kind] == 1:
			// The test is content, so the key is probably an item of its own.
		case a.Kind.Permanent():
			r.warn(Warning{a, lagged.explain(Failure{Causes: []worker.Anomaly{a}}, repeat).Repeat})
		case a.Kind.Refusal():
			r.warn(Warning{Anomaly: a})
		}
	}
	return findings
}

// addFinding adds f, unless the test is known to fail in that way.
func (r *Report) addFinding(f Finding) {
	i := slices.IndexFunc(r.Findings, func(g Finding) bool {
		return g.Test == f.Test && slices.EqualFunc(g.Lagged, f.Lagged, func(a, b Lagged) bool { return a.Target == b.Target })
	})
	if i < 0 {
		r.Findings = append(r.Findings, f)
	} else if f.Profile == profile.WorkersKV.String() {
		r.Findings[i] = f // it happens more often
	}
}

// explain adds to a failure the requests whose lag it has met.
func (r *run) explain(failure Failure, repeat func(flags ...string) string) Finding {
	f := Finding{Failure: failure, Permanent: permanent(failure.Causes)}
	lag, flags := profile.WorkersKV, []string(nil)
	for _, a := range f.Causes {
		if a.Missed == nil {
			continue
		}
		if w := r.store.writers[a.Missed.ID]; w != nil && w.lag != profile.Fast && !slices.ContainsFunc(f.Lagged, func(l Lagged) bool { return l.Target == w.Target }) {
			f.Lagged, lag, flags = append(f.Lagged, w.Lagged), max(lag, w.lag), append(flags, "--lag", w.String())
		}
	}
	f.Profile = lag.String()
	f.Repeat = repeat(append([]string{"--profile", f.Profile}, flags...)...)
	f.Causes = append(f.Causes, r.anomaliesOf(f.Test, func(a worker.Anomaly) bool { return a.Kind.Refusal() })...)
	return f
}

func (r *Report) addRoamingRun(control, roaming *run) {
	r.CallingKV = len(roaming.plan.roam)
	r.Roaming = append(r.Roaming, roaming.failuresSince(control)...)
}

func (r *Report) addFaultRun(faulty *run) {
	for _, a := range faulty.anomaliesOf("", func(a worker.Anomaly) bool { return a.Kind == worker.InjectedFault }) {
		result := FaultResult{Anomaly: a}
		if i := slices.IndexFunc(faulty.results, func(t hook.Result) bool { return t.Test == a.Test }); i >= 0 {
			result.State = faulty.results[i].State
		}
		r.Faults = append(r.Faults, result)
	}
}

// summary describes a run that has ended, in one line.
func (r *run) summary() string {
	states := make(map[string]int)
	for _, result := range r.results {
		states[result.State]++
	}
	outcome := fmt.Sprintf("%d passed and %d failed", states[hook.Passed], states[hook.Failed])
	switch {
	case r.timedOut:
		outcome = "The command was stopped"
	case !r.passed && states[hook.Failed] == 0:
		outcome = "The command failed"
	case len(r.results) == 0:
		outcome = "The command passed"
	}
	return fmt.Sprintf("%s, with %s in %.1f s.", outcome, count(r.calls, "KV call"), r.took.Seconds())
}

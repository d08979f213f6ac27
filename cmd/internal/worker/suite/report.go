package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
)

// A Report is the result of a Search. If hearsay does not recognize the test runner, the report
// treats the whole command as one test with an empty name.
type Report struct {
	// Passed counts the tests that pass in the control run, which is the first run and has no stale
	// reads. Broken lists the tests that fail even in that run.
	Passed int       `json:"passed"`
	Broken []Failure `json:"broken"`
	// Causes has the gravest cause first. It omits the findings that the project has accepted.
	Causes []Cause `json:"causes"`
	// Accepted has the entries of AcceptFile, each with the tests in which it has matched.
	Accepted   []Acceptance `json:"accepted"`
	AcceptFile string       `json:"acceptFile"`
	// Unexplained lists the tests that passed in the control run and failed in a later run,
	// although no stale read explains the failure. They count as a note.
	Unexplained []Failure `json:"unexplained"`

	// NotChecked lists the tests that call KV, but send no request that the hook can see.
	NotChecked []string `json:"notChecked"`
	// Rewrites lists a few places that get a key and then put it, and where no test lets the get be
	// stale.
	Rewrites []Rewrite     `json:"rewrites,omitempty"`
	Warnings []Warning     `json:"warnings"`
	Faults   []FaultResult `json:"faults"`
	// Coverage is nil if there was no search.
	Coverage *Coverage `json:"coverage"`
	// Strict makes Err also report notes, and a search that is empty or incomplete.
	Strict bool `json:"strict"`
	// Directory is the directory to which all paths are relative, within its Git repository.
	Directory string `json:"directory"`
}

// A Failure is a test that has failed in one run.
type Failure struct {
	Test  string `json:"test"`
	Error string `json:"error,omitempty"`
	// Output is the end of the command's output. It is set only if the failure names no test.
	Output string `json:"output,omitempty"`
	// Refusals lists the calls of a broken test that have exceeded a limit of Workers KV.
	Refusals []worker.Anomaly `json:"refusals,omitempty"`
}

// A Warning is an exceeded limit of Workers KV, or something that hearsay cannot emulate. It does
// not fail a run.
type Warning struct {
	// Anomaly is the first of its kind.
	worker.Anomaly
	Tests []string `json:"tests"`
}

// A FaultResult describes an injected fault and its effect on the test.
type FaultResult struct {
	worker.Anomaly
	// State is the outcome of the test, as in hook.Result. It is empty if the outcome is unknown.
	State string `json:"state,omitempty"`
}

// Coverage says how complete a search was. Each request that writes to KV counts in one of the
// first four fields.
type Coverage struct {
	// Checked counts the requests whose writes have lagged in every way that can make a read stale.
	Checked int `json:"checked"`
	// Repeated counts those that only repeat an earlier request of their test, as in a loop.
	Repeated int `json:"repeated"`
	// Unread counts those whose writes no request reads while they could lag.
	Unread int `json:"unread"`
	// Left counts those that the search has not finished.
	Left int `json:"left"`

	// Runs counts the runs with lag, and Stopped counts those of them that did not end in time.
	Runs    int `json:"runs"`
	Stopped int `json:"stopped"`
	// OutOfTime is true if the search ended early because Search.Budget ran out.
	OutOfTime bool `json:"outOfTime"`
}

func (c *Coverage) requests() int { return c.Checked + c.Repeated + c.Unread + c.Left }

func (r *Report) fails(c Cause) bool { return c.Harm != Note || r.Strict }

func (r *Report) failing() []Cause {
	return slices.DeleteFunc(slices.Clone(r.Causes), func(c Cause) bool { return !r.fails(c) })
}

// Err returns an error if a test is broken without lag, or if a cause is lasting or lets requests
// in.
func (r *Report) Err() error {
	causes := make(map[Harm]int)
	for _, c := range r.Causes {
		causes[c.Harm]++
	}
	var reasons []string
	if len(r.Broken) > 0 {
		failures := english.Plural(len(r.Broken), "failure", "")
		reasons = append(reasons, failures+" without any stale read (--verbose shows the output of the tests)")
	}
	if n := causes[Lasting]; n > 0 {
		reasons = append(reasons, english.Plural(n, "cause", "")+" of lasting damage")
	}
	if n := causes[LetIn]; n > 0 {
		reasons = append(reasons, english.Plural(n, "cause", "")+" of requests that are let in")
	}
	notes := causes[Note] + min(len(r.Unexplained), 1) // all unexplained failures share one note
	switch c := r.Coverage; {
	case reasons != nil:
		return errors.New("found " + strings.Join(reasons, ", and "))
	case !r.Strict: // only --strict fails for the reasons below
	case notes > 0:
		return errors.New("--strict: found " + english.Plural(notes, "note", ""))
	case c == nil || c.requests() == 0:
		return errors.New("--strict: no request was checked")
	case c.incomplete() != "":
		return errors.New("--strict: the search is incomplete")
	}
	return nil
}

// newReport returns a report with what the control run shows by itself: broken and unchecked tests,
// and warnings.
func newReport(control *run, warnOfWriteRate bool) *Report {
	r := &Report{
		Broken:      []Failure{},
		Causes:      []Cause{},
		Accepted:    []Acceptance{},
		Unexplained: []Failure{},
		NotChecked:  []string{},
		Warnings:    []Warning{},
		Faults:      []FaultResult{},
	}

	refusal := func(a worker.Anomaly) bool { return a.Kind.Refusal() }
	for _, result := range control.results {
		switch result.State {
		case hook.Passed:
			r.Passed++
			if control.activity(result.Test).ownCalls && !control.sentRequests(result.Test) {
				r.NotChecked = append(r.NotChecked, result.Test)
			}
		case hook.Failed:
			refusals := control.anomaliesOf(result.Test, refusal)
			r.Broken = append(r.Broken, Failure{Test: result.Test, Error: result.Error, Refusals: refusals})
		}
	}
	if !control.passed && len(r.Broken) == 0 {
		r.Broken = append(r.Broken, Failure{Output: control.tail.String(), Refusals: control.anomaliesOf("", refusal)})
	} else if len(control.results) == 0 && !control.sentRequests("") {
		r.NotChecked = append(r.NotChecked, "")
	}

	for _, gap := range control.log.Gaps {
		r.warn(worker.Anomaly{Kind: worker.Gap, Text: gap})
	}
	for _, a := range control.anomalies {
		if a.Kind == worker.Gap || (a.Kind == worker.WriteRate && warnOfWriteRate) {
			r.warn(a)
		}
	}
	return r
}

// warn folds an anomaly into the warning of its kind. Each worker.Gap, which is a feature that
// hearsay cannot emulate, has a warning of its own.
func (r *Report) warn(a worker.Anomaly) {
	i := slices.IndexFunc(r.Warnings, func(w Warning) bool {
		return a.Kind == w.Kind && (a.Kind != worker.Gap || a.Text == w.Text)
	})
	if i < 0 {
		i = len(r.Warnings)
		r.Warnings = append(r.Warnings, Warning{Anomaly: a})
	}
	r.Warnings[i].Tests = union(r.Warnings[i].Tests, []string{a.Test})
}

// concerns reports whether an event that the hook attributed to name may have been caused by the
// given test. The hook's attribution is imprecise: name may be the test itself, its group or one of
// its subtests, or empty if unknown.
func concerns(name, test string) bool {
	return name == "" || test == "" || name == test || strings.HasPrefix(test, name+" > ") || strings.HasPrefix(name, test+" > ")
}

// anyConcerned reports whether one of the failed tests may have caused the anomaly.
func anyConcerned(failures []Failure, a worker.Anomaly) bool {
	return slices.ContainsFunc(failures, func(f Failure) bool { return concerns(a.Test, f.Test) })
}

// sentRequests reports whether a test may have sent a request. If the hook could not attribute any
// request to a test, every test may have sent one.
func (r *run) sentRequests(test string) bool {
	attributed := false
	for name, a := range r.tests {
		if !a.requests {
			continue
		}
		if name == test || test == "" || (a.concurrent && concerns(name, test)) {
			return true
		}
		attributed = attributed || name != ""
	}
	return !attributed && r.activity("").calls > 0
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

// missedWrites reports whether a request of a test, a group or a file has missed a write.
func (r *run) missedWrites(test string) bool {
	return slices.ContainsFunc(r.anomalies, func(a worker.Anomaly) bool { return a.Kind.MissesWrite() && concerns(a.Test, test) })
}

// failuresSince returns the tests that failed in the run r but passed in the control run.
func (r *run) failuresSince(control *run) (failures []Failure) {
	results := make(map[string]hook.Result)
	for _, result := range r.results {
		results[result.Test] = result
	}
	for _, before := range control.results {
		result := results[before.Test]
		if before.State != hook.Passed || result.State == hook.Passed {
			continue
		}
		// A runner skips the tests whose setup has failed.
		skippedByLag := !r.passed && len(r.results) > 0 && r.missedWrites(before.Test)
		if result.State == hook.Failed || skippedByLag {
			failures = append(failures, Failure{Test: before.Test, Error: result.Error})
		}
	}
	if failures == nil && !r.passed && (control.passed || r.timedOut) {
		failures = append(failures, Failure{Output: r.tail.String()})
	}
	return failures
}

// failureOf returns the failure of the test that the hook knows by this name, or nil.
func (r *run) failureOf(name string) *Failure {
	for i, f := range r.failures {
		if concerns(name, f.Test) {
			return &r.failures[i]
		}
	}
	return nil
}

// addUnexplained adds the failures of a run that no stale read explains. The tests of a file may
// share data, so a failure is also explained if an earlier test of its file has failed after a
// stale read, or if any has written after one.
func (r *Report) addUnexplained(lagged *run) {
	disturbed := make(map[string]bool) // by file
	for _, f := range lagged.failures {
		file := fileOf(f.Test).File
		disturbed[file] = disturbed[file] || lagged.missedWrites(f.Test) || lagged.damaged(file)
		if !disturbed[file] && !slices.ContainsFunc(r.Unexplained, func(u Failure) bool { return u.Test == f.Test }) {
			r.Unexplained = append(r.Unexplained, f)
		}
	}
}

// damaged reports whether a request of a file's tests has written after a stale read.
func (r *run) damaged(file string) bool {
	return slices.ContainsFunc(r.traces.order, func(t *trace) bool {
		return concerns(t.test, file) && slices.ContainsFunc(t.steps, (*step).stale) && len(t.writes()) > 0
	})
}

// addFaultRun adds the faults that were injected in a run, each with the outcome of its test.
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
	return fmt.Sprintf("%s, with %s in %.1f s.", outcome, english.Plural(r.calls, "KV call", ""), r.took.Seconds())
}

package report

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

// A Report describes runs of a scenario.
type Report struct {
	Format   string `json:"hearsay_report"` // version of the format
	Name     string `json:"name"`
	Question string `json:"question,omitempty"` // the scenario's doc
	Scenario string `json:"scenario,omitempty"` // the scenario's text
	Program  string `json:"program"`
	// Live says that real nodes ran the scenario. Its runs then have no digest, events, virtual time or
	// traffic.
	Live bool `json:"live,omitempty"`
	// Missing has the sometimes assertions that held in no run.
	Missing []string `json:"missing,omitempty"`
	Runs    []*Run   `json:"runs"`
	// Omitted counts further runs, and OmittedFailed those of them that did not pass.
	Omitted       int `json:"omitted,omitempty"`
	OmittedFailed int `json:"omitted_failed,omitempty"`
	size          int // JSON bytes of all details
}

// Format is the version of the JSON format.
const Format = "v1"

// A Run is one run. Times are in seconds from the start of the workload.
type Run struct {
	Seed    uint64    `json:"seed"`
	Variant []Setting `json:"variant,omitempty"`
	// Outcome is passed, safety, unpromised, liveness, expectation or unchecked. Unpromised means
	// that only guarantees failed that hearsay does not promise without bookmarks. Unchecked means
	// that nothing failed, but an assertion examined nothing or a fault was skipped.
	Outcome    string  `json:"outcome"`
	Message    string  `json:"message,omitempty"`
	Replay     string  `json:"replay"` // the command
	Digest     string  `json:"digest,omitempty"`
	Simulated  float64 `json:"simulated,omitempty"` // virtual time
	Took       float64 `json:"took"`                // real time
	Events     uint64  `json:"events,omitempty"`
	Operations int     `json:"operations"`
	Nodes      int     `json:"nodes"`

	Failure    *Failure   `json:"failure,omitempty"`
	Verdicts   []Verdict  `json:"verdicts"`
	Properties []Property `json:"properties"`
	// Level has the strongest guarantees that held, without those that they imply.
	Level        []string      `json:"level"`
	Measurements []Measurement `json:"metrics"`
	// Refusals has the reasons of unanswered operations, most frequent first.
	Refusals []Refusal `json:"refusals,omitempty"`
	// Denied has the refused faults with their reasons.
	Denied []string `json:"denied,omitempty"`
	// Notes say what makes a run on real nodes less exact.
	Notes []string `json:"notes,omitempty"`

	Details
}

// Details are the charts of a run. They are missing if there are too many runs.
type Details struct {
	Timeline    *Timeline    `json:"timeline,omitempty"`
	Freshness   *Freshness   `json:"freshness,omitempty"`
	Staleness   *Staleness   `json:"staleness,omitempty"`
	Propagation *Propagation `json:"propagation,omitempty"`
	Latencies   []Latency    `json:"latencies,omitempty"`
	Traffic     *Traffic     `json:"traffic,omitempty"`
	Clocks      *Clocks      `json:"clocks,omitempty"`
	Keys        []Key        `json:"keys,omitempty"`
}

// A Setting is the value of one variable.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// A Failure explains a failed run with its smallest reproduction.
type Failure struct {
	// Violated is the violated promise or property. Expected means that a sometimes assertion wants
	// the violation.
	Violated string `json:"violates"`
	Expected bool   `json:"expected,omitempty"`
	Sentence string `json:"sentence"`
	Size     string `json:"size"`   // the size of the reproduction
	Replay   string `json:"replay"` // the command that shows it again
	// Diagram is an SVG. Notes are its texts, in the order of their numbers there.
	Diagram string   `json:"diagram,omitempty"`
	Notes   []string `json:"notes,omitempty"`
	// TurningPoint describes when the failure became unavoidable. Chances has the data.
	TurningPoint string          `json:"turning_point,omitempty"`
	Chances      []FailureChance `json:"chances,omitempty"`
}

// A FailureChance is the number of failed runs with new random delays after From.
type FailureChance struct {
	From   float64 `json:"from"`
	Failed int     `json:"failed"`
	Runs   int     `json:"runs"`
}

// A Verdict is the result of an assertion.
type Verdict struct {
	Text    string `json:"text"`
	Verb    string `json:"verb"`
	Subject string `json:"subject"`
	Holds   bool   `json:"holds"`
	// Unchecked says that there was nothing to examine. Message has the reason.
	Unchecked bool   `json:"not_checked,omitempty"`
	Message   string `json:"message"`
	Note      string `json:"note,omitempty"` // an explanation, also part of Message
	// For a property: the cases, the violations and the first violation. For a metric: the
	// measurements.
	Checked      uint64        `json:"checked,omitempty"`
	Broken       uint64        `json:"violations,omitempty"`
	First        string        `json:"first,omitempty"`
	Measurements []Measurement `json:"metrics,omitempty"`
}

// A Refusal counts unanswered operations with the same reason.
type Refusal struct {
	Kind   string `json:"kind"`
	Region string `json:"region"`
	Reason string `json:"reason"`
	Count  uint64 `json:"count"`
}

const maxRefusals = 10

// A Property is the result for one consistency property.
type Property struct {
	Name       string `json:"name"`
	Checked    uint64 `json:"checked"`
	Violations uint64 `json:"violations"`
	Message    string `json:"message,omitempty"` // of the first violation
}

// Add adds a run that took this much real time. replay is the command that repeats it. failure may
// be nil.
func (r *Report) Add(run *scenario.Run, took time.Duration, replay string, failure *Failure) {
	cfg := run.Result.Config
	one := &Run{
		Seed: cfg.Seed, Outcome: outcome(run), Message: relativeTimes(run.FailureMessage(), run.Case.Config.Warmup), Replay: replay, Took: seconds(took),
		Operations: run.History.Len(), Nodes: cfg.Nodes, Failure: failure, Verdicts: []Verdict{}, Properties: []Property{},
	}
	if r.Live = run.Live; !run.Live {
		one.Digest, one.Simulated, one.Events = run.Result.Digest.String(), seconds(run.Result.At), run.Result.Events
	}
	if run.Code() == scenario.Coverage {
		one.Message = "Not checked: " + run.Unchecked()
	}
	for _, s := range run.Case.Variant {
		one.Variant = append(one.Variant, Setting{s.Name, s.Value})
	}
	for _, v := range run.Verdicts {
		one.Verdicts = append(one.Verdicts, verdict(&v, run.Case.Config.Warmup))
	}
	for _, f := range run.Report.Findings {
		if f.Checked > 0 {
			one.Properties = append(one.Properties, Property{string(f.Property), f.Checked, f.Violations, relativeTimes(f.Message, run.Case.Config.Warmup)})
		}
	}
	for _, p := range run.Report.Level() {
		one.Level = append(one.Level, string(p))
	}
	one.Measurements, one.Denied, one.Notes = measurements(run), run.Denied(), run.Notes
	for _, refusal := range run.Report.Refusals[:min(len(run.Report.Refusals), maxRefusals)] {
		one.Refusals = append(one.Refusals, Refusal{refusal.Kind.String(), refusal.Region, refusal.Reason, refusal.Count})
	}
	if r.keep(one) && r.size < maxDetail {
		one.Details = details(run)
		r.size += one.jsonSize()
	}
}

func verdict(v *scenario.Verdict, workloadStart time.Duration) Verdict {
	result := Verdict{Text: v.Assertion.Text, Verb: string(v.Assertion.Verb), Subject: v.Assertion.Subject, Holds: v.Holds, Unchecked: v.Unchecked, Message: relativeTimes(v.Message, workloadStart), Note: v.Note}
	if f := v.Finding; f != nil {
		result.Checked, result.Broken, result.First = f.Checked, f.Violations, relativeTimes(f.Message, workloadStart)
	}
	for _, f := range v.Measurements {
		result.Measurements = append(result.Measurements, Measurement{Name: f.Name, Value: f.Value, Unit: f.Unit, Of: f.Of})
	}
	return result
}

// These limits keep a page below 2 MB.
const (
	maxRuns   = 1000
	maxDetail = 5 << 20 // JSON bytes of details, of all runs
)

// keep adds run. If there are too many, a failed run replaces one that passed.
func (r *Report) keep(run *Run) bool {
	if len(r.Runs) < maxRuns {
		r.Runs = append(r.Runs, run)
		return true
	}
	r.Omitted++
	if run.Outcome == "passed" {
		return false
	}
	for i, old := range slices.Backward(r.Runs) {
		if old.Outcome == "passed" {
			r.Runs = append(slices.Delete(r.Runs, i, i+1), run)
			return true
		}
	}
	r.OmittedFailed++
	return false
}

func details(run *scenario.Run) Details {
	w := &analyzedRun{Run: run, index: run.History.Index(consistency.Options{}), workloadStart: run.Case.Config.Warmup}
	return Details{w.timeline(), w.freshness(), w.staleness(), w.propagation(), w.latencies(), w.traffic(), w.clocks(), w.keys()}
}

type analyzedRun struct {
	*scenario.Run
	index         *consistency.Index
	workloadStart time.Duration
}

// since converts a time to seconds from the start of the workload.
func (w *analyzedRun) since(at int64) float64 { return seconds(time.Duration(at) - w.workloadStart) }

func (r *Run) jsonSize() int {
	text, err := json.Marshal(r)
	if err != nil {
		panic("report: encode a run: " + err.Error()) // Marshal cannot fail for numbers and strings
	}
	return len(text)
}

func outcome(run *scenario.Run) string {
	switch run.Code() {
	case scenario.Passed:
		return "passed"
	case scenario.Liveness:
		return "liveness"
	case scenario.Expectation:
		return "expectation"
	case scenario.Coverage:
		return "unchecked"
	}
	promised := func(v scenario.Verdict) bool { return v.Fails() && v.Assertion.Decides() && v.Note == "" }
	if run.Result.Violation == nil && !slices.ContainsFunc(run.Verdicts, promised) {
		return "unpromised"
	}
	return "safety"
}

// relativeTimes converts times in a message to seconds from the start of the workload.
func relativeTimes(message string, workloadStart time.Duration) string {
	return strings.TrimPrefix(scenario.ReadableTimes(message, workloadStart), "sim: ")
}

func seconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1e6 }

// JSON returns the report as JSON.
func (r *Report) JSON() ([]byte, error) { return json.Marshal(r) }

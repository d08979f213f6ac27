package scenario_test

import (
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// hiding begins a scenario in which b hides the writes of a for 5 to 10 s.
const hiding = far + "time: 40s\nstore: {profile: adversarial, bound: 10s}\n"

func TestPropagationLastsUntilReadersSeeTheWrite(t *testing.T) {
	r := wantVerdicts(t, hiding+`workload:
  - {weights: {a: 1}, arrival: 0.5/s, keys: 20, mix: {put: 100%}}
  - {weights: {b: 1}, arrival: 100/s, keys: 20, mix: {get: 100%}}`, map[string][]string{
		"{expect: propagation, quantile: p50, le: 1s}":          {"FAILS"},
		"{expect: propagation, quantile: max, ge: 5s, le: 10s}": {"holds"},
		"{expect: lateness, le: 0s}":                            {"holds"},
	})
	if got := r.Metric("propagation", 500).Description; !strings.Contains(got, "readers") || r.Notes != nil {
		t.Errorf("the label is %q, and the notes are %q", got, r.Notes)
	}
}

func TestPropagationWithoutReadersIsOnlyTheArrival(t *testing.T) {
	const writers = "workload: {mix: {put: 100%}}\n"
	r := wantVerdicts(t, hiding+writers, map[string][]string{
		"{expect: propagation, le: 1s}":   {"not checked", "more than 100.", "only the arrival"},
		"{expect: propagation, ge: 5s}":   {"not checked"},
		"{expect: propagation, le: 50ms}": {"FAILS"},
		"{expect: propagation, ge: 50ms}": {"holds"},
		"{measure: propagation}":          {"only the arrival"},
	})
	if !strings.Contains(strings.Join(r.Notes, ""), "never read at another node") {
		t.Errorf("the notes are %q", r.Notes)
	}
	wantCode(t, run(t, far+writers+"assert: {expect: propagation, le: 1s}"), scenario.Passed)
}

// The variants share a column, so they need the same label.
func TestVariantsWithoutAProfileShareTheLabel(t *testing.T) {
	f := parse(t, far+"vary: {p: [fast, workers-kv]}\nstore: {profile: '${p}'}\nassert: {measure: propagation}")
	fast, cached := mustCase(t, f, f.Variants[0], 1), mustCase(t, f, f.Variants[1], 1)
	if a, b := fast.Asserts[0].Metric, cached.Asserts[0].Metric; a != b {
		t.Errorf("the labels are %q and %q", a, b)
	}
}

// In each of these runs, the reads cannot tell how long b hides the writes of a.
func TestPropagationWithTooFewReadsIsALowerBound(t *testing.T) {
	const (
		writers = "{weights: {a: 1}, arrival: 1/s, mix: {put: 100%}, keys: "
		readers = "{weights: {b: 1}, arrival: 20/s, mix: {get: 100%}, keys: "
		store   = "store: {profile: adversarial}\n"
	)
	for name, text := range map[string]string{
		"rare reads":  far + store + "workload: [" + writers + "1000}, " + readers + "1000}]\n",
		"a short run": far + store + "time: 20s\nworkload: [" + writers + "3}, " + readers + "3}]\n",
		"local readers": strings.Replace(pair, "at: [0, 0]", "at: [0, 0], nodes: 2", 1) + store +
			"workload: {weights: {a: 1}, arrival: 5/s, keys: 3}\n",
	} {
		t.Run(name, func(t *testing.T) {
			r := wantVerdicts(t, text, map[string][]string{
				"{expect: propagation, quantile: p50, le: 25s}": {"not checked", "more than", "too late to tell"},
			})
			if !strings.Contains(strings.Join(r.Notes, ""), "may be far too low") {
				t.Errorf("the notes are %q", r.Notes)
			}
		})
	}
}

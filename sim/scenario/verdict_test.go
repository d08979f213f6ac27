package scenario_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/sim/scenario"
)

// An assertion that examined nothing neither holds nor fails, and its run does not pass.
func TestUncheckedAssertions(t *testing.T) {
	const readers = "workload: {mix: {get: 100%}}\n"
	for _, tt := range []struct{ setup, assertion, reason string }{
		{"", "always: causal, after: 1h", "selects no operation"},
		{"", "never: linearizable, after: 1h", "selects no operation"},
		{"", "always: no_resurrection", "no read began more than 1m after a delete of its key"},
		{"", "always: session_tokens", "no operation had a bookmark"},
		{"", "always: causal_snapshot", "no session listed keys"},
		{"", "expect: latency, kind: list, le: 1s", "no such operation"},
		{"workload: {weights: {a: 1}}\n", "always: monotonic_reads, by: region", "b the assertion selects no operation"},
		{"faults: [{for: 1s, do: clock.drift, on: a-1}]\n", "always: honest_staleness", "clock faults"},
		{readers, "always: no_lost_acked_write", "no write was acknowledged"},
		{readers, "always: convergence", "no key was written"},
		{"workload: {from: 1h}\n", "always: contract", "no operation of a client succeeded"},
	} {
		r := run(t, small+"time: {run: 2s}\n"+tt.setup+"assert: [{"+tt.assertion+"}]\n")
		v := r.Verdicts[0]
		explained := strings.Contains(v.Message, tt.reason) && strings.Contains(r.Summary(), "  not checked {")
		if v.Holds || !v.Unchecked || !explained || r.Code() != scenario.Coverage || r.Failed() != nil {
			t.Errorf("%s: code %d, want %d and not checked because of %q:\n%s",
				tt.assertion, r.Code(), scenario.Coverage, tt.reason, r.Summary())
		}
	}
}

func TestFailureOutweighsUncheckedPart(t *testing.T) {
	for _, region := range []string{"a", "b"} {
		r := run(t, small+"time: {run: 2s}\nworkload: {weights: {"+region+": 1}}\nassert: [{expect: availability, le: 1%, by: region}]\n")
		if r.Code() != scenario.Expectation {
			t.Errorf("clients only in %s: code %d, want %d:\n%s", region, r.Code(), scenario.Expectation, r.Summary())
		}
	}
}

func TestSkippedFaultDoesNotPass(t *testing.T) {
	// A copy of a disk needs a cluster of five nodes.
	c := firstCase(t, small+"time: {run: 2s}\nfaults: [{for: 1s, do: proc.clone, on: a-1}]\nassert: [{always: contract}]\n")
	if !c.Check(c.Config).SkippedFault {
		t.Error("Check does not report the skipped fault")
	}
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Code() != scenario.Coverage || !strings.Contains(r.Unchecked(), "fault skipped") {
		t.Errorf("code %d because of %q, want %d and the skipped fault", r.Code(), r.Unchecked(), scenario.Coverage)
	}
}

// asLive is a Target that passes a simulated run off as one of real nodes.
type asLive struct{}

func (asLive) Run(cfg sim.Config, hooks sim.Hooks, _ func(time.Duration) error) (*scenario.Observation, error) {
	return &scenario.Observation{Result: engine.New(cfg, invariant.All(), hooks).Run(), Live: true}, nil
}

func TestRealNodesNeedAnAssertionThatTheyCanCheck(t *testing.T) {
	for asserts, want := range map[string]scenario.Code{
		"{always: contract}, {measure: latency}":          scenario.Coverage,
		"{always: contract}, {always: no_thin_air_reads}": scenario.Passed,
	} {
		r, err := firstCase(t, small+"time: {run: 2s}\nassert: ["+asserts+"]\n").RunOn(asLive{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.Code() != want || r.Verdicts[0].Holds {
			t.Errorf("%s: code %d, want %d and contract not checked:\n%s", asserts, r.Code(), want, r.Summary())
		}
	}
}

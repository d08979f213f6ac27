package validity

import (
	"fmt"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

// countSteps runs a scenario, and counts the steps of its trace that match, after the warmup and
// for each node and second.
func countSteps(t *testing.T, text string, matches func(sim.Step) bool) float64 {
	t.Helper()
	c := firstCase(t, text)
	count := 0
	c.Trace = func(s sim.Step) {
		if c.Config.Warmup <= s.At && s.At < c.Config.For && matches(s) {
			count++
		}
	}
	r := runCase(t, c)
	wantCode(t, r, scenario.Passed)
	if untraced := run(t, text); untraced.Result.Digest != r.Result.Digest {
		t.Errorf("the digest is %v with a trace, and %v without", r.Result.Digest, untraced.Result.Digest)
	}
	return float64(count) / float64(r.Result.Config.Nodes) / (c.Config.For - c.Config.Warmup).Seconds()
}

func isKind(kind sim.Kind) func(sim.Step) bool {
	return func(s sim.Step) bool { return s.Kind == kind }
}

const idle = threeRegions + "time: {formed: true, run: 30s}\nworkload: {sessions: 0}\n"

func TestIdleNodeTakesAboutOneStepInEachRound(t *testing.T) {
	if steps := countSteps(t, idle, isKind(sim.Synced)); steps > 5.2 {
		t.Errorf("an idle node takes %.1f steps a second, want about 5", steps)
	}
}

func TestTraceShowsArrivalsThatCauseNoStep(t *testing.T) {
	sent, arrived := countSteps(t, idle, isKind(sim.Sent)), countSteps(t, idle, isKind(sim.Arrived))
	if sent < 30 || arrived < 0.99*sent || arrived > 1.01*sent {
		t.Errorf("a node sends %.1f messages a second and %.1f arrive, want the same number of at least 30", sent, arrived)
	}
}

// These nodes can prove a bound of 1.25 s.
func TestStatusesSlowDownOnlyIfTheBoundHasRoom(t *testing.T) {
	for bound, want := range map[string]struct{ far, canWait float64 }{"2s": {far: 10}, "3s": {far: 5, canWait: 15}} {
		text := idle + "store: {bound: " + bound + "}\nassert: [{expect: alarm_time, le: 0%}]"
		isRegular := func(s sim.Step) bool {
			status, ok := s.Payload.(*gossip.Status)
			return ok && s.Kind == sim.Sent && !status.IsAnswer()
		}
		const regionSize = 3
		far := countSteps(t, text, func(s sim.Step) bool { return isRegular(s) && s.Machine/regionSize != s.Other/regionSize })
		canWait := countSteps(t, text, func(s sim.Step) bool { return isRegular(s) && s.Payload.(*gossip.Status).CanWait })
		if far != want.far || canWait != want.canWait {
			t.Errorf("with a bound of %s, %.2f statuses a second go to other regions and %.2f can wait, want %+v", bound, far, canWait, want)
		}
	}
}

// A grantor that counted from the step in which it handles a request, instead of from its arrival,
// would honor the lease of the crashed node up to a round longer.
func TestWaitingRequestsDoNotDelayAFailover(t *testing.T) {
	const runs = 24
	var mean float64
	for i := range runs { // the crashes fall evenly between two rounds
		r := mustHold(t, threeRegions+fmt.Sprintf(`seeds: {from: %d}
time: {formed: true, run: 5s}
workload: {from: %v, sessions: 20, arrival: 100/s, weights: {a: 1}, mix: {put: 100%%}}
faults: [{at: %[2]v, for: 2s, do: proc.crash, on: a-2}]
assert: [{expect: latency, quantile: 100%%, on: a-1, ge: 700ms, le: 1110ms}]`, i+1, time.Duration(2000+25*(i%8))*time.Millisecond))
		mean += measured(r, 0).Value / runs
	}
	if mean > 0.98 {
		t.Errorf("writes wait for a crashed node for %.3f s on average, want about 0.93 s", mean)
	}
}

func TestRegionsOfOneNodeConfirmOnlyWhatIsAwaited(t *testing.T) {
	confirmations := func(regions int, level string) float64 {
		text := fmt.Sprintf(`scenario: v1
name: cities
time: {formed: true, run: 5s}
topology: {generate: {regions: %d}}
workload: {arrival: 10/s, mix: {put: 100%%}, write: %s}`, regions, level)
		return countSteps(t, text, func(s sim.Step) bool {
			status, ok := s.Payload.(*gossip.Status)
			return ok && s.Kind == sim.Sent && status.IsAnswer() && !status.CanWait && len(status.Vector) > 0
		})
	}
	if few, many, all := confirmations(17, "region"), confirmations(18, "region"), confirmations(18, "all"); few < 7 || many > 0 || all < 7 {
		t.Errorf("of 10 writes a second, a node confirms %.1f among 17 regions, %.1f among 18, and %.1f of level all; want most, none and most",
			few, many, all)
	}
}

package scenario_test

import (
	"testing"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// A few busy clients take as many samples as many idle ones.
func TestRequestsQueue(t *testing.T) {
	for _, sessions := range []string{"20", "1000"} {
		r := wantVerdicts(t, pair+`time: {formed: true, run: 40s}
faults: [{at: 10s, for: 20s, do: net.cut, link: "a <-> b"}]
workload: {arrival: {rate: 100/s}, mix: {put: 100%}, write: all, sessions: `+sessions+"}", map[string][]string{
			"{expect: availability, ge: 90%}":                          {"FAILS"},
			"{expect: availability, ge: 48%, le: 57%}":                 {"holds"},
			"{expect: latency, quantile: 90%, le: 1h}":                 {"FAILS", "more than 2s", "failed"},
			"{expect: latency, quantile: 90%, ge: 1s}":                 {"holds"},
			"{expect: latency, quantile: 25%, le: 100ms}":              {"holds", "failed"},
			"{expect: latency, quantile: 100%, after: 35s, le: 100ms}": {"holds"},
		})
		if n := r.History.Len(); n < 3800 || n > 4200 {
			t.Errorf("%s sessions made %d requests, want about 4000", sessions, n)
		}
	}
}

func TestQueueIsBounded(t *testing.T) {
	r := run(t, far+`time: {formed: true, run: 10s}
workload: {sessions: 1, arrival: {rate: 100/s}, counter: true, write: all}`)
	expired := 0
	for _, op := range r.History.Ops() {
		if op.Queued > 2*sim.Timeout {
			t.Fatalf("a request waited for %v", op.Queued)
		}
		if op.Refusal == sim.ErrQueueTimeout {
			expired++
		}
	}
	if expired < 850 { // the client manages 5 of the 100 increments of each second
		t.Errorf("%d requests timed out in the queue, want about 940", expired)
	}
}

// Each side overwrites the keys of the other within milliseconds, which must not pass for an
// arrival.
func TestHotKeysDoNotHideAPartition(t *testing.T) {
	wantVerdicts(t, small+`time: {run: 10s}
faults: [{at: 1s, for: 8s, do: net.cut, link: "a <-> b"}]
workload: {keys: {count: 2}, mix: {put: 100%}}`, map[string][]string{
		"{expect: propagation, le: 3s}":                       {"FAILS"},
		"{expect: propagation, ge: 7.5s, le: 10s}":            {"holds"},
		"{expect: propagation, from: a, on: a, le: 10ms}":     {"holds"},
		"{expect: propagation, by: region_pair, le: 10s}":     {"holds"},
		"{expect: conflicts, after: 1s, within: 7s, ge: 95%}": {"holds"},
	})
}

func TestWritesThatNeverArriveAreTheWorst(t *testing.T) {
	wantVerdicts(t, small+`time: {run: 20s}
faults:
  - {at: 8s, for: 3s, do: net.cut, link: "a <-> b"}
  - {at: 10s, for: 2s, do: proc.wipe, on: b}
workload: {until: 10s, weights: {b: 1}, keys: {count: 1000000}, mix: {put: 100%}, write: local}`, map[string][]string{
		"{expect: propagation, quantile: 90%, le: 1h}": {"FAILS", "more than", "never arrived"},
		"{expect: propagation, quantile: 50%, le: 1s}": {"holds", "never arrived"},
		"{expect: late_writes, le: 0}":                 {"FAILS"},
		"{expect: lateness, le: 1h}":                   {"FAILS"},
	})
}

func TestWritesNeedNotReachFutureMembers(t *testing.T) {
	wantVerdicts(t, small+"time: {run: 20s}\nfaults: [{at: 15s, do: member.join, on: a-2}]", map[string][]string{
		"{expect: propagation, quantile: 100%, within: 14s, le: 1s}": {"holds"},
	})
}

func TestFailedReadsAreNotFresh(t *testing.T) {
	wantVerdicts(t, far+`time: {formed: true, run: 10s}
faults: [{at: 0s, for: 10s, do: proc.crash, on: b}]`, map[string][]string{
		"{expect: stale_reads, le: 1%}":        {"not checked", "0.00 %", "failed"},
		"{expect: staleness, le: 1s}":          {"not checked", "failed"},
		"{expect: stale_reads, on: a, le: 0%}": {"holds"},
		"{expect: ready, le: 1h}":              {"FAILS", "1 never responded"},
	})
}

func TestVisibilityHasOneMeaning(t *testing.T) {
	wantVerdicts(t, far+`time: {formed: true, run: 30s}
workload: {sessions: 50, arrival: {rate: 500/s}, keys: {count: 50}, mix: {get: 95%, put: 5%}}`, map[string][]string{
		"{expect: t_visibility, at: 20ms, ge: 95%}":          {"FAILS"},
		"{expect: t_visibility, at: 20ms, ge: 40%, le: 60%}": {"holds"},
		"{expect: t_visibility, at: 1m, ge: 95%}":            {"not checked", "it needs 20 reads"},
	})
}

func TestMeasuringNothingIsNoSuccess(t *testing.T) {
	if r := run(t, small+"time: {run: 1s}\nassert: [{measure: propagation, after: 1m}]"); r.Code() != scenario.Coverage {
		t.Errorf("the exit code is %d, want %d:\n%s", r.Code(), scenario.Coverage, r.Summary())
	}
}

// The node that replaces b-1 increments the same counter, but never had the destroyed writes.
func TestDestroyedWritesStayLost(t *testing.T) {
	const wipe = small + `time: {run: 20s}
faults: [{at: 8s, for: 3s, do: net.cut, link: "a <-> b"}, {at: 10s, for: 2s, do: proc.wipe, on: b}]
workload: {weights: {b: 1}, keys: {count: 1}, counter: true, write: local, until: `
	for _, until := range []string{"10s}", "20s}"} {
		wantVerdicts(t, wipe+until, map[string][]string{
			"{expect: lost_increments, after: 8s, within: 2s, ge: 100%}": {"holds"},
			"{expect: propagation, quantile: 100%, le: 1h}":              {"FAILS", "never arrived"},
		})
	}
}

func TestLeavingExcusesNoEarlierDelay(t *testing.T) {
	wantVerdicts(t, small+`time: {run: 20s}
faults: [{at: 1s, for: 12s, do: net.cut, link: "a <-> b"}, {at: 11s, for: 8s, do: member.leave, on: b}]
workload: {arrival: {rate: 200/s}}`, map[string][]string{
		"{expect: propagation, quantile: 100%, from: a, on: b, ge: 9s, le: 10.1s}": {"holds"},
	})
}

// The writes stop during a partition, so that only stale reads follow a write by a long time.
func TestVisibilityCanFall(t *testing.T) {
	wantVerdicts(t, far+`time: {formed: true, run: 60s}
faults: [{at: 38s, for: 22s, do: net.cut, link: "a <-> b"}]
workload:
  - {until: 40s, weights: {a: 1}, arrival: {rate: 4/s}, keys: {count: 1}, mix: {put: 100%}}
  - {weights: {b: 1}, keys: {count: 1}, mix: {get: 100%}}`, map[string][]string{
		"{expect: t_visibility, at: 250ms, ge: 85%}": {"holds"},
		"{expect: t_visibility, at: 10s, le: 0%}":    {"holds"},
	})
}

func TestListIsOneRead(t *testing.T) {
	wantVerdicts(t, far+`time: {formed: true, run: 10s}
faults: [{at: 0s, for: 10s, do: net.cut, link: "a <-> b"}]
workload:
  - {until: 2s, weights: {a: 1}, arrival: {rate: 100/s}, keys: {count: 8}, mix: {put: 100%}, write: local}
  - {from: 3s, arrival: {rate: 100/s}, keys: {count: 8}, mix: {list: 100%}}`, map[string][]string{
		"{expect: stale_reads, ge: 45%, le: 55%}": {"holds"},
	})
}

func TestMetricsOfAnIdleCluster(t *testing.T) {
	wantVerdicts(t, far+`time: {formed: true, run: 10s}
faults: [{at: 4s, for: 6s, do: proc.crash, on: all}]
workload: {until: 1s}`, map[string][]string{
		"{expect: furthest_behind, after: 5s, le: 1s}": {"not checked"},
		"{expect: converged, le: 0s}":                  {"holds"},
	})
}

// Both steps wait for a paused node until the run is over, and the second also for the first.
func TestScriptStepsQueue(t *testing.T) {
	wantVerdicts(t, far+`time: {formed: true, run: 1s}
faults: [{at: 0s, for: 1s, do: proc.pause, on: a}]
script:
  steps:
    - {at: 500ms, who: Ann, node: a-1, do: put, key: k, value: one}
    - {at: 600ms, who: Ann, node: a-1, do: put, key: k, value: two}`, map[string][]string{
		"{expect: latency, quantile: 1%, ge: 400ms, le: 1s}": {"holds", "(2 samples)"},
	})
}

package scenario_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
)

// A backlogCase has a link of 1 MB/s from region a to region b. In the first second, a client in a
// overwrites each key many times, so the backlog after an outage has exactly one value for each
// key.
type backlogCase struct {
	keys, bytes int
	receivers   int    // the nodes of b; default 1
	settle      string // default 30s
	fault       string
}

func (c backlogCase) text(asserts ...string) string {
	return fmt.Sprintf(`scenario: v1
name: backlog
time: {formed: true, warmup: 2s, run: 8s, settle: %s}
store: {gc_min_age: 1s, gc_step: 1s}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [51, 0], nodes: %d}]}
network: {matrix_rtt_ms: {a-b: [20, 20, 20]}, bandwidth: {inter_region: 8Mbit}}
workload:
  {until: 1s, sessions: 1, weights: {a: 1}, arrival: {rate: %d/s}, keys: {count: %d}, values: {bytes: %d}, mix: {put: 100%%}, write: local}
faults: [%s]
assert: [%s]
`, cmp.Or(c.settle, "30s"), cmp.Or(c.receivers, 1), 10*c.keys, c.keys, c.bytes, c.fault, strings.Join(asserts, ", "))
}

const cutUntilTheEnd = `{at: 0s, for: 8s, do: net.cut, link: "a <-> b"}`

// Each backlog has 200 kB, which take 200 ms. The 8 s before it can begin to drain must not count.
func TestDrainTime(t *testing.T) {
	for name, c := range map[string]backlogCase{
		"a partition heals": {keys: 10, bytes: 20_000, fault: cutUntilTheEnd},
		"three receivers":   {keys: 10, bytes: 20_000, fault: cutUntilTheEnd, receivers: 3},
		"large values":      {keys: 2, bytes: 100_000, fault: cutUntilTheEnd},
		"a node joins":      {keys: 10, bytes: 20_000, fault: `{at: 7s, do: member.join, on: b-1}`},
	} {
		t.Run(name, func(t *testing.T) {
			mustHold(t, c.text(
				"{always: contract}",
				"{expect: ideal_drain_time, ge: 200ms, le: 202ms}",
				"{expect: drain_time, ge: 210ms, le: 4s}",
			))
		})
	}
}

// A region needs the entries again if it loses its only disk, but not if another of its nodes has
// them.
func TestBacklogAfterLostDisk(t *testing.T) {
	c := backlogCase{keys: 10, bytes: 2000, fault: "{at: 6s, for: 1s, do: proc.wipe, on: b-1}"}
	alone := mustHold(t, c.text("{expect: ideal_drain_time, ge: 20ms, le: 22ms}", "{sometimes: event.snapshot_installed}",
		"{expect: propagation, quantile: 100%, le: 500ms}"))
	c.receivers = 2
	together := mustHold(t, c.text("{expect: drain_time, le: 500ms}"))
	if got := alone.Metric("drain_time", 0).Of - together.Metric("drain_time", 0).Of; got != 10 {
		t.Errorf("%d more writes crossed for the snapshot, want 10", got)
	}
}

// A value of 10 kB takes 100 ms to send at 800 kbit, and 100 ms to travel. A broadcast sends it
// once for each node.
func TestRatiosOfSingleWrites(t *testing.T) {
	for strategy, copies := range map[string]float64{"relay": 1, "broadcast": 2} {
		mustHold(t, fmt.Sprintf(`scenario: v1
name: ratios
time: {formed: true, warmup: 2s, run: 2s}
store: {strategy: %s}
topology: {regions: [{id: a, at: [50, 8]}, {id: b, at: [51, 0], nodes: %v}]}
network: {matrix_rtt_ms: {a-b: [200, 200, 200]}, bandwidth: {inter_region: 800Kbit}}
workload: {sessions: 1, weights: {a: 1}, arrival: {model: closed, think: 1s}, values: {bytes: 10kB}, mix: {put: 100%%}}
assert: [%s, %s, %s]
`, strategy, copies,
			near("wan_bytes_ratio", copies, 0.02), near("drain_ratio", copies+1, 0.05), near("drain_ratio, grace: 100ms", copies, 0.1)))
	}
}

func TestBacklogThatNeverDrains(t *testing.T) {
	c := backlogCase{keys: 10, bytes: 20_000, fault: cutUntilTheEnd, settle: "100ms"}
	r := run(t, c.text("{expect: drain_ratio, le: 100}", "{expect: wan_bytes_ratio, le: 100}", "{expect: propagation, le: 1h}"))
	for _, v := range r.Verdicts {
		if !v.Fails() || !strings.Contains(v.Message, "had not arrived") {
			t.Errorf("%s: %s; want a failure that says why", v.Assertion.Text, v.Message)
		}
	}
	for _, metric := range []string{"drain_time", "drain_ratio", "wan_bytes_ratio"} {
		if m := r.Metric(metric, 0); !m.Censored {
			t.Errorf("%s is %v, want a lower bound", metric, m.Value)
		}
	}
	if got, want := r.Metric("propagation", 1000).Of, r.Result.Stats.Writes; got != want {
		t.Errorf("propagation has %d samples, want all %d writes", got, want)
	}
}

func TestPropagationSelectsWrites(t *testing.T) {
	mustHold(t, `scenario: v1
name: visible
time: {formed: true, warmup: 2s, run: 8s}
topology: {regions: [{id: a, at: [50, 8]}, {id: b, at: [51, 0]}]}
network: {matrix_rtt_ms: {a-b: [200, 200, 200]}}
workload:
  - {name: early, until: 1s, mix: {put: 100%}, keys: {count: 10000}, write: local}
  - {name: late, from: 7s, mix: {put: 100%}, keys: {count: 10000}, write: local}
faults: [{at: 0s, for: 3s, do: net.cut, link: "a <-> b"}]
assert:
  - {expect: propagation, workload: early, quantile: [1%, 100%], ge: 2s}
  - {expect: propagation, within: 2s, quantile: [1%, 100%], ge: 2s}
  - {expect: propagation, workload: late, quantile: [1%, 100%], ge: 95ms, le: 150ms}
  - {expect: propagation, after: 2s, quantile: [1%, 100%], ge: 95ms, le: 150ms}
`)
}

// A value of 50 kB takes 4 s at 100 kbit, which extends a bound of 2 s to 6 s, but no further.
func TestBoundAllowsForBandwidth(t *testing.T) {
	for rtt, want := range map[int]string{100: "", 6000: "PropagationBound"} {
		r := run(t, fmt.Sprintf(`scenario: v1
name: bound
time: {formed: true, warmup: 20s, run: 10s}
store: {bound: 2s}
topology: {regions: [{id: a, at: [50, 8]}, {id: b, at: [51, 0]}]}
network: {matrix_rtt_ms: {a-b: [%d, %[1]d, %[1]d]}, bandwidth: {inter_region: 100Kbit}}
workload: {until: 1500ms, sessions: 1, weights: {a: 1}, arrival: {model: closed, think: 1s}, values: {bytes: 50kB}, mix: {put: 100%%}}
assert: [{always: contract}]
`, rtt))
		if writes := r.Result.Stats.Writes; writes != 1 {
			t.Errorf("round trip of %d ms: %d writes, want 1", rtt, writes)
		}
		if r.Violated() != want {
			t.Errorf("round trip of %d ms: the violation is %v, want %q", rtt, r.Result.Violation, want)
		}
	}
}

const thinLink = `scenario: v1
name: thin-link
topology: {regions: [fra, nyc]}
network: {matrix_rtt_ms: {fra-nyc: 122}, bandwidth: {inter_region: 1Mbit, queue: 1MiB}}
`

func TestSinglePutsDoNotWaitForABulkLoad(t *testing.T) {
	wantVerdicts(t, thinLink+`time: {formed: true, warmup: 3s, run: 10s, settle: 60s}
workload:
  - {name: bulk, until: 2s, sessions: 20, weights: {fra: 1}, arrival: {rate: 200/s}, keys: {count: 1000000},
     values: {bytes: 5000}, mix: {put: 100%}, write: local}
  - {name: single, from: 3s, sessions: 3, weights: {fra: 1}, arrival: {rate: 3/s}, keys: {count: 1000000},
     values: {bytes: 3000}, mix: {put: 100%}, write: local}`, map[string][]string{
		"{expect: propagation, workload: bulk, quantile: 100%, ge: 10s}":  {"holds"},
		"{expect: propagation, workload: single, quantile: 100%, le: 1s}": {"holds"},
		"{expect: wan_bytes_ratio, le: 1.05}":                             {"holds"},
	})
}

// Other large values arrive slightly faster than the link carries them, and wait for up to 100 s.
func TestRewrittenLargeValueKeepsItsPlace(t *testing.T) {
	testenv.LongOnly(t, "simulates five minutes of large values")
	wantVerdicts(t, thinLink+`time: {formed: true, warmup: 3s, run: 300s, settle: 200s}
workload:
  - {name: busy, sessions: 2, weights: {fra: 1}, arrival: {rate: 1/s}, keys: {count: 1},
     values: {bytes: 200kB}, mix: {put: 100%}, write: local}
  - {name: other, sessions: 4, weights: {fra: 1}, arrival: {rate: 0.75/s}, keys: {count: 100000},
     values: {bytes: 200kB}, mix: {put: 100%}, write: local}`, map[string][]string{
		"{expect: propagation, workload: other, quantile: 100%, ge: 40s}": {"holds"},
		"{expect: propagation, workload: busy, quantile: 100%, le: 150s}": {"holds"},
	})
}

// The receiver applies 1 MiB a second, and gets twice as much.
func TestBoundAllowsForASaturatedDisk(t *testing.T) {
	testenv.LongOnly(t, "replicates 180 MB")
	mustHold(t, `scenario: v1
name: saturated-disk
time: {warmup: 3s, run: 93s, settle: 100s, formed: true}
topology: {regions: [us-east, eu-west]}
store: {bound: 10s}
workload: {sessions: 40, weights: {us-east: 1}, arrival: {rate: 40/s}, values: {bytes: 50kB}, keys: {count: 1000000}, mix: {put: 100%}}
faults: [{at: 3s, for: 90s, do: disk.slow, on: eu-west, by: 1s}]
assert: [{always: contract}, {expect: propagation, quantile: 100%, ge: 40s}]`)
}

// A paused node holds messages back, as a real connection does in a partition. The late echoes must
// not open the window as if the path had become longer.
func TestSmallWritesOvertakeAfterAPause(t *testing.T) {
	for _, seconds := range []int{1, 3, 4} {
		t.Run(fmt.Sprintf("%ds", seconds), func(t *testing.T) {
			mustHold(t, fmt.Sprintf(`scenario: v1
name: backlog-after-a-pause
time: {formed: true, warmup: 3s, run: 25s, settle: 100s}
topology: {regions: [{id: fra, nodes: 1}, {id: nyc, nodes: 1}]}
network: {matrix_rtt_ms: {fra-nyc: 100}, bandwidth: {inter_region: 512Kbit, queue: 1MiB}}
workload:
  - {name: bulk, from: 5s, until: 7s, weights: {fra: 1}, arrival: {rate: 125/s}, keys: {count: 100000}, values: {bytes: 4kB},
     mix: {put: 100%%}, write: local}
  - {name: small, from: %ds, sessions: 4, weights: {fra: 1}, arrival: {rate: 4/s}, keys: {count: 100000}, mix: {put: 100%%}}
faults: [{at: 5s, for: %ds, do: proc.pause, on: nyc}]
assert:
  - {always: contract}
  - {expect: propagation, workload: small, quantile: 99%%, le: 1.5s}`, 5+seconds, seconds))
		})
	}
}

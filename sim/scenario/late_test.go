package scenario_test

import (
	"strings"
	"testing"

	"hearsay/sim/consistency"
)

// In each case b-1 acknowledges three writes in the fifth second, and a-1 one write long before.
func TestLateWritesAreCountedDespiteExcuses(t *testing.T) {
	const text = far + `time: {run: 45s}
script:
  steps:
    - {at: 0s, who: ann, do: put, key: price, value: "1", node: a-1}
    - {at: 4s, who: bob, do: put, key: order, value: "1", node: b-1}
    - {at: 4.1s, who: bob, do: put, key: order, value: "2", node: b-1}
    - {at: 4.2s, who: bob, do: put, key: invoice, value: "1", node: b-1}
    - {at: 40s, who: cy, do: get, key: order, node: a-1}
`
	for _, tt := range []struct {
		name, fault string
		want        consistency.LateWrites
	}{
		{"a partition ends within the bound", "for: 6s, do: net.isolate", consistency.LateWrites{Acknowledged: 4}},
		{"a partition outlasts the bound", "for: 20s, do: net.isolate", consistency.LateWrites{Acknowledged: 4, Late: 3}},
		{"a wrong clock delays no write", "for: 4s, do: clock.step, by: 1h", consistency.LateWrites{Acknowledged: 4}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := mustHold(t, text+"store: {bound: 10s}\nfaults: [{at: 2s, on: b, "+tt.fault+"}]\n"+
				"assert: [{always: contract}, {always: no_lost_acked_write}, {expect: stale_reads, le: 0%}]")
			if r.LateWrites != tt.want {
				t.Errorf("got %#v, want %#v", r.LateWrites, tt.want)
			}
			if noted := strings.Contains(r.Summary(), "3 of 4 acknowledged writes"); noted != (tt.want.Late > 0) {
				t.Errorf("want a note only if writes were late:\n%s", r.Summary())
			}
		})
	}
}

func TestLateWritesAreNotedOnlyIfTheySurprise(t *testing.T) {
	const (
		head    = pair + "time: 10s\nstore: {bound: 4s}\n"
		cut     = "faults: {for: 9s, do: net.isolate, on: b}\n"
		measure = "assert: {measure: propagation}"
	)
	for text, want := range map[string]bool{
		cut + measure:                      false,
		cut + "assert: {always: contract}": true,
		"network: {bandwidth: 100Kbit}\nworkload: {values: 5kB, keys: 100000}\n" + measure:                   false,
		"network: {loss: 50%}\nfaults: {do: client.delay, on: a, for: 1s}\n" + measure:                       true, // a fault that is skipped
		"network: {loss: 50%}\n" + measure:                                                                   true,
		"faults: [{for: 9s, do: net.isolate, on: b}, {at: 6s, do: member.forget, on: b, by: a}]\n" + measure: true,
	} {
		r := run(t, strings.Replace(head, "at: [0, 0]", "at: [0, 0], nodes: 2", 1)+text)
		if got := r.LateWritesSurprise(); got != want || r.LateWrites.Late == 0 {
			t.Errorf("%s: %v; noted: %v, want %v", text, r.LateWrites, got, want)
		}
	}
}

func TestSlightDriftLeavesStalenessChecked(t *testing.T) {
	mustHold(t, far+"time: {run: 5s}\nfaults: [{for: 5s, do: clock.drift, ppm: 1, on: b}]\nassert: [{always: honest_staleness}]")
}

// The nodes of a share their writes with each other, and write the same key again after they have
// joined anew.
func TestDiscardedWritesNeverArriveAlthoughTheirKeyIsRewritten(t *testing.T) {
	count := func(keys string) consistency.LateWrites {
		return run(t, strings.Replace(small, "nodes: 1", "nodes: 3", 1)+`time: {run: 30s}
workload: {arrival: {rate: 10/s}, keys: {count: `+keys+`}, mix: {put: 100%}}
faults:
  - {at: 2s, for: 15s, do: net.isolate, on: a}
  - {at: 10s, do: member.forget, on: a, by: b-1}
`).LateWrites
	}
	if one, many := count("1"), count("100000"); one != many || many.InBackups == 0 {
		t.Errorf("got %#v with one key, and %#v with many; want the same, with writes in backup files", one, many)
	}
}

func TestWritesNeedNotReachForgottenDeadNode(t *testing.T) {
	r := run(t, small+`store: {bound: 10s}
faults:
  - {at: 1s, for: 29s, do: proc.crash, on: a-2}
  - {at: 8s, do: member.forget, on: a-2, by: a-1}
`)
	if r.LateWrites.Late > 0 || r.LateWrites.Acknowledged == 0 {
		t.Errorf("%v, want none", r.LateWrites)
	}
}

// These runs are slow for a reason that the guarantee names, so the check must wait for them.
func TestSlowRunsKeepTheContract(t *testing.T) {
	for name, rest := range map[string]string{
		"a large value starts slowly on a delayed link": `faults: [{for: 40s, do: net.delay, by: 1s}]
workload: {weights: {a: 1}, arrival: {rate: 0.3/s}, mix: {put: 100%}, values: {bytes: 2MB}}`,
		"new writes overtake the backlog of a partition": `faults: [{for: 40s, do: net.isolate, on: b}]
network: {bandwidth: {inter_region: 1Mbit}}
workload: {weights: {a: 1}, arrival: {rate: 20/s}, keys: {count: 10000}, mix: {put: 100%}, values: {bytes: 5kB}}`,
	} {
		t.Run(name, func(t *testing.T) {
			r := mustHold(t, small+"time: {run: 100s, settle: 100s}\nstore: {bound: 4s}\nassert: [{always: contract}]\n"+rest)
			if r.LateWrites.Late == 0 {
				t.Error("no write was late, so the run needed no excuse")
			}
		})
	}
}

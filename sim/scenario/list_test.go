package scenario_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// listAfter returns a scenario in which Ann writes some keys in region b and others in region a,
// which is partitioned, and then lists the keys from "c" on in b.
func listAfter(inB, inA []string) string {
	text := small + `time: {run: 10s}
faults: [{at: 0s, for: 10s, do: net.cut, link: "a <-> b"}]
script:
  model: eventual
  steps:
    - {at: 10ms, who: Ben, node: b-1, do: get, key: other}
`
	for i, key := range slices.Concat(inB, inA) {
		node := "a-1"
		if i < len(inB) {
			node = "b-1"
		}
		text += fmt.Sprintf("    - {after: 1ms, who: Ann, node: %s, do: put, key: %s, value: v}\n", node, key)
	}
	return text + "    - {after: 1ms, who: Ann, node: b-1, do: list, key: c}\n"
}

// A simulated list returns a page of at most eight keys.
func TestOmittedKeysAreReads(t *testing.T) {
	for _, tt := range []struct {
		name, inB, inA string
		missed         uint64
	}{
		{name: "around a returned key", inB: "e", inA: "d f", missed: 2},
		{name: "before the start", inB: "e", inA: "b", missed: 0},
		{name: "empty list", inA: "c d", missed: 2},
		{name: "after a short page", inB: "e f g h i j k", inA: "z", missed: 1},
		{name: "after a full page", inB: "e f g h i j k l", inA: "z", missed: 0},
		{name: "within a full page", inB: "e f g h i j k m", inA: "l z", missed: 1},
	} {
		r := run(t, listAfter(strings.Fields(tt.inB), strings.Fields(tt.inA)))
		if got := r.Report.Finding(consistency.ReadYourWrites).Violations; got != tt.missed {
			t.Errorf("%s: the list misses %d of Ann's writes, want %d", tt.name, got, tt.missed)
		}
		requests := slices.DeleteFunc(r.History.Ops(), func(op consistency.Op) bool { return op.Kind != consistency.List || op.Continues })
		if len(requests) != 1 {
			t.Errorf("%s: the list counts as %d requests, want 1", tt.name, len(requests))
		}
	}
}

func TestOmittedKeysAreBounded(t *testing.T) {
	for _, n := range []int{sim.MaxOmitted, sim.MaxOmitted + 1} {
		var keys []string
		for i := range n {
			keys = append(keys, fmt.Sprint("k", i))
		}
		r := run(t, listAfter(nil, keys))
		omitted := slices.DeleteFunc(r.History.Ops(), func(op consistency.Op) bool { return !op.Omitted })
		if len(omitted) != sim.MaxOmitted {
			t.Errorf("%d of %d omitted keys are recorded, want %d", len(omitted), n, sim.MaxOmitted)
		}
		if noted := strings.Contains(strings.Join(r.Notes, " "), "omitted keys"); noted != (n > sim.MaxOmitted) {
			t.Errorf("%d omitted keys give the notes %q, want a note only above %d", n, r.Notes, sim.MaxOmitted)
		}
	}
}

// The reply overtakes the question. Ken's first list has only the reply, and his second waits for
// the question.
func TestListIsNotACausalSnapshot(t *testing.T) {
	r := run(t, small+`    - {id: c, at: [42, -88]}
time: {run: 3s}
faults: [{at: 0s, for: 1s, do: net.delay, link: "a -> c", by: 400ms}]
script:
  model: causal
  steps:
    - {at: 10ms, who: Ann, node: a-1, do: put, key: question, value: Tea}
    - {after: 100ms, who: Ben, node: b-1, do: get, key: question}
    - {after: 1ms, who: Ben, node: b-1, do: put, key: reply, value: Gladly}
    - {after: 40ms, who: Ken, node: c-1, do: list, key: q}
    - {after: 1ms, who: Ken, node: c-1, do: list, key: q}
`)
	if f := r.Report.Finding(consistency.CausalSnapshot); f.Violations != 1 || f.Checked != 2 {
		t.Errorf("%d of %d lists violate causal_snapshot, want 1 of 2: %q", f.Violations, f.Checked, r.Transcript())
	}
	if f := r.Report.Finding(consistency.Causal); !f.Holds() {
		t.Errorf("causal is violated: %s", f.Message)
	}
}

// Lists omit keys that are collected, hidden by a profile or still on their way. None of that
// violates a guarantee.
func TestOmittedKeysRaiseNoFalseAlarm(t *testing.T) {
	f := parse(t, small+`time: {run: 25s}
noise: true
vary: {profile: [fast, workers-kv, adversarial], bookmark: [none, causal]}
store: {profile: "${profile}", gc_min_age: 2s, gc_step: 1s, bound: 10s}
workload:
  sessions: 8
  arrival: {model: closed, think: exp(200ms)}
  keys: {count: 40}
  values: {ttl: 3s}
  mix: {get: 20%, list: 50%, put: 20%, delete: 10%}
  roam: {every: exp(2s), to: other_region}
  session: {bookmark: "${bookmark}", sticky: false}
faults:
  - {at: 6s, for: 3s, do: net.cut, link: "a <-> b"}
  - {at: 15s, do: proc.crash, on: a-1, restart_after: 2s}
`)
	for seed, variant := range f.Variants {
		r := runCase(t, mustCase(t, f, variant, uint64(seed)))
		if r.Result.Violation != nil {
			t.Fatalf("%v: %v", variant, r.Result.Violation)
		}
		if !slices.ContainsFunc(r.History.Ops(), func(op consistency.Op) bool { return op.Omitted }) {
			t.Fatalf("%v: no list omits a key", variant)
		}
		if r.Result.Stats.Count("entries_collected") == 0 {
			t.Fatalf("%v: no key is collected", variant)
		}
		guarantees := []consistency.Property{
			consistency.NoThinAirReads, consistency.MonotonicBookmarks, consistency.RegionReadYourWrites, consistency.HonestStaleness,
			consistency.Convergence, consistency.NoLostAckedWrite, consistency.NoResurrection,
		}
		if r.Result.Config.Workloads[0].Bookmark {
			guarantees = append(guarantees, consistency.Causal)
			guarantees = append(guarantees, consistency.Causal.Implies()...)
		}
		for _, p := range guarantees {
			if found := r.Report.Finding(p); !found.Holds() {
				t.Errorf("%v, seed %d: %s is violated: %s", variant, seed, p, found.Message)
			}
		}
	}
}

package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// All power fails at once, and the cluster comes back, though its founder may return last and
// with an empty disk.
func TestBlackout(t *testing.T) {
	const nodes = 4
	for id := range uint64(4) {
		cfg := sim.Config{Seed: id, Nodes: nodes, For: 12 * time.Second, Faults: []sim.Fault{
			{ID: 1, Spec: fault.ProcCrash{}, At: 5 * time.Second, For: time.Second, On: []int{1, 2, 3}},
			{ID: 2, Spec: []fault.Spec{fault.ProcCrash{}, fault.ProcWipe{}}[id%2], At: 5 * time.Second, For: 4 * time.Second, On: []int{0}},
		}}
		w := newWorld(cfg)
		dark := false
		for w.Step() {
			dark = dark || !slices.ContainsFunc(w.fleet.machines, func(m *machine) bool { return m.node != nil })
		}
		if w.verdict.violation != nil || !dark {
			t.Errorf("after %v: %v; all were off at once: %v", cfg.Faults, w.verdict.violation, dark)
		}
	}
}

// Power fails once, when the machine has sent what the fault waits for, and comes back.
func TestVoteCrash(t *testing.T) {
	crashes := 0
	for id := range uint64(8) {
		w := newWorld(sim.Config{Seed: id, Nodes: 3, For: 8 * time.Second, Faults: []sim.Fault{{ID: id, Spec: fault.ProcCrashOnVote{}, For: 8 * time.Second, On: []int{1}}}})
		times := 0
		off := false
		for w.Step() {
			now := w.fleet.machines[1].node == nil
			if now && !off {
				times++
			}
			off = now
		}
		if w.verdict.violation != nil || times > 1 {
			t.Errorf("fault %d: power failed %d times, want once at most; %v", id, times, w.verdict.violation)
		}
		crashes += times
	}
	if crashes == 0 {
		t.Error("power never failed")
	}
}

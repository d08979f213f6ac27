package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// All machines lose power at once. The cluster comes back, even if its founder returns last and
// with an empty disk.
func TestFounderReturnsLastAfterBlackout(t *testing.T) {
	founderFaults := []fault.Spec{fault.ProcCrash{}, fault.ProcWipe{}}
	for seed := range uint64(4) {
		cfg := sim.Config{Seed: seed, Nodes: 4, For: 12 * time.Second, Faults: []sim.Fault{
			{ID: 1, Spec: fault.ProcCrash{}, At: 5 * time.Second, For: time.Second, On: []int{1, 2, 3}},
			{ID: 2, Spec: founderFaults[seed%2], At: 5 * time.Second, For: 4 * time.Second, On: []int{0}},
		}}
		w := newWorld(cfg)
		allOff := false
		for w.Step() {
			allOff = allOff || !slices.ContainsFunc(w.fleet.machines, func(m *machine) bool { return m.node != nil })
		}
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if !allOff {
			t.Errorf("seed %d: the machines were never all off at once", seed)
		}
	}
}

// proc.crash_on_vote cuts the power at most once, after the node has sent a vote or a grant.
func TestVoteCrash(t *testing.T) {
	crashes := 0
	for seed := range uint64(8) {
		w := newWorld(sim.Config{Seed: seed, Nodes: 3, For: 8 * time.Second, Faults: []sim.Fault{
			{ID: seed, Spec: fault.ProcCrashOnVote{}, For: 8 * time.Second, On: []int{1}},
		}})
		times := 0
		wasOff := false
		for w.Step() {
			off := w.fleet.machines[1].node == nil
			if off && !wasOff {
				times++
			}
			wasOff = off
		}
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if times > 1 {
			t.Errorf("seed %d: the power failed %d times, want once at most", seed, times)
		}
		crashes += times
	}
	if crashes == 0 {
		t.Error("power never failed")
	}
}

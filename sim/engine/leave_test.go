package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// A machine that leaves is removed, with nothing lost, and another node is a member in its
// place in the end, on a new disk or on the old one.
func TestLeave(t *testing.T) {
	for seed := range uint64(16) {
		w := newWorld(sim.Config{Seed: seed, Nodes: 4, For: 14 * time.Second, Faults: []sim.Fault{
			{ID: seed, Spec: fault.MemberLeave{}, At: 3 * time.Second, For: time.Duration(seed) * time.Second / 2, On: []int{int(seed % 4)}},
		}})
		for w.Step() {
		}
		m := w.fleet.machines[seed%4]
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
			continue
		}
		now, member := w.fleet.latest.epoch.Member(m.peer.ID)
		if !member || now.Since.Wall < sim.RunStart+int64(3*time.Second) || len(w.fleet.latest.epoch.Members) != 4 {
			t.Errorf("seed %d: members are %v, want %s admitted", seed, w.fleet.latest.epoch.Members, m.peer.ID)
		}
		if m.lineage.disksLost != 1 {
			t.Errorf("seed %d: %s has lost %d disks, want 1", seed, m.peer.ID, m.lineage.disksLost)
		}
	}
}

// A machine is removed while it is cut off and writes, and asked to leave before that or when
// it is back. What only its disk has goes into a backup.
func TestForgottenNodeLeaves(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many seeds")
	}
	const nodes = 5
	cut := append(apart(nodes, 3*time.Second, 6*time.Second, 1),
		sim.Fault{ID: 103, Spec: fault.MemberForget{}, At: 5 * time.Second, On: []int{1}, By: []int{0}})
	for _, tt := range []struct {
		name   string
		faults []sim.Fault
	}{
		{"asked before it is forgotten", []sim.Fault{
			{ID: 104, Spec: fault.MemberLeave{}, At: 4 * time.Second, For: time.Second, On: []int{1}},
		}},
		{"asked when it is back", []sim.Fault{
			{ID: 104, Spec: fault.MemberLeave{}, At: 11 * time.Second, For: time.Second, On: []int{1}},
			{ID: 105, Spec: fault.ClockStep{By: -1500 * time.Millisecond}, At: 9 * time.Second, For: 5 * time.Second, On: []int{2}},
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var unshared uint64
			for seed := range uint64(8) {
				r := run(sim.Config{Seed: seed, Nodes: nodes, Keys: 400, For: 14 * time.Second, Pace: 60 * time.Millisecond, Faults: append(slices.Clone(cut), tt.faults...)})
				if r.Violation != nil {
					t.Fatalf("seed %d: %v", seed, r.Violation)
				}
				unshared += r.Stats.UnsharedWrites
			}
			if unshared == 0 {
				t.Error("no removed disk had a write of its own")
			}
		})
	}
}

// The last two members leave together. Each request to leave started a ballot at the other member,
// which overtook the ballot of the sender.
func TestLastTwoMembersLeave(t *testing.T) {
	w := newWorld(sim.Config{Seed: 1225001022, Nodes: 5, For: 20 * time.Second})
	for w.Step() {
	}
	if v := w.Result().Violation; v != nil {
		t.Error(v)
	}
}

// One of two members has accepted the removal of the other, and then asks to leave. The other member cannot
// complete that ballot, but each request made it start a new one, which overtook the ballot of the sender.
func TestMemberYieldsToItsOwnRemoval(t *testing.T) {
	if v := run(sim.Config{Seed: 2026122770389, Nodes: 6, For: 20 * time.Second}).Violation; v != nil {
		t.Error(v)
	}
}

// The drain is interrupted before, while and after the node asks for its removal.
func TestInterruptedDrain(t *testing.T) {
	stayed := 0
	const seeds = 12
	for seed := range uint64(seeds) {
		w := newWorld(sim.Config{Seed: seed, Nodes: 4, For: 8 * time.Second, Faults: []sim.Fault{
			{ID: seed, Spec: fault.MemberInterruptDrain{}, At: 4 * time.Second, For: time.Duration(seed*seed) * 20 * time.Millisecond, On: []int{1}},
		}})
		for w.Step() {
		}
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if w.fleet.machines[1].lineage.disksLost == 0 {
			stayed++
		}
	}
	if stayed == 0 || stayed == seeds {
		t.Errorf("the node stayed in %d of %d runs, want both outcomes", stayed, seeds)
	}
}

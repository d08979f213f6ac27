package engine

import (
	"flag"
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
)

// Operators run init on all machines at once, while messages are lost and machines crash.
func TestConcurrentInitsCreateOneCluster(t *testing.T) {
	for seed := range uint64(20) {
		crashAt := time.Duration(seed) * 40 * time.Millisecond
		r := run(sim.Config{Seed: seed, Nodes: 4, For: 4 * time.Second, Faults: []sim.Fault{
			{ID: 1, Spec: fault.ClusterInit{}, On: []int{0, 1, 2, 3}},
			{ID: 2, Spec: fault.NetDrop{Probability: 0.3}, For: 4 * time.Second},
			{ID: 3, Spec: fault.ProcCrash{}, At: crashAt, For: 300 * time.Millisecond, On: []int{int(seed % 4)}},
		}})
		if r.Violation != nil || r.Stats.ClustersCreated != 1 {
			t.Errorf("seed %d: %d clusters, want 1: %v", seed, r.Stats.ClustersCreated, r.Violation)
		}
	}
}

// A machine loses its disk and restarts while it is partitioned, and an operator runs init on it.
// It creates no cluster, and its clients get no responses until it has joined.
func TestEmptyNodeWaitsDuringPartition(t *testing.T) {
	const wipedAt, healedAt = 5 * time.Second, 20 * time.Second
	refused := 0
	wipe := sim.Fault{ID: 1, Spec: fault.ProcWipe{Init: true}, At: wipedAt, For: time.Second, On: []int{0}}
	r := runWith(sim.Config{
		Seed: 1, Nodes: 3, For: 22 * time.Second,
		Faults: append(apart(3, wipedAt, healedAt-wipedAt, 0), wipe),
	}, sim.Hooks{
		Record: func(op consistency.Op) {
			if int(op.Node) != 0 || op.Invoked < wipedAt+time.Second || op.Returned > healedAt {
				return
			}
			refused++
			if op.Outcome == consistency.OK {
				t.Errorf("the empty node served %+v", op)
			}
		},
	})
	if r.Violation != nil || r.Stats.Faults["proc.wipe"] != 1 || r.Stats.ClustersCreated != 1 || refused == 0 {
		t.Errorf("%d disks lost, %d clusters, %d requests refused; want 1, 1 and some: %v",
			r.Stats.Faults["proc.wipe"], r.Stats.ClustersCreated, refused, r.Violation)
	}
}

// The founder loses its disk after all other members have joined late, and an operator runs init on it at
// once. Its --join must by then name those members, or nothing could tell it that the cluster exists.
func TestInitFindsMemberThatJoinedLater(t *testing.T) {
	r := run(sim.Config{Seed: 1, Nodes: 3, For: 8 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberJoin{}, For: time.Second, On: []int{1, 2}},
		{ID: 2, Spec: fault.ProcWipe{Init: true}, At: 6 * time.Second, For: time.Millisecond, On: []int{0}},
	}})
	if r.Violation != nil || r.Stats.Faults["proc.wipe"] != 1 || r.Stats.ClustersCreated != 1 {
		t.Errorf("%d disks lost and %d clusters, want 1 and 1: %v", r.Stats.Faults["proc.wipe"], r.Stats.ClustersCreated, r.Violation)
	}
}

var recoverySeeds = flag.Uint("recovery-seeds", 24, "number of seeds for TestRecovery")

// Half of the members or more lose their disks under load. Messages are lost before and after, so the
// survivors differ and have writes above gaps, and a survivor crashes during the recovery. The
// checker verifies that every write of a survivor is kept and that nothing deleted returns.
func TestRecovery(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many seeds")
	}
	gaps := 0
	for seed := range uint64(*recoverySeeds) {
		nodes := 3 + int(seed%4)
		var lost []int
		for i := range (nodes + 1) / 2 {
			lost = append(lost, (int(seed/4)+i)%nodes)
		}
		slices.Sort(lost)
		const lostAt = 10 * time.Second
		crashAt := lostAt + sim.Between(sim.Rand(seed, "crash"), 0, 8*time.Second)
		faults := []sim.Fault{
			{ID: 1, Spec: fault.NetDrop{Probability: 0.6}, At: lostAt - time.Second, For: time.Second},
			{ID: 2, Spec: fault.ClusterLoseMajority{}, At: lostAt, For: time.Second, On: lost},
			{ID: 3, Spec: fault.NetDrop{Probability: fault.FromPermille(int(seed%3) * 150)}, At: lostAt, For: 10 * time.Second},
			{ID: 4, Spec: fault.ProcCrashOnVote{}, At: crashAt, For: 2 * time.Second, On: othersOf(nodes, lost...)[:1]},
		}
		if seed%3 == 0 {
			faults = slices.Delete(faults, 2, 3) // no loss during the recovery
		}
		w := newWorld(sim.Config{
			Seed: seed, Nodes: nodes, Start: sim.StartAsMembers, For: 20 * time.Second, Pace: 100 * time.Millisecond,
			Faults: faults,
		})
		if r := w.Run(); r.Violation != nil || r.Stats.ClustersCreated != 2 {
			t.Errorf("seed %d: %d clusters, want the first and the recovered one: %v", seed, r.Stats.ClustersCreated, r.Violation)
		}
		for _, removed := range w.fleet.latest.epoch.Removed {
			for _, kept := range removed.Ranges {
				if kept.From > 0 {
					gaps++
				}
			}
		}
	}
	if gaps == 0 {
		t.Error("no survivor had a write above a gap, which equal version vectors would not have preserved")
	}
}

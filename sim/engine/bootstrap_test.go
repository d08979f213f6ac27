package engine

import (
	"flag"
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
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
		if r.Violation != nil {
			t.Errorf("seed %d: %v", seed, r.Violation)
		}
		if got := r.Stats.ClustersCreated; got != 1 {
			t.Errorf("seed %d: %d clusters were created, want 1", seed, got)
		}
	}
}

// checkWipeCreatedNoCluster checks that one disk was wiped in a run, and that no second cluster
// resulted.
func checkWipeCreatedNoCluster(t *testing.T, r *sim.Result) {
	t.Helper()
	if r.Violation != nil {
		t.Error(r.Violation)
	}
	if got := r.Stats.Faults["proc.wipe"]; got != 1 {
		t.Errorf("%d disks were wiped, want 1", got)
	}
	if got := r.Stats.ClustersCreated; got != 1 {
		t.Errorf("%d clusters were created, want 1", got)
	}
}

// A machine loses its disk and restarts while it is partitioned, and an operator runs init on it.
// It creates no cluster, and its clients get no responses until it has joined.
func TestEmptyNodeWaitsDuringPartition(t *testing.T) {
	const wipedAt, healedAt = 5 * time.Second, 20 * time.Second
	wipe := sim.Fault{ID: 1, Spec: fault.ProcWipe{Init: true}, At: wipedAt, For: time.Second, On: []int{0}}
	cfg := sim.Config{Seed: 1, Nodes: 3, For: 22 * time.Second, Faults: append(apart(3, wipedAt, healedAt-wipedAt, 0), wipe)}
	var whileEmpty []consistency.Op
	record := func(op consistency.Op) {
		if op.Node == 0 && op.Invoked >= wipedAt+wipe.For && op.Returned <= healedAt {
			whileEmpty = append(whileEmpty, op)
		}
	}
	checkWipeCreatedNoCluster(t, newWorldWith(cfg, sim.Hooks{Record: record}).Run())

	if len(whileEmpty) == 0 {
		t.Error("no client asked the empty node")
	}
	for _, op := range whileEmpty {
		if op.Outcome == consistency.OK {
			t.Errorf("the empty node served %+v", op)
		}
	}
}

// The founder loses its disk after all other members have joined late, and an operator runs init on
// it at once. Its --join must by then name those members, or nothing could tell it that the cluster
// exists.
func TestInitFindsMemberThatJoinedLater(t *testing.T) {
	r := run(sim.Config{Seed: 1, Nodes: 3, For: 8 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberJoin{}, For: time.Second, On: []int{1, 2}},
		{ID: 2, Spec: fault.ProcWipe{Init: true}, At: 6 * time.Second, For: time.Millisecond, On: []int{0}},
	}})
	checkWipeCreatedNoCluster(t, r)
}

var recoverySeeds = flag.Uint("recovery-seeds", 24, "number of seeds for TestRecovery")

// Half of the members or more lose their disks under load. Messages are lost before and after, so
// the survivors differ and have writes above gaps, and a survivor crashes during the recovery. The
// checker verifies that every write of a survivor is kept and that nothing deleted returns.
func TestRecovery(t *testing.T) {
	testenv.LongOnly(t, "simulates many seeds")
	gaps := 0
	for seed := range uint64(*recoverySeeds) {
		w := newWorld(majorityLoss(seed))
		r := w.Run()
		if r.Violation != nil {
			t.Errorf("seed %d: %v", seed, r.Violation)
		}
		if got := r.Stats.ClustersCreated; got != 2 {
			t.Errorf("seed %d: %d clusters were created, want the first and the recovered one", seed, got)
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

// majorityLoss returns a run of TestRecovery. Successive seeds cycle through clusters of 3 to 6
// nodes, through the machines that are lost, and through a loss of 0, 15 and 30% of the messages
// during the recovery.
func majorityLoss(seed uint64) sim.Config {
	const lostAt = 10 * time.Second
	nodes := 3 + int(seed%4)
	var lost []int
	for i := range (nodes + 1) / 2 {
		lost = append(lost, (int(seed/4)+i)%nodes)
	}
	slices.Sort(lost)

	faults := []sim.Fault{
		{ID: 1, Spec: fault.NetDrop{Probability: 0.6}, At: lostAt - time.Second, For: time.Second},
		{ID: 2, Spec: fault.ClusterLoseMajority{}, At: lostAt, For: time.Second, On: lost},
	}
	if permille := int(seed%3) * 150; permille > 0 {
		drop := fault.NetDrop{Probability: fault.FromPermille(permille)}
		faults = append(faults, sim.Fault{ID: 3, Spec: drop, At: lostAt, For: 10 * time.Second})
	}
	survivor := othersOf(nodes, lost...)[0]
	crashAt := lostAt + sim.Between(sim.Rand(seed, "crash"), 0, 8*time.Second)
	faults = append(faults, sim.Fault{ID: 4, Spec: fault.ProcCrashOnVote{}, At: crashAt, For: 2 * time.Second, On: []int{survivor}})
	return sim.Config{
		Seed: seed, Nodes: nodes, Start: sim.StartAsMembers, For: 20 * time.Second, Pace: 100 * time.Millisecond,
		Faults: faults,
	}
}

// Initial members are one cluster from their first step on, and a later machine joins it.
func TestStartAsMembers(t *testing.T) {
	const late = 11 // the machine that joins, and the number of those before it
	w := newWorld(sim.Config{
		Seed: 1, Nodes: late + 1, Regions: 3, For: 3 * time.Second, Start: sim.StartAsMembers,
		Faults: []sim.Fault{{ID: 1, Spec: fault.MemberJoin{}, For: time.Second, On: []int{late}}},
	})
	advance(w, 500*time.Millisecond)
	for _, m := range w.fleet.machines[:late] {
		epoch := m.node.Epoch()
		if epoch.Number != 1 {
			t.Errorf("after %v %s has epoch %d, want 1", w.Now(), m.peer.ID, epoch.Number)
		}
		if len(epoch.Members) != late {
			t.Errorf("after %v %s knows %d members, want %d", w.Now(), m.peer.ID, len(epoch.Members), late)
		}
		if err := m.node.Ready(m.clocks.read(w.now)); err != nil {
			t.Errorf("after %v %s accepts no writes: %v", w.Now(), m.peer.ID, err)
		}
	}
	if r := w.Run(); r.Violation != nil {
		t.Fatal(r.Violation)
	}
	if got := len(w.fleet.machines[0].node.Epoch().Members); got != late+1 {
		t.Errorf("%d members in the end, want %d", got, late+1)
	}
}

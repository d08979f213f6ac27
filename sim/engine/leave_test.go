package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
)

// A node that leaves is removed without losing a write. In the end another node is a member in its
// place, which starts on a new disk or archives the old one.
func TestLeave(t *testing.T) {
	const nodes, leaveAt = 4, 3 * time.Second
	for seed := range uint64(16) {
		span := time.Duration(seed) * time.Second / 2
		w := newWorld(sim.Config{Seed: seed, Nodes: nodes, For: 14 * time.Second, Faults: []sim.Fault{
			{ID: seed, Spec: fault.MemberLeave{}, At: leaveAt, For: span, On: []int{int(seed % nodes)}},
		}})
		m := w.fleet.machines[seed%nodes]
		if v := w.Run().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
			continue
		}
		epoch := &w.fleet.latest.epoch
		if member, ok := epoch.Member(m.peer.ID); !ok {
			t.Errorf("seed %d: the members are %v, want %s among them", seed, epoch.Members, m.peer.ID)
		} else if member.Since.Wall < sim.TimeAt(leaveAt) {
			t.Errorf("seed %d: %s has been a member since %v, before the drain", seed, m.peer.ID, member.Since)
		}
		if len(epoch.Members) != nodes {
			t.Errorf("seed %d: the members are %v, want %d", seed, epoch.Members, nodes)
		}
		if m.lineage.disksLost != 1 {
			t.Errorf("seed %d: %s has lost %d disks, want 1", seed, m.peer.ID, m.lineage.disksLost)
		}
	}
}

// drainTime runs cfg, in which machine 0 is drained at the given time, and returns how long it
// takes until that machine is no longer a member.
func drainTime(t *testing.T, cfg sim.Config, at time.Duration) time.Duration {
	t.Helper()
	cfg.Faults = append(cfg.Faults, sim.Fault{ID: 100, Spec: fault.MemberLeave{}, At: at, For: cfg.For - at, On: []int{0}})
	w := newWorld(cfg)
	id := w.fleet.machines[0].peer.ID
	advance(w, at)
	if !w.fleet.latest.isMember(id) {
		t.Fatalf("seed %d: %s is not a member when its drain begins", cfg.Seed, id)
	}
	for w.fleet.latest.isMember(id) && w.Step() {
	}
	took := w.Now() - at
	if v := w.Run().Violation; v != nil {
		t.Errorf("seed %d: %v", cfg.Seed, v)
	}
	return took
}

// Two other regions grow from one node to five, and each new grantor takes an epoch. The drain must
// wait once for the grants from before such an epoch to expire, but not again for each of them. It
// waits a second time if its first ballot fails, because a member that has just joined cannot
// answer yet.
func TestDrainWhileOtherRegionsGrow(t *testing.T) {
	const joinAt, leaveAt, limit = 8 * time.Second, 10 * time.Second, 5 * time.Second
	seeds := uint64(40)
	if !testenv.Long() {
		seeds = 4
	}
	var times []time.Duration
	for seed := range seeds {
		cfg := clusterOf(seed, leaveAt+limit, 3, 5, 5)
		cfg.Faults = []sim.Fault{{ID: 1, Spec: fault.MemberJoin{}, For: joinAt, On: []int{4, 5, 6, 7, 9, 10, 11, 12}}}
		took := drainTime(t, cfg, leaveAt)
		if took > limit {
			t.Errorf("seed %d: the drain takes %v, want at most %v", seed, took, limit)
		}
		times = append(times, took)
	}
	slices.Sort(times)
	t.Logf("the median drain takes %v, and the slowest %v", times[len(times)/2], slices.Max(times))
}

// Machine 1 would normally start the ballot, but either cannot hear the request or cannot ask all
// members for their promises.
func TestDrainBesideABrokenLink(t *testing.T) {
	const leaveAt = 12 * time.Second
	for peer, limit := range map[int]time.Duration{0: time.Second, 3: 11 * time.Second} {
		cfg := clusterOf(1, 2*leaveAt, 4)
		cfg.Start = sim.StartAsMembers
		cfg.Faults = []sim.Fault{{ID: 1, Spec: fault.NetPartition{}, At: time.Second, For: cfg.For, Groups: [][]int{{1}, {peer}}}}
		if took := drainTime(t, cfg, leaveAt); took > limit {
			t.Errorf("without the link to machine %d, the drain takes %v, want at most %v", peer, took, limit)
		}
	}
}

// A partitioned node is removed while it accepts writes. It is asked to leave either before its
// removal or after the partition. The writes that only its disk has go into a backup.
func TestForgottenNodeLeaves(t *testing.T) {
	testenv.LongOnly(t, "simulates many seeds")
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
				r := run(sim.Config{
					Seed: seed, Nodes: nodes, Keys: 400, For: 14 * time.Second, Pace: 60 * time.Millisecond,
					Faults: slices.Concat(cut, tt.faults),
				})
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

// The last two members leave together. A request to leave must not make the other member start a
// ballot that overtakes the ballot of the sender.
func TestLastTwoMembersLeave(t *testing.T) {
	faults := []sim.Fault{
		{ID: 1, Spec: fault.MemberLeave{}, At: time.Second, For: 19 * time.Second, On: []int{2}},
		{ID: 2, Spec: fault.MemberLeave{}, At: 12 * time.Second, For: 8 * time.Second, On: []int{0, 1}},
	}
	runSeed(t, sim.Config{Seed: 1, Nodes: 3, Start: sim.StartAsMembers, For: 20 * time.Second, Faults: faults}, func(w *World) bool {
		return len(w.fleet.latest.epoch.Members) == 2 && drainingMembers(w) == 2
	})
}

// drainingMembers returns the number of members that an operator is draining.
func drainingMembers(w *World) (n int) {
	for _, m := range w.fleet.machines {
		if m.departure.leave != nil && w.fleet.latest.isMember(m.peer.ID) {
			n++
		}
	}
	return n
}

// One of two members has accepted the removal of the other, and then asks to leave. The other
// member cannot complete that ballot, so it must not answer each request with a new one that
// overtakes the ballot of the sender.
func TestMemberYieldsToItsOwnRemoval(t *testing.T) {
	runSeed(t, sim.Config{Seed: 2026122770389, Nodes: 6, For: 20 * time.Second}, func(w *World) bool {
		return len(w.fleet.latest.epoch.Members) == 2 && drainingMembers(w) == 1
	})
}

// The drain is interrupted before, while and after the node asks for its removal.
func TestInterruptedDrain(t *testing.T) {
	stayed := 0
	const seeds = 12
	for seed := range uint64(seeds) {
		span := time.Duration(seed*seed) * 20 * time.Millisecond
		w := newWorld(sim.Config{Seed: seed, Nodes: 4, For: 8 * time.Second, Faults: []sim.Fault{
			{ID: seed, Spec: fault.MemberInterruptDrain{}, At: 4 * time.Second, For: span, On: []int{1}},
		}})
		if v := w.Run().Violation; v != nil {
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

package engine_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
)

// A machine whose clock jumps away from the others takes no writes until it is right again. Such
// writes would win over, or lose to, what others write at the same time.
func TestSkewedClockRefusesWrites(t *testing.T) {
	const from, until = 9 * time.Second, 13 * time.Second
	for _, amount := range []time.Duration{-2 * time.Second, 2 * time.Second} {
		var before, within, others, after int
		runPassing(t, sim.Config{
			Seed: 1, Nodes: 5, Regions: 3, For: 19 * time.Second,
			Faults: []sim.Fault{{ID: 1, Spec: fault.ClockStep{By: amount}, At: from, For: until - from, On: []int{1}}},
			Trace: func(s sim.Step) {
				switch {
				case s.Kind != sim.NodeEvent || s.Detail != "write_accepted":
				case s.Machine != 1 && s.At > from && s.At < until:
					others++
				case s.Machine != 1:
				case s.At < from:
					before++
				case s.At < until:
					within++
				default:
					after++
				}
			},
		})
		if before == 0 || within != 0 || others == 0 || after == 0 {
			t.Errorf("with its clock off by %v for a while a machine took %d writes before, %d then and %d after, others %d then; want some, 0, some, some",
				amount, before, within, after, others)
		}
	}
}

// A clock that was an hour off for a while leaves nothing behind. What its machine writes later is
// stamped like any write, and no node waits for it, even if the machine restarted with such a
// clock.
func TestCorrectedClockHasNoAftereffect(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many seeds")
	}
	for _, amount := range []time.Duration{-time.Hour, time.Hour} {
		for seed := range uint64(4) {
			faults := []sim.Fault{{ID: 1, Spec: fault.ClockStep{By: amount}, At: 9 * time.Second, For: 5 * time.Second, On: []int{1}}}
			if seed%2 == 1 {
				faults = append(faults, sim.Fault{ID: 2, Spec: fault.ProcCrash{}, At: 10 * time.Second, For: time.Second, On: []int{1}})
			}
			runPassing(t, sim.Config{Seed: seed, Nodes: 5, Regions: 3, For: 19 * time.Second, Faults: faults})
		}
	}
}

// A machine that starts cut off, with a clock far ahead, cannot compare it and takes writes. No
// other member accepts these. Once its clock is right the machine stops, and comes back as another
// node.
func TestNodeWithClockFarAheadIsReplaced(t *testing.T) {
	for seed, ahead := range []time.Duration{30 * time.Second, time.Hour} {
		r := runPassing(t, sim.Config{
			Seed: uint64(seed), Nodes: 5, Regions: 3, For: 18 * time.Second,
			Faults: []sim.Fault{
				{ID: 1, Spec: fault.NetIsolate{}, At: 2 * time.Second, For: 9 * time.Second, On: []int{2}},
				{ID: 2, Spec: fault.ClockStep{By: ahead}, At: 2 * time.Second, For: 11 * time.Second, On: []int{2}},
				{ID: 3, Spec: fault.ProcCrash{}, At: 2500 * time.Millisecond, For: 500 * time.Millisecond, On: []int{2}},
			},
		})
		if r.Stats.DisksArchived == 0 || r.Stats.UnsharedWrites == 0 {
			t.Errorf("%v ahead: %d disks were set aside with %d writes of their own, want some", ahead, r.Stats.DisksArchived, r.Stats.UnsharedWrites)
		}
	}
}

// Clocks are set ahead and back again while a commit stalls. What a read took for expired stays
// expired, though no step has ended since.
func TestExpiredStaysExpiredWhileADiskStalls(t *testing.T) {
	cfg := sim.Config{Seed: 1, Nodes: 3, For: 12 * time.Second, Pace: 20 * time.Millisecond, Keys: 40}
	for at, id := 2*time.Second, uint64(1); at < 10*time.Second; at, id = at+2*time.Second, id+2 {
		cfg.Faults = append(cfg.Faults,
			sim.Fault{ID: id, Spec: fault.DiskStall{}, At: at, For: 1500 * time.Millisecond, On: []int{0, 1, 2}},
			sim.Fault{ID: id + 1, Spec: fault.ClockStep{By: 3 * time.Second}, At: at + 500*time.Millisecond, For: 300 * time.Millisecond, On: []int{0}})
	}
	if v := engine.Run(cfg, invariant.All()).Violation; v != nil {
		t.Error(v)
	}
}

// A clock that was ahead is set right: what had expired stays so.
func TestExpiredStaysExpired(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many seeds")
	}
	jump := sim.Fault{ID: 1, Spec: fault.ClockStep{By: 4 * time.Second}, At: 2 * time.Second, For: 4 * time.Second, On: []int{0}}
	// The clock is set right while the machine is down. When it restarts, only its disk remembers
	// the time.
	crash := sim.Fault{ID: 2, Spec: fault.ProcCrash{}, At: 5 * time.Second, For: 1500 * time.Millisecond, On: []int{0}}
	for seed := range uint64(20) {
		for _, faults := range [][]sim.Fault{{jump}, {jump, crash}} {
			runPassing(t, sim.Config{Seed: seed, Nodes: 3, For: 10 * time.Second, Pace: 20 * time.Millisecond, Keys: 400, Faults: faults})
		}
	}
}

// A stopped member restarts, and misses the first status of the only other one. It must ask again:
// it votes only after that status, and its removal needs its vote.
func TestStoppedMemberVotesAfterRestart(t *testing.T) {
	r := runPassing(t, sim.Config{
		Seed: 410400011, Nodes: 4, Absent: []int{2, 3}, For: 2812500 * time.Microsecond, MaxValue: 1,
		Links: sim.Streams, Collection: sim.Collect, Only: []sim.OperationID{{Client: 1, Ordinal: 17}},
		Faults: []sim.Fault{
			{ID: 1, Spec: fault.ClockStep{By: 2103 * time.Millisecond}, At: 220 * time.Millisecond, For: time.Millisecond, On: []int{0}},
			{Spec: fault.ProcCrash{}, At: 2456 * time.Millisecond, For: 194 * time.Millisecond, On: []int{1}},
		},
	})
	if r.Stats.DisksArchived != 1 {
		t.Errorf("%d members were removed, want the stopped one", r.Stats.DisksArchived)
	}
}

// A member has stopped and needs a snapshot, so it neither takes nor sends writes. The others remove
// it without them.
func TestStoppedMemberThatNeedsASnapshotIsRemoved(t *testing.T) {
	cfg := sim.Config{Seed: 510300056, Nodes: 3}
	// The later classes of faults did not exist when this seed failed, and they prevent the stop.
	cfg.Faults = planUpTo(cfg, fault.NetSnapshotLoss{})
	r := runPassing(t, cfg)
	if r.Stats.Count("clock_ahead") == 0 || r.Stats.UnsharedWrites == 0 {
		t.Errorf("%d members stopped, and backup files have %d writes, want some", r.Stats.Count("clock_ahead"), r.Stats.UnsharedWrites)
	}
}

// The only grantor of a region drains, and then stops. It cannot consent to its removal any more, so
// it has to count as stopped.
func TestStoppedGrantorLeaves(t *testing.T) {
	// Half of the members stop in this run. The drain has to wait until they have been removed, have
	// rejoined and have become grantors one at a time, which takes longer than the default Settle.
	cfg := sim.Config{Seed: 1225003483, Nodes: 6, For: 20 * time.Second, Settle: time.Minute}
	// The later classes of faults did not exist when this seed failed.
	cfg.Faults = planUpTo(cfg, fault.NetSnapshotLoss{})
	runPassing(t, cfg)
}

// The only grantor of a region drains while another member has stopped. The grantor cannot consent to
// its removal before the stopped member is gone, so a ballot for both must remove that member alone.
func TestStoppedMemberGoesBeforeLeavingGrantor(t *testing.T) {
	cfg := sim.Config{Seed: 2026122700065}
	// The later classes of faults did not exist when this seed failed.
	cfg.Faults = planUpTo(cfg, fault.ClusterInit{})
	if r := runPassing(t, cfg); r.Stats.Count("clock_ahead") == 0 {
		t.Error("no member stopped")
	}
}

// planUpTo returns the plan of cfg without the classes of random faults that were added after last.
func planUpTo(cfg sim.Config, last fault.Spec) []sim.Fault {
	classes := sim.RandomFaults()
	later := classes[slices.Index(classes, last)+1:]
	return slices.DeleteFunc(cfg.Plan(), func(f sim.Fault) bool {
		return slices.ContainsFunc(later, func(s fault.Spec) bool { return s.Kind() == f.Spec.Kind() })
	})
}

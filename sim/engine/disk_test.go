package engine_test

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// threeGrantors is a region of three grantors, one of which has the fault.
func threeGrantors(spec fault.Spec) sim.Config {
	return sim.Config{
		Seed: 1, Nodes: 3, Regions: 1, For: 40 * time.Second, Pace: 50 * time.Millisecond,
		Faults: []sim.Fault{{ID: 1, Spec: spec, At: 16 * time.Second, For: 16 * time.Second, On: []int{1}}},
	}
}

// A full machine takes nothing; its region goes on without it, and it catches up.
func TestFullDisk(t *testing.T) {
	cfg := threeGrantors(fault.DiskFull{})
	refused := 0
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if s.Kind == sim.Refused && s.Machine == 1 {
			refused++
		}
	}
	r := runPassingWith(t, cfg, hooks)
	if s := &r.Stats; refused == 0 || s.Count("disk_full") != 1 || s.Count("disk_space_recovered") != 1 || s.RegionWrites*20 < s.Acknowledged*17 {
		t.Errorf("full for 16 of 40 s, one of three refused %d writes, reported %d and %d times of it, and %d of %d writes were acknowledged region; want some, 1, 1 and 17 of 20 at least",
			refused, s.Count("disk_full"), s.Count("disk_space_recovered"), s.RegionWrites, s.Acknowledged)
	}
}

// A machine whose commits are slow loses its lease, because it is late.
func TestSlowDisk(t *testing.T) {
	r := runPassing(t, threeGrantors(fault.DiskSlow{By: 2 * time.Second}))
	if s := &r.Stats; s.RegionWrites*20 < s.Acknowledged*17 {
		t.Errorf("with one of three slow, %d of %d writes were acknowledged region, want 17 of 20 at least", s.RegionWrites, s.Acknowledged)
	}
}

// A node stops when a commit fails, whether the disk has it or not. All that it had acknowledged is
// there when it starts again.
func TestFailedSync(t *testing.T) {
	for seed := range uint64(3) {
		cfg := threeGrantors(fault.DiskFsyncFail{})
		cfg.Seed = seed
		cfg.For = 24 * time.Second
		cfg.Faults[0].For = 3 * time.Second
		if r := runPassing(t, cfg); r.Stats.FailedSyncs != 1 {
			t.Errorf("seed %d: %d nodes ended with a failed commit, want 1", seed, r.Stats.FailedSyncs)
		}
	}
}

// A failed commit may have left a write on the disk, whose row the first step after the restart
// trims: a node that is alone has closed past it by then.
func TestFailedSyncLeavesARowToTrim(t *testing.T) {
	runPassing(t, sim.Config{Seed: 3058, Nodes: 3})
}

// Machines that put syncs off lose what was acknowledged local since the last sync, and nothing
// else.
func TestDeferredSyncs(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many writes under several seeds")
	}
	var unsynced, takenBack uint64
	for seed := range uint64(6) {
		r := runPassing(t, sim.Config{
			Seed: seed, Nodes: 6, For: 12 * time.Second, Pace: 20 * time.Millisecond, SyncInterval: 100 * time.Millisecond,
			Faults: []sim.Fault{
				{ID: 1, Spec: fault.ProcCrash{}, At: 4 * time.Second, For: time.Second, On: []int{0, 1}},
				{ID: 2, Spec: fault.ProcCrash{}, At: 6 * time.Second, For: time.Second, On: []int{0, 1, 2, 3, 4, 5}},
				{ID: 3, Spec: fault.DiskFsyncFail{}, At: 9 * time.Second, For: time.Second, On: []int{2, 3}},
			},
		})
		unsynced += r.Stats.Unsynced
		takenBack += r.Stats.RolledBack
	}
	if unsynced == 0 || takenBack == 0 {
		t.Errorf("%d turns were not synced and crashes took back %d writes, want some of both", unsynced, takenBack)
	}
}

// Without a spoilt disk no difference is ever reported, whether nodes collect or not.
func TestSoundReplicasDoNotDiffer(t *testing.T) {
	for _, c := range []time.Duration{sim.RealGCAge, sim.ShortGCAge} {
		s := runPassing(t, sim.Config{Nodes: 6, Seed: 5, GCMinAge: c}).Stats
		if got := s.Count("replica_mismatch") + s.Count("digest_mismatch"); got != 0 {
			t.Errorf("age %v: %d differences were reported, want none", c, got)
		}
		if s.BucketChecks == 0 || (s.Collected > 0) != (c == sim.ShortGCAge) {
			t.Errorf("age %v: buckets were compared %d times and %d entries collected", c, s.BucketChecks, s.Collected)
		}
	}
}

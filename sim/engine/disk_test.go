package engine_test

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/generate"
)

// faultyGrantor is the machine that has the fault in threeGrantors.
const faultyGrantor = 1

// threeGrantors returns a run of one region with three grantors, one of which has the fault for 16s
// out of 40s.
func threeGrantors(spec fault.Spec) sim.Config {
	return sim.Config{
		Seed: 1, Nodes: 3, Regions: 1, For: 40 * time.Second, Pace: 50 * time.Millisecond,
		Faults: []sim.Fault{{ID: 1, Spec: spec, At: 16 * time.Second, For: 16 * time.Second, On: []int{faultyGrantor}}},
	}
}

// checkMostWritesAreRegional checks that at least 85% of the writes were acknowledged `region`.
func checkMostWritesAreRegional(t *testing.T, s *sim.Stats) {
	t.Helper()
	if s.RegionWrites*100 < s.Acknowledged*85 {
		t.Errorf("%d of %d writes were acknowledged region, want at least 85%%", s.RegionWrites, s.Acknowledged)
	}
}

// A node with a full disk refuses writes. Its region goes on without it, and it catches up later.
func TestFullDisk(t *testing.T) {
	cfg := threeGrantors(fault.DiskFull{})
	refused := 0
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if s.Kind == sim.Refused && s.Machine == faultyGrantor {
			refused++
		}
	}
	s := &runPassingWith(t, cfg, hooks).Stats
	if refused == 0 {
		t.Error("the node with the full disk refused no write")
	}
	for _, event := range []string{"disk_full", "disk_space_recovered"} {
		if got := s.Count(event); got != 1 {
			t.Errorf("got %d %s events, want 1", got, event)
		}
	}
	checkMostWritesAreRegional(t, s)
}

// A node whose commits are slow loses its lease, so its region does not wait for it.
func TestSlowDisk(t *testing.T) {
	r := runPassing(t, threeGrantors(fault.DiskSlow{By: 2 * time.Second}))
	checkMostWritesAreRegional(t, &r.Stats)
}

// A node stops when a commit fails, whether or not that commit has reached the disk. After the
// restart it has every write that it had acknowledged.
func TestFailedSync(t *testing.T) {
	for seed := range uint64(3) {
		cfg := threeGrantors(fault.DiskFsyncFail{})
		cfg.Seed = seed
		cfg.For = 24 * time.Second
		cfg.Faults[0].For = 3 * time.Second
		if r := runPassing(t, cfg); r.Stats.FailedSyncs != 1 {
			t.Errorf("seed %d: %d nodes stopped after a failed commit, want 1", seed, r.Stats.FailedSyncs)
		}
	}
}

// A failed commit may leave a write on the disk. A node that is the only member has closed a later
// timestamp by the time it restarts, so its first step trims the row of that write.
func TestFailedSyncLeavesARowToTrim(t *testing.T) {
	if r := runPassing(t, sim.Config{Seed: 3058, Nodes: 3}); r.Stats.FailedSyncs == 0 {
		t.Error("no commit fails under this seed any longer; choose another one")
	}
}

// A crash of a node that delays its syncs loses only the writes that were acknowledged `local`
// since the last sync.
func TestDeferredSyncs(t *testing.T) {
	testenv.LongOnly(t, "simulates many writes under several seeds")
	var unsynced, rolledBack uint64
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
		rolledBack += r.Stats.RolledBack
	}
	if unsynced == 0 {
		t.Error("every step was synced")
	}
	if rolledBack == 0 {
		t.Error("no crash undid a write")
	}
}

// Without a damaged disk no mismatch is reported, whether or not the nodes collect garbage.
func TestSoundReplicasDoNotDiffer(t *testing.T) {
	for _, age := range []time.Duration{generate.RealGCAge, generate.ShortGCAge} {
		s := runPassing(t, sim.Config{Nodes: 6, Seed: 5, GCMinAge: age}).Stats
		if got := s.Count("replica_mismatch") + s.Count("digest_mismatch"); got != 0 {
			t.Errorf("GCMinAge %v: %d mismatches were reported, want none", age, got)
		}
		if s.BucketChecks == 0 {
			t.Errorf("GCMinAge %v: the buckets were never compared", age)
		}
		if (s.Collected > 0) != (age == generate.ShortGCAge) {
			t.Errorf("GCMinAge %v: %d entries were collected, want some only with ShortGCAge", age, s.Collected)
		}
	}
}

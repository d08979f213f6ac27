package engine_test

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/generate"
)

// The backups are old enough for later deletions to be collected. Two restores run at a time, and
// clients in other regions race with them.
func TestRestoreUnderLoad(t *testing.T) {
	testenv.LongOnly(t, "simulates many writes under several seeds")
	var restores, lost, collected uint64
	for seed := range uint64(6) {
		r := runPassing(t, sim.Config{
			Seed: seed, Nodes: 4, For: 12 * time.Second, Pace: 30 * time.Millisecond, GCMinAge: generate.ShortGCAge,
			Faults: []sim.Fault{{ID: seed, Spec: fault.ClusterRestoreBackup{}, At: 3 * time.Second, For: 3 * time.Second, On: []int{0, 1}}},
		})
		restores += r.Stats.Restores
		lost += r.Stats.LostToRestores
		collected += r.Stats.Count("entries_collected")
	}
	if restores == 0 {
		t.Error("no restore ended")
	}
	if lost == 0 {
		t.Error("no restore overwrote a concurrent write")
	}
	if collected == 0 {
		t.Error("no entry was collected")
	}
}

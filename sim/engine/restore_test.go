package engine

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// The first peer that meets a node on a rolled-back disk detects that. The cluster removes the
// node, and its machine comes back as another one.
func TestRestoredDiskIsDetected(t *testing.T) {
	var found int
	for seed := range uint64(12) {
		w := newWorld(sim.Config{Seed: seed, Nodes: 4, For: 16 * time.Second, Faults: []sim.Fault{
			{ID: seed, Spec: fault.ProcRestore{}, At: 3 * time.Second, For: 6 * time.Second, On: []int{int(seed % 4)}},
		}})
		m := w.fleet.machines[seed%4]
		if v := w.Run().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
			continue
		}
		if w.stats.DisksRolledBack != w.stats.StaleDisksFound {
			t.Errorf("seed %d: %d disks were rolled back and %d were detected, want all",
				seed, w.stats.DisksRolledBack, w.stats.StaleDisksFound)
		}
		found += int(w.stats.StaleDisksFound)
		if w.stats.StaleDisksFound > 0 && m.peer.ID == w.cfg.Topology.NodeID(m.index) {
			t.Errorf("seed %d: %s is the same node as before", seed, m.peer.ID)
		}
	}
	if found == 0 {
		t.Error("no rolled-back disk was detected")
	}
}

// Peers assume that a new member has closed the timestamps up to its admission, so those timestamps
// do not reveal an older disk. proc.restore must skip such a member until its peers know of later
// ones.
func TestNewMemberIsNotRestored(t *testing.T) {
	runSeed(t, sim.Config{Seed: 306, Nodes: 6}, func(w *World) bool {
		allSkipped := w.stats.Faults["proc.restore"] > 0 && w.stats.DisksRolledBack == 0
		return w.faults.healed && allSkipped
	})
}

package engine

import (
	"testing"
	"time"

	"hearsay/sim"
)

// A machine loses its disk, and its new node bootstraps a second cluster. The members of the first
// one restart afterwards, and none believes the second.
func TestBootstrapBesideCluster(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(sim.Config{Seed: seed, Nodes: 4, For: 20 * time.Second, Faults: []sim.Fault{
			{ID: 1, Kind: sim.BootstrapAgain, At: 5 * time.Second, For: time.Second, A: []int{0}},
			{ID: 2, Kind: sim.Crash, At: 9 * time.Second, For: time.Second, A: []int{2}},
		}})
		for w.Step() {
		}
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if w.stats.Faults[sim.BootstrapAgain] == 0 {
			t.Errorf("seed %d: no machine founded again", seed)
		}
	}
}

// The founder of a second cluster gives way, though the first messages of all members are lost.
func TestFounderGivesWayAfterLoss(t *testing.T) {
	w := newWorld(sim.Config{Seed: 1, Nodes: 3, For: 12 * time.Second, Faults: []sim.Fault{
		{ID: 1, Kind: sim.BootstrapAgain, At: 5 * time.Second, For: time.Second, A: []int{0}},
		{ID: 2, Kind: sim.Loss, At: 5 * time.Second, For: 6 * time.Second, A: []int{0}, Permille: 1000},
	}})
	for w.Step() {
	}
	if v := w.Result().Violation; v != nil || w.stats.ClustersSwitched != 1 {
		t.Errorf("%d founders gave way, want 1: %v", w.stats.ClustersSwitched, v)
	}
}

package engine

import (
	"errors"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// RegionReadYourWrites (C1): two of a region's three nodes are cut off together. They are most of
// its grantors and still answer `region`, so they cannot be removed for being silent.
func TestForgottenHalfOfRegionStopsServing(t *testing.T) {
	cfg := sim.Config{Seed: 0, Nodes: 6, Regions: 2, For: 54 * time.Second, Pace: 200 * time.Millisecond, Sessions: 1, SyncInterval: sim.SyncAlways}
	cfg.Faults = apart(6, 30*time.Second, 22*time.Second, 2, 4)
	w := newWorld(cfg)
	next := 33 * time.Second
	refused := 0
	for w.Step() {
		if m := w.fleet.machines[0]; w.now > next && w.now < cfg.For && !m.step.open {
			next += time.Second / 2
			forget := node.ForgetRequest{IDs: []store.NodeID{w.fleet.machines[2].peer.ID, w.fleet.machines[4].peer.ID}}
			m.node.Prepare(m.clocks.read(w.now), []node.Input{forget})
			out, _ := w.steps.commit(m)
			for _, r := range out.Replies {
				if r.Ticket != forget.Ticket {
					w.clients.reply(m, r) // a client's write that ends in this step
				} else if errors.Is(r.Err, membership.ErrForget) {
					refused++
				}
			}
		}
	}
	if v := w.Result().Violation; v != nil {
		t.Error(v)
	}
	if refused == 0 {
		t.Error("they can be forgotten though they may be up")
	}
}

// The same without an operator: past the horizon they are removed, and have stopped by then.
func TestSilentHalfOfRegionStopsServing(t *testing.T) {
	var dropped, region uint64
	for seed := range uint64(8) {
		cfg := sim.Config{Seed: seed, Nodes: 6, Regions: 2, For: 44 * time.Second, Pace: 200 * time.Millisecond, Sessions: 1, SyncInterval: sim.SyncAlways}
		cfg.Timing.Horizon = 5 * time.Second
		cfg.Faults = apart(6, 20*time.Second, 22*time.Second, 2, 4)
		w := newWorld(cfg)
		for w.Step() {
			if w.now > 40*time.Second && w.now < 42*time.Second {
				if _, member := w.fleet.machines[0].node.Epoch().Member(w.fleet.machines[2].peer.ID); !member {
					dropped |= 1 << seed
				}
				if m := w.fleet.machines[0]; m.readView != nil && m.readView.LeaseValid(m.clocks.read(w.now)) {
					region |= 1 << seed
				}
			}
		}
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
	}
	if all := uint64(1<<8 - 1); dropped != all || region != all {
		t.Errorf("two of three are dropped in seeds %b, and the third answers for the region in %b, want all", dropped, region)
	}
}

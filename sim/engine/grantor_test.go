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

// splitRegion returns a run in which two of the three nodes of a region are partitioned together for 22s.
func splitRegion(seed uint64, at time.Duration) sim.Config {
	const span = 22 * time.Second
	return sim.Config{
		Seed: seed, Nodes: 6, Regions: 2, For: at + span + 2*time.Second,
		Pace: 200 * time.Millisecond, Sessions: 1, SyncInterval: sim.SyncAlways,
		Faults: apart(6, at, span, 2, 4),
	}
}

// The partitioned nodes are a majority of the region's grantors and still respond with the consistency `region`.
// Removing them for being silent would therefore violate RegionReadYourWrites.
func TestForgottenHalfOfRegionStopsServing(t *testing.T) {
	cfg := splitRegion(0, 30*time.Second)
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
		t.Error("no request to forget the partitioned nodes was refused, although they may be serving")
	}
}

// Without an operator, the partitioned nodes are removed after the horizon, and have stopped serving by then.
func TestSilentHalfOfRegionStopsServing(t *testing.T) {
	for seed := range uint64(8) {
		cfg := splitRegion(seed, 20*time.Second)
		cfg.Timing.Horizon = 5 * time.Second
		w := newWorld(cfg)
		var removed, leased bool
		for w.Step() {
			if w.now > 40*time.Second && w.now < 42*time.Second {
				if _, member := w.fleet.machines[0].node.Epoch().Member(w.fleet.machines[2].peer.ID); !member {
					removed = true
				}
				if m := w.fleet.machines[0]; m.readView != nil && m.readView.LeaseValid(m.clocks.read(w.now)) {
					leased = true
				}
			}
		}
		if v := w.Result().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if !removed || !leased {
			t.Errorf("seed %d: the partitioned nodes are removed: %v, and the third has a lease: %v; want both", seed, removed, leased)
		}
	}
}

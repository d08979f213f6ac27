package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// reachesState runs the first few seeds whose plans have a fault that matches, and fails the test
// unless one of the runs reaches the state.
func reachesState(t *testing.T, matches func(sim.Fault) bool, state func(*World) bool) {
	t.Helper()
	const maxSeeds, maxRuns = 200, 3
	runs := 0
	for seed := uint64(1); seed <= maxSeeds && runs < maxRuns; seed++ {
		cfg := sim.Config{Seed: seed}
		if !slices.ContainsFunc(cfg.Plan(), matches) {
			continue
		}
		runs++
		w := newWorld(cfg)
		reached := false
		for w.Step() {
			reached = reached || state(w)
		}
		if r := w.Result(); r.Violation != nil {
			t.Fatalf("%v\nreplay: %s", r.Violation, r.Command())
		}
		if reached {
			return
		}
	}
	t.Errorf("none of %d runs with such a fault reached the state", runs)
}

func TestSeedsRestartGrantorsOfPartitionedHolder(t *testing.T) {
	reachesState(t, func(f sim.Fault) bool { return f.IsAbrupt() }, func(w *World) bool {
		return slices.ContainsFunc(w.fleet.machines, func(holder *machine) bool {
			if holder.readView == nil || !holder.readView.LeaseValid(holder.Clock()) {
				return false
			}
			grantors := holder.node.Epoch().GrantorSet(holder.peer.Region).Grantors
			return slices.ContainsFunc(w.fleet.machines, func(m *machine) bool {
				restarted := m.hasStarted() && m.boots > 0 && w.now-m.BootedAt() < m.nodeConfig.Gossip.Lease.Lease/2
				return restarted && slices.Contains(grantors, m.peer.ID) && w.network.isBlocked(m.index, holder.index)
			})
		})
	})
}

func TestSeedsLetNewNodeWriteBeforeMembersKnowIt(t *testing.T) {
	reachesState(t, func(f sim.Fault) bool { return fault.Is[fault.NetEpochLoss](f.Spec) }, func(w *World) bool {
		return slices.ContainsFunc(w.fleet.machines, func(newcomer *machine) bool {
			// Without the fault all members would know the new node long before this.
			if newcomer.readView == nil || w.now-newcomer.BootedAt() < 3*time.Second {
				return false
			}
			isOwnWrite := func(d store.Dot) bool { return d.Origin.Node == newcomer.peer.ID && d.Seq > 0 }
			wrote := slices.ContainsFunc(newcomer.readView.Vector, isOwnWrite)
			return wrote && slices.ContainsFunc(w.fleet.machines, func(m *machine) bool {
				if m.node == nil || w.network.isBlocked(newcomer.index, m.index) {
					return false
				}
				_, member := m.node.Epoch().Member(m.peer.ID)
				_, knows := m.node.Epoch().Member(newcomer.peer.ID)
				return member && !knows
			})
		})
	})
}

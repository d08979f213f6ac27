package invariant

import (
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/sim"
	"hearsay/store"
)

// SafeCollection: an entry is garbage collected only when every member has it, so that no member
// still stores an older version of its key.

// checkStable checks that the stable timestamp in the new read view of m has not gone backwards and
// does not exceed the resolved timestamp.
func (c *checker) checkStable(m sim.Machine) {
	state := &c.state[m.Index()]
	view := m.ReadView()
	switch {
	case view.Stable.Compare(state.stable) < 0:
		c.violated(sim.UniqueWrites, m, "stable timestamp went back from %v to %v", state.stable, view.Stable)
	case view.Stable.Compare(view.Resolved) > 0:
		c.violated(sim.SafeCollection, m, "stable timestamp %v is above its resolved timestamp %v", view.Stable, view.Resolved)
	}
	if state.needsSnapshot && !view.NeedsSnapshot {
		c.checkAfterSnapshot(m)
	}
	state.stable = view.Stable
	state.needsSnapshot, state.interrupted = view.NeedsSnapshot, false
}

// checkStableEverywhere checks that all members have synced the writes at or below a new stable
// timestamp.
func (c *checker) checkStableEverywhere(m sim.Machine) {
	stable := m.ReadView().Stable
	if stable.Compare(c.timeline.stable) <= 0 {
		return
	}
	members := m.Node().Epoch().Members
	for _, w := range c.timeline.between(c.timeline.stable, stable) {
		if other := c.memberWithout(members, w.Origin, w.seq); other != nil {
			c.violated(sim.SafeCollection, m, "has stable timestamp %v, but %s does not cover write %d of %v at %v",
				stable, other.ID(), w.seq, w.Origin, w.Timestamp)
		}
	}
	c.expire(stable)
	c.timeline.stable = stable
	c.stats.StableAdvances++
}

// memberWithout returns a member that has not synced write seq of origin, or nil if there is none.
// It skips members whose disk was destroyed or replaced by an old copy, because the cluster detects
// those before it relies on them.
func (c *checker) memberWithout(members []membership.Member, origin store.Origin, seq uint64) sim.Machine {
	for _, member := range members {
		other := c.cluster.Machine(member.Node)
		if other.ID() != member.Node || other.DiskInDoubt() {
			continue
		}
		if state := &c.state[other.Index()]; !c.covers(state.syncedVector, state.stable, origin, seq) {
			return other
		}
	}
	return nil
}

// originCollected reports whether a replica is allowed to have dropped o from its version vector.
// That is the case if a later origin of the same node began at or below the stable timestamp, or if
// the node was removed and all of its writes that the cluster kept are at or below the stable
// timestamp.
func (c *checker) originCollected(o store.Origin, vector store.VersionVector, stable clock.Timestamp) bool {
	return c.epoch.IsCollectable(o, stable) || slices.ContainsFunc(vector.Of(o.Node), func(dot store.Dot) bool {
		return dot.Origin.Compare(o) > 0 && dot.Origin.Incarnation.Start.Compare(stable) <= 0
	})
}

// checkCollected checks the entries that m has garbage collected since its last read view. Each
// must be a tombstone or an expired value that the stable timestamp has passed, and no other member
// may store an older version of its key. A member that needs a snapshot is exempt, because it sends
// its entries to nobody. So is a member that joined after the stable timestamp, because it will
// need a snapshot as soon as it learns of that timestamp.
func (c *checker) checkCollected(m sim.Machine) {
	state := &c.state[m.Index()]
	stable := m.ReadView().Stable
	for _, e := range state.collected {
		if !c.isCollectable(e.Version, stable) {
			c.violated(sim.SafeCollection, m, "collects %s, although its stable timestamp is only %v", c.describe(e), stable)
		}
		c.checkExpiredInTrueTime(m, e)
		for _, other := range c.cluster.Machines() {
			member, isMember := c.epoch.Member(other.ID())
			exempt := c.state[other.Index()].needsSnapshot || other.DiskInDoubt() || stable.Compare(member.Since) <= 0
			if !isMember || exempt {
				continue
			}
			stored, err := other.Disk().Get(e.Key)
			if err == nil && stored.Version.Compare(e.Version) < 0 {
				c.violated(sim.SafeCollection, m, "collects %s, although %s still holds the older entry %s",
					c.describe(e), other.ID(), c.describe(stored))
			}
		}
	}
	c.stats.Collected += len(state.collected)
	state.collected = nil
}

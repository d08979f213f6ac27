package invariant

import (
	"slices"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// SafeCollection (I5): what is collected is at every member, and hides nothing that any of them holds.

// checkStable checks the stable timestamp of the new read view of m against the one before it.
func (c *checker) checkStable(m sim.Machine) {
	l, view := &c.state[m.Index()], m.ReadView()
	switch {
	case view.Stable.Compare(l.stable) < 0:
		c.violated(sim.UniqueWrites, m, "stable timestamp went back from %v to %v", l.stable, view.Stable)
	case view.Stable.Compare(view.Resolved) > 0:
		c.violated(sim.SafeCollection, m, "stable timestamp %v is above its resolved timestamp %v", view.Stable, view.Resolved)
	}
	if l.needsSnapshot && !view.NeedsSnapshot {
		c.checkAfterSnapshot(m)
	}
	l.stable, l.needsSnapshot = view.Stable, view.NeedsSnapshot
}

// checkStableEverywhere checks that all members cover the writes at or below a new stable timestamp.
func (c *checker) checkStableEverywhere(m sim.Machine) {
	stable := m.ReadView().Stable
	if stable.Compare(c.timeline.stable) <= 0 {
		return
	}
	members := m.Node().Progress().Members
	for _, t := range c.timeline.writes[c.timeline.after(c.timeline.stable):c.timeline.after(stable)] {
		if other := c.memberWithout(members, t.Origin, t.seq); other != nil {
			c.violated(sim.SafeCollection, m, "says that everything up to %v is everywhere, but %s does not cover write %d of %v at %v",
				stable, other.ID(), t.seq, t.Origin, t.Timestamp)
		}
	}
	c.expire(stable)
	c.timeline.stable = stable
	c.stats.StableAdvances++
}

// memberWithout returns one of members whose disk does not cover write seq of origin for good, nil
// if there is none. A disk that is lost or in doubt is found out before it is asked.
func (c *checker) memberWithout(members []gossip.MemberProgress, origin store.Origin, seq uint64) sim.Machine {
	for _, member := range members {
		other := c.cluster.Machine(member.Node)
		if other.ID() != member.Node || other.DiskInDoubt() {
			continue
		}
		if l := &c.state[other.Index()]; !c.covers(l.syncedVector, l.stable, origin, seq) {
			return other
		}
	}
	return nil
}

// originCollected reports whether a replica may have dropped o from its version vector. Either a
// later origin of the same node began at or below the stable timestamp, or the node was removed and
// all of it that counts is at or below.
func (c *checker) originCollected(o store.Origin, vector store.VersionVector, stable clock.Timestamp) bool {
	return c.cfg.Collection == sim.Collect && (c.epoch.IsCollectable(o, stable) || slices.ContainsFunc(vector.Of(o.Node), func(m store.Dot) bool {
		return m.Origin.Compare(o) > 0 && m.Origin.Incarnation.Start.Compare(stable) <= 0
	}))
}

// checkCollected checks the entries that m has collected since the last read view: they are stable, and
// no other member holds what they hide. A member that needs a snapshot may, because it sends that to
// no other. So may a member that was admitted later: it needs one as soon as it hears of that.
func (c *checker) checkCollected(m sim.Machine) {
	l, stable := &c.state[m.Index()], m.ReadView().Stable
	for _, e := range l.collected {
		if !e.CanCollect(stable) {
			c.violated(sim.SafeCollection, m, "collects %s, though its stable timestamp is %v", describe(e), stable)
		}
		for _, other := range c.cluster.Machines() {
			member, is := c.epoch.Member(other.ID())
			if !is || c.state[other.Index()].needsSnapshot || other.DiskInDoubt() || stable.Compare(member.Since) <= 0 {
				continue
			}
			hidden, err := other.Disk().Get(e.Key)
			if err == nil && hidden.Version.Compare(e.Version) < 0 {
				c.violated(sim.SafeCollection, m, "collects %s, which hides what %s still holds: %s", describe(e), other.ID(), describe(hidden))
			}
		}
	}
	c.stats.Collected += len(l.collected)
	l.collected = nil
}

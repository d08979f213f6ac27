package invariant

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/sim"
	"hearsay/store"
)

// RegionReadYourWrites (C1): a read that says `region` shows every write that its region had
// acknowledged before the read began.

// A regionAck says that a client learned that a region holds a write.
type regionAck struct {
	at time.Duration
	store.SeenWrite
	duplicate bool // by one of two machines that ran as one node
}

// regionAcked returns the greatest version of key that the region of m has acknowledged.
func (c *checker) regionAcked(m sim.Machine, key store.Key) store.Version {
	return c.keyHistory(key).regionAcked[c.cfg.Topology.Home[m.Index()]]
}

// regionAcknowledged notes that a client learned that the region of m holds v.
func (c *checker) regionAcknowledged(m sim.Machine, h *keyHistory, v store.Version) {
	c.stats.RegionWrites++
	if r := &h.regionAcked[c.cfg.Topology.Home[m.Index()]]; v.Compare(*r) > 0 {
		*r = v
	}
}

// checkRegionRead checks a read at m that began when its region had acknowledged acked.
func (c *checker) checkRegionRead(m sim.Machine, now clock.Reading, key store.Key, acked store.Version) {
	if !m.ReadView().LeaseValid(now) {
		return
	}
	c.stats.RegionReads++
	if !c.owesRegionWrite(m, key, acked) {
		return
	}
	held := shows(m, key)
	if held == nil && !c.isCollected(key, acked, m.ReadView().Stable) || held != nil && held.Version.Compare(acked) < 0 {
		c.violatedMissing(sim.RegionReadYourWrites, m, missingWrite(m, key, acked, held), "answers region with %s for %v, whose write %v the region had acknowledged before the read began", describe(held), key, acked)
	}
}

// owesRegionWrite reports whether m must show acked. An old disk does not know what the region has
// acknowledged since, until its node meets a peer. The grantors of a discarded write were removed.
func (c *checker) owesRegionWrite(m sim.Machine, key store.Key, acked store.Version) bool {
	return !acked.Timestamp.IsZero() && !m.AwaitsOperator() && !c.regionRemoved[m.ID()] && !c.isDiscarded(acked, c.keyHistory(key).seq(acked))
}

// checkKeepsLeases checks that the disk of m, which has crashed, has all its grants. A node that
// forgets one may give another: then two sets of nodes answer for one region.
func (c *checker) checkKeepsLeases(m sim.Machine) {
	for _, sent := range m.Votes().Leases {
		kept := savedLease(m, sent.Region)
		if kept.Granted.Compare(sent.HardState.Granted) < 0 || kept.Holders.Compare(sent.HardState.Holders.ID) < 0 {
			c.violated(sim.RegionReadYourWrites, m, "forgets in a crash that it named holders %v of %s and granted %v: others may be granted beside these", sent.HardState.Holders.ID, sent.Region, sent.HardState.Granted)
			return
		}
	}
}

// savedLease returns the leases of a region on the disk of m, zero if it has none.
func savedLease(m sim.Machine, region string) lease.HardState {
	for _, s := range savedState(m).Leases {
		if s.Region == region {
			return s.HardState
		}
	}
	return lease.HardState{}
}

func grantorsOf(m sim.Machine) membership.GrantorSet {
	self, _ := m.Node().Epoch().Member(m.ID())
	return m.Node().Epoch().GrantorSet(self.Region)
}

// noteGrantsAhead notes the grants of grantors that know a later holder set than m, as m writes v.
func (c *checker) noteGrantsAhead(m sim.Machine, v store.Version) {
	set := grantorsOf(m)
	for _, id := range set.Grantors {
		if grantor := c.cluster.Machine(id); grantor.Votes().Holders(set.Region).Compare(m.Votes().Holders(set.Region)) > 0 {
			if c.grantsAhead[v] == nil {
				c.grantsAhead[v] = map[store.NodeID]lease.ID{}
			}
			c.grantsAhead[v][id] = savedLease(grantor, set.Region).Granted
		}
	}
}

// checkGrantorsHold checks rule 5 of gossip/lease/DESIGN.md: a majority of grantors held an acknowledged
// write before they granted a later holder set. A read shows a breach only after several more faults.
func (c *checker) checkGrantorsHold(m sim.Machine, v store.Version, seq uint64) {
	ahead := c.grantsAhead[v]
	if ahead == nil {
		return
	}
	delete(c.grantsAhead, v)
	set := grantorsOf(m)
	holders, inTime, late := savedLease(m, set.Region).Holders.ID, 0, 0
	for _, id := range set.Grantors {
		grantor := c.cluster.Machine(id)
		switch l := &c.state[grantor.Index()]; {
		case grantor.ID() != id || grantor.DiskInDoubt():
			inTime++ // its disk does not tell
		case ahead[id].Compare(holders) > 0:
			late++
		case c.covers(l.vector, l.stable, v.Origin, seq):
			inTime++
		}
	}
	if late > 0 && inTime <= len(set.Grantors)/2 {
		c.violated(sim.RegionReadYourWrites, m, "acknowledges %v for the holders %v, though only %d of %d grantors held it before they granted later ones", v, holders, inTime, len(set.Grantors))
	}
}

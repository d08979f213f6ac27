package invariant

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// RegionReadYourWrites (C1): a read that says `region` shows every write that its region had
// acknowledged before the read began. The history says whether it did (clients.go). This file says which
// reads and writes count, and checks the leases on which the promise rests.

// A regionAck says that a client learned that a region holds a write.
type regionAck struct {
	at time.Duration
	writeID
	key       *keyHistory
	region    int
	duplicate bool // by one of two machines that ran as one node
	gone      bool // with the last disk that held it; only its key's history knows
}

// regionAcknowledged notes that a client learned that the region of m holds a write.
func (c *checker) regionAcknowledged(m sim.Machine, h *keyHistory, r node.Reply) {
	c.stats.RegionWrites++
	a := regionAck{at: c.cluster.Now(), writeID: writeID{r.Version, r.Seq}, key: h, region: c.cfg.Topology.Home[m.Index()], duplicate: m.IsDuplicate()}
	c.regionAcks = append(c.regionAcks, a)
	i, _ := slices.BinarySearchFunc(h.regionAcks, r.Version, regionAck.Compare)
	h.regionAcks = slices.Insert(h.regionAcks, i, a)
}

// isExcused reports whether the write of a, or an earlier one of its origin, was discarded.
func (c *checker) isExcused(a *regionAck) bool { return c.epoch.DiscardsAny(a.Origin, a.seq) }

// noteRegionRead records a read at m that took the clock at began, if the read view of m says `region`.
func (c *checker) noteRegionRead(m sim.Machine, began time.Duration, now clock.Reading, key store.Key) {
	if m.ReadView().LeaseValid(now) {
		c.stats.RegionReads++
		c.noteClaims(m, key, shows(m, key), began, true, 0)
	}
}

// answersForRegion reports whether the promise holds for m. An old disk does not know what the region
// has acknowledged since, until its node meets a peer.
func (c *checker) answersForRegion(m sim.Machine) bool {
	return !m.AwaitsOperator() && !c.regionRemoved[m.ID()]
}

// checkOneHolderSet checks rules 2, 3 and 6 of gossip/lease/DESIGN.md: when m gets its first lease in
// a holder set, no machine still has a lease in an earlier set. Such an overlap may last only a few
// milliseconds, so a client's read would almost never reveal it.
func (c *checker) checkOneHolderSet(m sim.Machine) {
	if !m.ReadView().LeaseValid(m.Clock()) {
		return
	}
	home := c.cfg.Topology.Home
	region, state := c.cfg.Topology.Regions[home[m.Index()]], &c.state[m.Index()]
	holders := m.Votes().Holders(region)
	if holders == state.leasedIn {
		return
	}
	state.leasedIn = holders
	// A node on an old or copied disk does not know all that it has granted or given up.
	if !c.answersForRegion(m) || slices.ContainsFunc(c.cluster.Machines(), sim.Machine.DiskInDoubt) {
		return
	}
	for _, other := range c.cluster.Machines() {
		view := other.ReadView()
		if home[other.Index()] != home[m.Index()] || view == nil || !view.LeaseValid(other.Clock()) || !c.answersForRegion(other) {
			continue
		}
		if earlier := other.Votes().Holders(region); earlier.Compare(holders) < 0 {
			c.violated(sim.RegionReadYourWrites, m, "has a lease in holder set %v while %s still has one in the earlier set %v", holders, other.ID(), earlier)
		}
	}
}

// checkKeepsLeases checks that the disk of m, which has crashed, has all its grants. A node that
// forgets one may give another: then two sets of nodes answer for one region.
func (c *checker) checkKeepsLeases(m sim.Machine) {
	for _, sent := range m.Votes().Leases {
		kept := savedLease(m, sent.Region)
		if kept.Granted.Compare(sent.HardState.Granted) < 0 || kept.Holders.Compare(sent.HardState.Holders.ID) < 0 {
			c.violated(sim.RegionReadYourWrites, m, "forgets in a crash that it named holders %v of %s and granted %v: others may be granted beside these", sent.HardState.Holders.ID, sent.Region, sent.HardState.Granted)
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
	w, set := c.writes[v], grantorsOf(m)
	for _, id := range set.Grantors {
		if grantor := c.cluster.Machine(id); grantor.Votes().Holders(set.Region).Compare(m.Votes().Holders(set.Region)) > 0 {
			if w.grantsAhead == nil {
				w.grantsAhead = map[store.NodeID]lease.ID{}
			}
			w.grantsAhead[id] = savedLease(grantor, set.Region).Granted
		}
	}
}

// checkGrantorsHold checks rule 5 of gossip/lease/DESIGN.md: a majority of grantors held an acknowledged
// write before they granted a later holder set. A read shows a breach only after several more faults.
func (c *checker) checkGrantorsHold(m sim.Machine, v store.Version, seq uint64) {
	ahead := c.writes[v].grantsAhead
	if ahead == nil {
		return
	}
	c.writes[v].grantsAhead = nil
	set := grantorsOf(m)
	holders, inTime, late := savedLease(m, set.Region).Holders.ID, 0, 0
	for _, id := range set.Grantors {
		grantor := c.cluster.Machine(id)
		switch {
		case grantor.ID() != id || grantor.DiskInDoubt():
			inTime++ // its disk does not tell
		case ahead[id].Compare(holders) > 0:
			late++
		case c.hasShown(grantor, v.Origin, seq):
			inTime++
		}
	}
	if late > 0 && inTime <= len(set.Grantors)/2 {
		c.violated(sim.RegionReadYourWrites, m, "acknowledges %v for the holders %v, though only %d of %d grantors held it before they granted later ones", v, holders, inTime, len(set.Grantors))
	}
}

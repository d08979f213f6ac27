package invariant

import (
	"slices"

	"hearsay/sim"
	"hearsay/store"
)

// The nodes do not repair a damaged replica, so Convergence instead requires that they report it,
// and that they report nothing else. The checks rely on the simulator's record of the disks that it
// has damaged and on the entries themselves, and not on digests.

// intact returns those of machines whose disks are not damaged. The caller must not modify the
// result.
func (c *checker) intact(machines []sim.Machine) []sim.Machine {
	if !slices.ContainsFunc(machines, c.isDamaged) {
		return machines
	}
	return slices.DeleteFunc(slices.Clone(machines), c.isDamaged)
}

func (c *checker) isDamaged(m sim.Machine) bool { return c.cluster.Damaged(m.ID()) }

// checkIsDamaged checks the report of m that its own disk is damaged.
func (c *checker) checkIsDamaged(m sim.Machine) {
	if !c.isDamaged(m) {
		c.violated(sim.Convergence, m, "reports that its store is damaged, although no fault has damaged it")
	}
}

// checkEitherIsDamaged checks the report of m that its entries differ from those of peer.
func (c *checker) checkEitherIsDamaged(m sim.Machine, peer store.NodeID) {
	if !c.isDamaged(m) && !c.cluster.Damaged(peer) {
		c.violated(sim.Convergence, m, "reports that its entries differ from those of %s, although no fault has damaged either", peer)
	}
}

// misreportedDamage describes a machine that reports a mismatch whose cause is gone, or a damaged
// machine whose difference from the others is not reported both by itself and by a peer. It returns
// nil if there is neither. All machines must be up, and must cover the same writes.
func (c *checker) misreportedDamage(machines []sim.Machine) *difference {
	if c.cfg.Core != nil {
		return nil // the resolved timestamps may never reach the damaged entry
	}
	reports := map[store.NodeID]bool{}  // the nodes that report a mismatch
	reported := map[store.NodeID]bool{} // the nodes that such a report names
	for _, m := range machines {
		for _, mismatch := range m.Node().Progress().Mismatches {
			peer := c.cluster.Machine(mismatch.Peer)
			if peer.ID() != mismatch.Peer || slices.EqualFunc(c.entries(m.Disk()), c.entries(peer.Disk()), sameEntry) {
				return c.differs(m, "still reports that its entries differ from those of %s", mismatch.Peer)
			}
			reports[m.ID()] = true
			reported[peer.ID()] = true
		}
	}
	for _, m := range machines {
		if !c.isDamaged(m) || (reports[m.ID()] && reported[m.ID()]) {
			continue
		}
		for _, other := range machines {
			if d := c.entryDifference(m, other); d != nil {
				d.message += ", but it or its peers report no mismatch"
				return d
			}
		}
	}
	return nil
}

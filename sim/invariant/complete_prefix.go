package invariant

import (
	"hearsay/sim"
	"hearsay/store"
)

// CompletePrefix: a node stores every write that its version vector covers, or a newer write to the
// same key.

// checkVector checks the difference between the old and the new version vector of m.
func (c *checker) checkVector(m sim.Machine, old, vector store.VersionVector) {
	// Walk both vectors in the order of their origins. An origin that one of them lacks counts as 0
	// there.
	rest := vector
	for len(old) > 0 || len(rest) > 0 {
		if len(old) > 0 && len(rest) > 0 && old[0] == rest[0] { // the common case
			old, rest = old[1:], rest[1:]
			continue
		}
		var from, to store.Dot
		switch {
		case len(old) > 0 && len(rest) > 0 && old[0].Origin == rest[0].Origin:
			from = old[0]
			to = rest[0]
			old = old[1:]
			rest = rest[1:]
		case len(rest) == 0 || (len(old) > 0 && old[0].Origin.Compare(rest[0].Origin) < 0):
			from = old[0]
			to = store.Dot{Origin: old[0].Origin}
			old = old[1:]
		default:
			from = store.Dot{Origin: rest[0].Origin}
			to = rest[0]
			rest = rest[1:]
		}

		switch {
		case from.Seq < to.Seq:
			c.checkCovered(m, to.Origin, from.Seq, to.Seq)
		case to.Seq == from.Seq:
		case to.Seq == 0 && c.originCollected(from.Origin, vector, m.ReadView().Stable):
		default:
			c.violated(sim.UniqueWrites, m, "moves its version vector for %v back from %d to %d", from.Origin, from.Seq, to.Seq)
		}
	}
}

// checkCovered checks the writes of origin with sequence numbers in (from, through], which have
// just been added to the version vector of m.
func (c *checker) checkCovered(m sim.Machine, origin store.Origin, from, through uint64) {
	// After m has installed a snapshot, its version vector includes writes that are not in its log.
	trimmed := sim.Must(m.Disk().Trimmed()).At(origin)
	for ; from < min(through, trimmed); from++ {
		if !m.Node().Epoch().IsDiscarded(origin, from+1) {
			c.checkHolds(m, origin, from+1)
		}
	}
	if from == through {
		return
	}

	rows, err := m.Disk().Rows(origin, from, int(through-from))
	if err != nil || uint64(len(rows)) != through-from {
		c.violated(sim.CompletePrefix, m, "covers %v from %d to %d, but its log has %d of these rows: %v",
			origin, from, through, len(rows), err)
		return
	}
	if origin.Node == m.ID() {
		c.writesDurable(m, origin, rows)
	}
	for _, row := range rows {
		if m.Node().Epoch().IsDiscarded(origin, row.Seq) {
			continue // this write was discarded when its origin was removed, so the row may describe another write
		}
		known := c.findWrite(origin, row.Seq)
		if known != nil && (known.key.key != row.Key || known.timestamp != row.Timestamp) {
			c.violated(sim.UniqueWrites, m, "logs write %d of %v as %v at %v, but its origin logged it as %v at %v",
				row.Seq, origin, row.Key, row.Timestamp, known.key.key, known.timestamp)
		}
		c.checkHolds(m, origin, row.Seq)
	}
}

// checkHolds checks that m stores write seq of origin, or a newer write to the same key. It is
// called when that write is added to the version vector of m.
func (c *checker) checkHolds(m sim.Machine, origin store.Origin, seq uint64) {
	known := c.findWrite(origin, seq)
	if known == nil {
		c.violated(sim.CompletePrefix, m, "covers write %d of %v, which is not durable at its origin", seq, origin)
		return
	}
	c.noteCovered(m, known.key, known.timestamp)
	key := known.key.key
	v := store.Version{Timestamp: known.timestamp, Origin: origin}
	e, ok := c.holds(m, key, v)
	if !ok {
		c.violatedMissing(sim.CompletePrefix, m, missingWrite(m, key, v, e), "covers write %d of %v to %v at %v, but holds %s",
			seq, origin, key, known.timestamp, c.describe(e))
		return
	}
	c.checkValue(m, e)
	if c.hooks.Applied != nil {
		c.hooks.Applied(m.Index(), key, v, c.cluster.Now())
	}
}

// checkShowsNewest checks that the entry that m shows for key, which may be nil, is at least as new
// as every write to that key that the version vector of m includes.
func (c *checker) checkShowsNewest(m sim.Machine, key store.Key, held *store.Entry) {
	h := c.keys[key]
	if h == nil || !h.hasAfter(versionOf(held)) {
		return
	}
	newest := c.newest(m, h)
	if versionOf(held).Compare(newest) >= 0 {
		return
	}
	if held != nil || !c.isCollected(key, newest, m.ReadView().Stable) {
		c.violatedMissing(sim.CompletePrefix, m, missingWrite(m, key, newest, held), "shows %s for %v, but covers %v",
			c.describe(held), key, newest)
	}
}

// checkValue checks that m can read the whole value of e, if it is a large value.
func (c *checker) checkValue(m sim.Machine, e *store.Entry) {
	if e == nil || e.Manifest == nil {
		return
	}
	if _, err := m.Value(e); err != nil {
		c.violated(sim.CompletePrefix, m, "shows %s, whose value is incomplete: %v", c.describe(e), err)
	}
}

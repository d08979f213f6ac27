package invariant

import (
	"slices"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// NoResurrection (C7): a deleted or expired key never comes back, once any node may have collected
// the deletion.

// An expiry is a version that may be collected at a stable timestamp: a deletion, or what expires.
type expiry struct {
	at      clock.Timestamp
	key     store.Key
	version store.Version
}

// noteExpiry notes from which stable timestamp on a write may be collected.
func (c *checker) noteExpiry(key store.Key, v store.Version, w *node.Write) {
	e := store.Entry{Key: key, Version: v, Tombstone: w.Delete, Expires: w.Expires}
	at, ever := e.GCTimestamp()
	if !ever {
		return
	}
	c.gcTimestamps[v] = at
	i, _ := slices.BinarySearchFunc(c.expiries, at, func(g expiry, at clock.Timestamp) int { return g.at.Compare(at) })
	c.expiries = slices.Insert(c.expiries, i, expiry{at, key, v})
}

// expire notes what may be collected at a new stable timestamp.
func (c *checker) expire(stable clock.Timestamp) {
	for len(c.expiries) > 0 && c.expiries[0].at.Compare(stable) <= 0 {
		g := c.expiries[0]
		c.expiries = c.expiries[1:]
		h := c.keyHistory(g.key)
		if w := h.id(g.version); w.seq > 0 && !c.isDiscarded(w) && g.version.Compare(h.expired) > 0 {
			h.expired, h.expiredAt = g.version, stable
		}
	}
}

// checkResurrection checks that e, which m has come to show, was not hidden by a deletion or an
// expiration that may be collected.
func (c *checker) checkResurrection(m sim.Machine, e *store.Entry) {
	h, view := c.keyHistory(e.Key), m.ReadView()
	if e.Version.Compare(h.expired) < 0 && view.Resolved.Compare(h.expiredAt) >= 0 && !view.NeedsSnapshot {
		c.violated(sim.NoResurrection, m, "shows %s again, which %v had hidden until that could be collected", describe(e), h.expired)
	}
}

// checkAfterSnapshot checks all that m shows, which needs a snapshot no more.
func (c *checker) checkAfterSnapshot(m sim.Machine) {
	for _, e := range c.entries(m.ReadView().Entries) {
		c.checkResurrection(m, e)
	}
}

// checkKeepsNeedsSnapshot checks that the disk of m, which has crashed, knows that others have
// collected what m has not seen. A step that was never published may have ended that.
func (c *checker) checkKeepsNeedsSnapshot(m sim.Machine) {
	if c.state[m.Index()].needsSnapshot && !savedState(m).Progress.NeedsSnapshot && !m.Interrupted() {
		c.violated(sim.NoResurrection, m, "forgets in a crash that what it shows may be deleted long since")
	}
}

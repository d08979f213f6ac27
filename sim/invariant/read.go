package invariant

import (
	"bytes"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

// This file is reads: several promises meet in what a client is shown.

// checkRead checks what a client read at m, nil for nothing, against what m shows and covers.
func (c *checker) checkRead(m sim.Machine, now clock.Reading, key store.Key, e *store.Entry) {
	held := shows(m, key)
	c.checkShowsNewest(m, key, held)
	expired := c.hasExpired(m, now, held)
	switch {
	case e == nil && (held == nil || held.Tombstone || expired):
	case e == nil:
		c.violated(sim.Convergence, m, "reads nothing for %v, but holds %s", key, describe(held))
	case e.Tombstone || held == nil || !sameEntry(e, held):
		c.violated(sim.NoResurrection, m, "reads %s for %v, but holds %s", describe(e), key, describe(held))
	case expired:
		c.violated(sim.Expiration, m, "reads %s, which expired at %d s; its clock had shown that time before", describe(e), e.Expires)
	default:
		c.checkWritten(m, key, e)
	}
}

// BulkRead checks one key of a bulk get as a read. The entry of a large value comes with its bytes.
func (c *checker) BulkRead(m sim.Machine, now clock.Reading, key store.Key, shown *store.Entry) {
	if shown != nil && shown.Manifest != nil {
		if value, err := m.Value(shown); err == nil && !bytes.Equal(value, shown.Value) {
			c.violated(sim.UniqueWrites, m, "a bulk get shows other bytes than those of %s", describe(shown))
		}
		shown = new(*shown)
		shown.Value = nil
	}
	c.checkRead(m, now, key, shown)
}

// Listed checks a list as a read of each key that it visited.
func (c *checker) Listed(m sim.Machine, now clock.Reading, live, held []*store.Entry) {
	for _, e := range held {
		var shown *store.Entry
		if len(live) > 0 && live[0].Key == e.Key {
			shown, live = live[0], live[1:]
		}
		c.checkRead(m, now, e.Key, shown)
		c.noteRegionRead(m, c.cluster.Now(), now, e.Key)
	}
	if len(live) > 0 {
		c.violated(sim.NoResurrection, m, "lists %s, which is not there", describe(live[0]))
	}
}

package invariant

import (
	"bytes"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

// This file checks the results of reads, each of which can violate several guarantees.

// checkRead checks the entry that a client read at m, or nil if it found nothing, against the read
// view and the version vector of m.
func (c *checker) checkRead(m sim.Machine, r *sim.ClientRead, e *store.Entry) {
	held := shows(m, r.Key)
	c.checkShowsNewest(m, r.Key, held)
	switch {
	case e == nil && (held == nil || held.Tombstone):
	case e == nil && held.Expires == 0:
		c.violated(sim.Convergence, m, "reads nothing for %v, but holds %s", r.Key, c.describe(held))
	case e == nil:
		c.checkExpiration(m, r.At, r.Now, held, false)
	case e.Tombstone || held == nil || !sameEntry(e, held):
		c.violated(sim.NoResurrection, m, "reads %s for %v, but holds %s", c.describe(e), r.Key, c.describe(held))
	default:
		c.checkExpiration(m, r.At, r.Now, e, true)
		c.checkWritten(m, r.Key, e)
	}
}

// BulkRead checks the result for one key of a bulk get. In a bulk get, the entry of a large value
// also contains the value's bytes.
func (c *checker) BulkRead(m sim.Machine, r *sim.ClientRead, shown *store.Entry) {
	if shown != nil && shown.Manifest != nil {
		if value, err := m.Value(shown); err == nil && !bytes.Equal(value, shown.Value) {
			c.violated(sim.UniqueWrites, m, "returns the wrong bytes in a bulk get of %s", c.describe(shown))
		}
		shown = new(*shown)
		shown.Value = nil
	}
	c.checkRead(m, r, shown)
}

// Listed checks a list by treating it as a read of each key that it visited.
func (c *checker) Listed(m sim.Machine, now clock.Reading, live, held []*store.Entry) {
	for _, e := range held {
		var shown *store.Entry
		if len(live) > 0 && live[0].Key == e.Key {
			shown = live[0]
			live = live[1:]
		}
		c.checkRead(m, &sim.ClientRead{Key: e.Key, At: c.cluster.Now(), Now: now}, shown)
		c.noteRegionRead(m, c.cluster.Now(), now, e.Key)
	}
	if len(live) > 0 {
		c.violated(sim.NoResurrection, m, "lists %s, which it does not store", c.describe(live[0]))
	}
}

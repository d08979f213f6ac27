package invariant

import (
	"time"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

// Expiration (C10): an expired value is never returned.

// hasExpired reports whether m must treat e as expired. It uses the latest time that the clock of m
// has ever shown, because an entry must stay expired even if the clock is set back or the machine
// restarts.
func (c *checker) hasExpired(m sim.Machine, now clock.Reading, e *store.Entry) bool {
	wall := max(now.Wall, now.Latest, c.state[m.Index()].maxWall)
	return e != nil && e.Expires != 0 && e.Expires*int64(time.Second) <= wall
}

package invariant

import (
	"time"

	"hearsay/gossip"
	"hearsay/sim"
)

// PropagationBound (C3): what a region had acknowledged is readable at every node that is up,
// within the bound, or the node has reported that it may not be. If nothing was wrong since, it is
// readable for certain.

// checkPropagation checks what m shows at the end of a step. It looks at each acknowledged write
// once the bound has passed, and then for as long as m does not show it.
//
// A node judges by its own clock and by what others reported, whose clocks may be ahead. A node that has
// just started has as long to catch up, and so has one that took a snapshot.
func (c *checker) checkPropagation(m sim.Machine) {
	l, now, bound := &c.state[m.Index()], c.cluster.Now(), c.cfg.PropagationBound
	if l.firstWall == 0 {
		l.firstWall = m.ReadView().Wall
	}
	if m.Node().TakingSnapshot() || m.ReadView() == nil || !m.ReadView().CaughtUp() {
		l.snapshotAt = now
	}
	if m.ReadView() != nil && m.Node().ExceedsBound() {
		if age, ok := c.ageByRightClock(m, now, l.stepWall); ok && age+c.cfg.MaxSkew < bound {
			c.violated(sim.PropagationBound, m, "reports that the bound of %v is exceeded, though its clock is right and it misses nothing older than %v", bound, age)
		}
	}
	before := now - bound
	for l.shownAcks < len(c.regionAcks) && c.regionAcks[l.shownAcks].at < before && c.showsAck(m, &c.regionAcks[l.shownAcks]) {
		l.shownAcks++
	}
	if l.shownAcks == len(c.regionAcks) || c.regionAcks[l.shownAcks].at >= before {
		return
	}
	a := c.regionAcks[l.shownAcks]
	if due := max(sim.RunStart+int64(a.at+c.maxClockLead), l.firstWall) + int64(bound); l.stepWall > due && !m.Node().ExceedsBound() {
		c.violatedMissing(sim.PropagationBound, m, a.missingAt(m), "does not show write %d of %v, acknowledged at %v, and has not reported that the bound of %v is exceeded", a.seq, a.Origin, a.at, bound)
	}
	since, soon := max(a.at, m.BootedAt(), l.snapshotAt), bound
	if rows, _ := c.cluster.MaxBatch(); rows < gossip.DefaultConfig().MaxBatchRows {
		// A new node takes all logs, a few rows in each round trip.
		soon += time.Duration(int(c.stats.Writes)/rows) * longRoundTrip
	}
	if now > since+soon && c.cluster.HealthySince(since) {
		c.violatedMissing(sim.PropagationBound, m, a.missingAt(m), "does not show write %d of %v, acknowledged at %v, though nothing was wrong for the bound of %v", a.seq, a.Origin, a.at, bound)
	}
}

// longRoundTrip is that between the farthest regions, with some jitter.
const longRoundTrip = 400 * time.Millisecond

// showsAck reports whether m shows the write of a, or what supersedes it.
func (c *checker) showsAck(m sim.Machine, a *regionAck) bool {
	if c.coveredBy(m, a.Origin, a.seq) || c.isExcused(a) {
		return true
	}
	_, ok := c.holds(m, a.key.key, a.Version)
	return ok
}

// missingAt says what m shows in place of the write of a.
func (a *regionAck) missingAt(m sim.Machine) *sim.MissingWrite {
	return missingWrite(m, a.key.key, a.Version, shows(m, a.key.key))
}

// clockRead notes what the wall clock of m shows, and how far that is ahead of the true time.
func (c *checker) clockRead(m sim.Machine, wall int64) {
	c.state[m.Index()].stepWall = wall
	c.maxClockLead = max(c.maxClockLead, time.Duration(wall-sim.RunStart)-c.cluster.Now())
}

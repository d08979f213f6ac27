package invariant

import (
	"time"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/store"
)

// HonestStaleness (C4): a read view misses nothing that any region had acknowledged by the moment
// that it states, nor does a read of it.

// checkAckedThrough checks what the new read view of m claims.
//
// The claim is by wall clocks, one of which may have been ahead of the true time. While none is by
// more than half the maximum skew, this is stricter than what a reader gets: that has the skew
// added.
func (c *checker) checkAckedThrough(m sim.Machine) {
	view := m.ReadView()
	if view.AckedThrough.Compare(view.Resolved) < 0 {
		c.violated(sim.HonestStaleness, m, "says that it misses nothing up to %v, but nothing acknowledged only up to %v", view.Resolved, view.AckedThrough)
	}
	c.checkCoversAcked(m, time.Duration(view.AckedThrough.Wall-sim.RunStart)-c.maxClockLead)
}

// checkStaleness checks how stale a read at m says that it may be.
func (c *checker) checkStaleness(m sim.Machine, r *sim.ClientRead) {
	stale, known := m.ReadView().Staleness(r.Now)
	if !known {
		return
	}
	c.checkCoversAcked(m, c.claimedBefore(r.At, r.Now, stale))
	// Too large a figure is honest, but it fails reads that have a maximum.
	if age, ok := c.ageByRightClock(m, r.At, r.Now.Wall); ok && stale > age+2*c.cfg.MaxSkew {
		c.violated(sim.HonestStaleness, m, "says that it is %v stale, though its clock is right and it misses nothing older than %v", stale, age)
	}
}

// ageByRightClock returns the true age of what the read view of m may miss now. It reports false if
// the clock of m, which showed wall at the true time at, was wrong or is taken for wrong.
func (c *checker) ageByRightClock(m sim.Machine, at time.Duration, wall int64) (time.Duration, bool) {
	view, off := m.ReadView(), time.Duration(wall-sim.RunStart)-at
	return c.cluster.Now() - time.Duration(view.AckedThrough.Wall-sim.RunStart), off.Abs() <= c.cfg.MaxSkew/2 && !view.ClockSkewed
}

// claimedBefore returns the true time before which a read claims to miss nothing. If a clock is off by
// more than half the maximum skew, stale may be too little by the rest.
func (c *checker) claimedBefore(at time.Duration, now clock.Reading, stale time.Duration) time.Duration {
	off := c.cfg.MaxSkew / 2
	asked := min(at, time.Duration(now.Wall-sim.RunStart)+off)
	return asked - stale - max(0, c.maxClockLead-off)
}

// checkCoversAcked checks that the read view of m misses nothing that was acknowledged before.
func (c *checker) checkCoversAcked(m sim.Machine, before time.Duration) {
	l := &c.state[m.Index()]
	for ; l.coveredAcks < len(c.regionAcks) && c.regionAcks[l.coveredAcks].at < before; l.coveredAcks++ {
		a := &c.regionAcks[l.coveredAcks]
		// Of two machines that run as one node, the other one closes timestamps, and knows nothing of this write.
		if !a.duplicate && !c.coveredBy(m, a.Origin, a.seq) && !c.isExcused(a) {
			c.violatedMissing(sim.HonestStaleness, m, a.missingAt(m), "says that it misses nothing acknowledged before %v, but does not cover write %d of %v, acknowledged at %v", before, a.seq, a.Origin, a.at)
		}
	}
}

// timestamped notes how far v is ahead of the true time. A new member stamps above the minimum of
// its epoch, and claims are by timestamps too.
func (c *checker) timestamped(v store.Version) {
	ahead := time.Duration(v.Timestamp.Wall-sim.RunStart) - c.cluster.Now()
	c.maxClockLead = max(c.maxClockLead, ahead)
	c.writes[v].farAhead = ahead > c.cfg.MaxSkew
}

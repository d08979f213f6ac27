package invariant

import (
	"time"

	"hearsay/gossip"
	"hearsay/sim"
)

// PropagationBound (C3): a write that a region has acknowledged is readable on every running node
// within the bound, unless that node reports that it exceeds the bound. If no fault has been active
// since the write, the write must be readable even if the node reports that, unless the run only
// measures the bound (see sim.Config.MeasureBound).

// checkPropagation checks the read view of m at the end of a step. It examines each acknowledged
// write once the bound has passed, and keeps examining it until m shows it.
//
// A node notices that it is behind by comparing its own clock with the timestamps of other nodes.
// Those timestamps may be ahead of the true time, so the check gives the node that much longer to
// notice. For a node that has just started or installed a snapshot, the bound runs from that
// moment.
func (c *checker) checkPropagation(m sim.Machine) {
	state, now, bound := &c.state[m.Index()], c.cluster.Now(), c.cfg.PropagationBound
	if state.firstWall == 0 {
		state.firstWall = state.stepWall
	}
	if m.Node().TakingSnapshot() || m.ReadView() == nil || !m.ReadView().CaughtUp() {
		state.snapshotAt = now
	}
	if m.ReadView() != nil && m.Node().ExceedsBound() {
		if age, ok := c.trueStaleness(m, now, state.stepWall); ok && age+max(c.cfg.MaxSkew, state.clock.ahead) < bound {
			c.violated(sim.PropagationBound, m, "reports that the bound of %v is exceeded, although its clock is correct and it is only %v behind", bound, age)
		}
	}
	before := now - bound
	for state.shownAcks < len(c.regionAcks) && c.regionAcks[state.shownAcks].at < before && c.showsAck(m, &c.regionAcks[state.shownAcks]) {
		state.shownAcks++
	}
	if state.shownAcks == len(c.regionAcks) || c.regionAcks[state.shownAcks].at >= before {
		return
	}
	a := c.regionAcks[state.shownAcks]
	if due := max(sim.RunStart+int64(a.at+c.maxClockLead), state.firstWall) + int64(bound); state.stepWall > due && !m.Node().ExceedsBound() {
		c.violatedMissing(sim.PropagationBound, m, a.missingAt(m), "does not show write %d of %v, acknowledged at %v, and has not reported that the bound of %v is exceeded", a.seq, a.Origin, a.at, bound)
	}
	since, soon := max(a.at, m.BootedAt(), state.snapshotAt), bound
	if rows, _ := c.cluster.MaxBatch(); rows < gossip.DefaultConfig().MaxBatchRows {
		// With small batches, a new node needs many round trips to fetch all logs.
		soon += time.Duration(int(c.stats.Writes)/rows) * longRoundTrip
	}
	if !c.cfg.MeasureBound && now > since+soon && c.cluster.HealthySince(since) {
		c.violatedMissing(sim.PropagationBound, m, a.missingAt(m), "does not show write %d of %v, acknowledged at %v, although no fault was active for the bound of %v", a.seq, a.Origin, a.at, bound)
	}
}

// longRoundTrip is the round-trip time between the most distant regions, including some jitter.
const longRoundTrip = 400 * time.Millisecond

// showsAck reports whether m has the acknowledged write a or a newer one, or need not have it
// because it was discarded.
func (c *checker) showsAck(m sim.Machine, a *regionAck) bool {
	if c.coveredBy(m, a.Origin, a.seq) || c.isExcused(a) {
		return true
	}
	_, ok := c.holds(m, a.key.key, a.Version)
	return ok
}

// missingAt describes what m shows instead of the acknowledged write a.
func (a *regionAck) missingAt(m sim.Machine) *sim.MissingWrite {
	return missingWrite(m, a.key.key, a.Version, shows(m, a.key.key))
}

// clockRead records the wall clock of m, and how far it is from the true time.
func (c *checker) clockRead(m sim.Machine, wall int64) {
	c.state[m.Index()].stepWall = wall
	off := trueTime(wall) - c.cluster.Now()
	c.maxClockLead = max(c.maxClockLead, off)
	c.clockErrors.ahead, c.clockErrors.behind = max(c.clockErrors.ahead, off), max(c.clockErrors.behind, -off)
}

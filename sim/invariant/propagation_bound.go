package invariant

import (
	"slices"
	"sort"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// PropagationBound: a write that a region has acknowledged is readable on every running node
// within the bound, unless that node reports that it exceeds the bound. If no fault has been active
// since the write, the write must be readable even if the node reports that, unless the run only
// measures the bound (see sim.Config.MeasureBound). On links of limited bandwidth, the bound begins
// when they could have carried the write and those before it.

// checkPropagation checks the read view of m at the end of a step. It examines each acknowledged
// write once the bound has passed, and keeps examining it until m shows it.
//
// A node notices that it is behind by comparing its own clock with the timestamps of other nodes.
// Those timestamps may be ahead of the true time, so the check gives the node that much longer to
// notice. For a node that has just started or installed a snapshot, the bound runs from that
// moment.
func (c *checker) checkPropagation(m sim.Machine) {
	state := &c.state[m.Index()]
	now := c.cluster.Now()
	bound := c.cfg.PropagationBound
	if state.firstWall == 0 {
		state.firstWall = state.stepWall
	}
	if m.Node().TakingSnapshot() || m.ReadView() == nil || !m.ReadView().CaughtUp() {
		state.snapshotAt = now
	}
	c.checkAlarm(m)
	a := c.firstUnshown(m, now-bound)
	if a == nil {
		return
	}

	due := max(sim.RunStart+int64(a.at+c.maxClockLead), state.firstWall) + int64(bound)
	if state.stepWall > due && !m.Node().ExceedsBound() {
		c.violatedMissing(sim.PropagationBound, m, a.missingAt(m),
			"does not show write %d of %v, acknowledged at %v, and has not reported that the bound of %v is exceeded",
			a.seq, a.Origin, a.at, bound)
	}

	since := max(a.at, m.BootedAt(), state.snapshotAt)
	allowed := bound
	if rows, _ := c.cluster.MaxBatch(); rows < gossip.DefaultConfig().MaxBatchRows {
		// With small batches, a new node needs many round trips to fetch all logs.
		allowed += time.Duration(int(c.stats.Writes)/rows) * longRoundTrip
	}
	overdue := !c.cfg.MeasureBound && now > since+allowed
	if overdue && c.cluster.HealthySince(since) && !c.waitsForLink(m, since, allowed) {
		c.violatedMissing(sim.PropagationBound, m, a.missingAt(m),
			"does not show write %d of %v, acknowledged at %v, although no fault was active for the bound of %v",
			a.seq, a.Origin, a.at, bound)
	}
}

// checkAlarm checks that m does not report that it exceeds the bound while it is clearly within it.
func (c *checker) checkAlarm(m sim.Machine) {
	if m.ReadView() == nil || !m.Node().ExceedsBound() {
		return
	}
	state := &c.state[m.Index()]
	bound := c.cfg.PropagationBound
	age, clockCorrect := c.trueStaleness(m, c.cluster.Now(), state.stepWall)
	if clockCorrect && age+max(c.cfg.MaxSkew, state.clock.ahead) < bound {
		c.violated(sim.PropagationBound, m,
			"reports that the bound of %v is exceeded, although its clock is correct and it is only %v behind", bound, age)
	}
}

// firstUnshown returns the first write that a region acknowledged before the given time and that m does not
// show, or nil.
func (c *checker) firstUnshown(m sim.Machine, before time.Duration) *regionAck {
	state := &c.state[m.Index()]
	for ; state.shownAcks < len(c.regionAcks); state.shownAcks++ {
		a := &c.regionAcks[state.shownAcks]
		if a.at >= before {
			break
		}
		if !c.showsAck(m, a) {
			return a
		}
	}
	return nil
}

// A backlogState is what the checker needs to know about a machine behind links of limited bandwidth.
type backlogState struct {
	history      []coverage    // in the order of time
	excusedUntil time.Duration // the latest deadline that waitsForLink has computed
}

// A coverage says which writes a machine had from the time at on.
type coverage struct {
	at     time.Duration
	vector store.VersionVector
	stable clock.Timestamp
}

func (c *checker) noteCoverage(m sim.Machine) {
	if c.cfg.Network.Rate > 0 {
		b := &c.state[m.Index()].backlog
		view := m.ReadView()
		b.history = append(b.history, coverage{at: c.cluster.Now(), vector: view.Vector, stable: view.Stable})
	}
}

// waitsForLink reports whether limited bandwidth excuses m for lacking a write. The deadline of m is since + bound, plus
// the time that the busiest link needs for the writes that m lacked at the time since. Each write counts once, however
// often the nodes have sent it, so congestion of their own making is no excuse. The deadline is expensive to compute,
// so it is kept until it has passed.
func (c *checker) waitsForLink(m sim.Machine, since, bound time.Duration) bool {
	b := &c.state[m.Index()].backlog
	rate := c.cfg.Network.Rate
	if rate > 0 && c.cluster.Now() > b.excusedUntil {
		transfer := time.Duration(c.lackedBytes(m, since)*1000/rate) * time.Millisecond
		b.excusedUntil = since + bound + transfer
	}
	return c.cluster.Now() <= b.excusedUntil
}

// lackedBytes sums the sizes of the writes that m lacked at the time at for each other region, and returns the largest sum.
func (c *checker) lackedBytes(m sim.Machine, at time.Duration) int64 {
	history := c.state[m.Index()].backlog.history
	home := c.cfg.Topology.Home
	var had coverage
	if i := sort.Search(len(history), func(i int) bool { return history[i].at > at }); i > 0 {
		had = history[i-1]
	}
	byRegion := make([]int64, c.cfg.Regions)
	for _, id := range c.timeline.writes {
		w := c.findWrite(id.Origin, id.seq)
		if w == nil || w.entry == nil || w.at > at || c.covers(had.vector, had.stable, id.Origin, id.seq) {
			continue
		}
		from := home[c.cluster.Machine(id.Origin.Node).Index()]
		withoutValue := int64(w.entry.Size() - len(w.entry.Value))
		byRegion[from] += withoutValue + w.entry.ValueSize() // Size omits the chunks of a large value
	}
	byRegion[home[m.Index()]] = 0
	return slices.Max(byRegion)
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

// noteWallClock records the wall clock of m, and how far it is from the true time.
func (c *checker) noteWallClock(m sim.Machine, wall int64) {
	c.state[m.Index()].stepWall = wall
	off := trueTime(wall) - c.cluster.Now()
	c.maxClockLead = max(c.maxClockLead, off)
	c.clockErrors.ahead = max(c.clockErrors.ahead, off)
	c.clockErrors.behind = max(c.clockErrors.behind, -off)
}

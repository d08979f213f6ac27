package invariant

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/sim"
	"hearsay/store"
)

// ResolvedTimestamps (I2): no write appears at or below a resolved timestamp that did not cover it. So
// nodes must agree on who is a member: one number is one epoch.

// checkResolved checks that the new read view of m covers all writes up to its resolved timestamp.
func (c *checker) checkResolved(m sim.Machine) {
	l, resolved := &c.state[m.Index()], m.ReadView().Resolved
	if resolved.Compare(l.resolved) < 0 {
		c.violated(sim.UniqueWrites, m, "resolved timestamp went back from %v to %v", l.resolved, resolved)
		return
	}
	for _, t := range c.timeline.writes[c.timeline.after(l.resolved):c.timeline.after(resolved)] {
		if !c.coveredBy(m, t.Origin, t.seq) {
			c.violated(sim.ResolvedTimestamps, m, "says that it misses nothing up to %v, but does not cover write %d of %v at %v", resolved, t.seq, t.Origin, t.Timestamp)
		}
	}
	if resolved != l.resolved && !l.resolved.IsZero() {
		c.stats.ResolvedLag.Add(max(c.cluster.Now()-time.Duration(l.resolved.Wall-sim.RunStart), 0))
	}
	l.resolved = resolved
	c.timeline.maxResolved = clock.Later(c.timeline.maxResolved, resolved)
}

// addToTimeline notes a write that m has made durable: no node has resolved its timestamp before. Of
// two machines that run as one node, each cut off with others, one may close timestamps below which
// the other writes.
func (c *checker) addToTimeline(m sim.Machine, t writeID) {
	if c.isDiscarded(t) || m.IsDuplicate() {
		return
	}
	if t.Timestamp.Compare(c.timeline.maxResolved) <= 0 {
		c.violated(sim.ResolvedTimestamps, m, "makes write %d of %v durable at %v, where a node had said that it misses nothing up to %v", t.seq, t.Origin, t.Timestamp, c.timeline.maxResolved)
	}
	i := c.timeline.after(t.Timestamp)
	c.timeline.writes = slices.Insert(c.timeline.writes, i, t)
}

// checkEpoch takes in the epoch of m if it is the latest, and checks that a majority of the members
// before it can have decided it.
func (c *checker) checkEpoch(m sim.Machine) {
	e := m.Node().Epoch()
	if e.Number == c.epoch.Number && !sameProposal(e, &c.epoch) {
		c.violated(sim.ResolvedTimestamps, m, "takes epoch %d of %s for decided, where others take that of %s", e.Number, e.Proposer, c.epoch.Proposer)
	}
	if e.Number <= c.epoch.Number {
		return
	}
	before := c.epoch
	c.epoch = *e
	c.checkMajority(m, &before)
	for _, r := range e.Removed {
		if r.Epoch > before.Number {
			c.regionRemoved[r.Node] = !slices.ContainsFunc(before.Nodes(r.Region), func(id store.NodeID) bool {
				_, stays := e.Member(id)
				return stays
			})
			c.checkCutoff(m, &before, r)
		}
	}
	c.timeline.writes = slices.DeleteFunc(c.timeline.writes, c.isDiscarded)
}

// sameProposal reports whether a and b are one proposal.
func sameProposal(a, b *membership.Epoch) bool {
	return a.Number == b.Number && a.Proposer == b.Proposer && a.MinTimestamp == b.MinTimestamp
}

// checkMajority checks that a majority of the members of before have accepted the present epoch, if
// that is the next one. Otherwise another epoch of that number may be decided. A node whose disk is
// lost or old may have accepted it.
func (c *checker) checkMajority(m sim.Machine, before *membership.Epoch) {
	if before.Number == 0 || before.Number+1 != c.epoch.Number {
		return
	}
	votes := 0
	for _, member := range before.Members {
		other := c.cluster.Machine(member.Node)
		hardState := savedState(other).Membership
		if c.isLost(member.Node) || other.DiskInDoubt() || hardState.Epoch.Number >= c.epoch.Number || sameProposal(&hardState.Value, &c.epoch) {
			votes++
		}
		if 2*votes > len(before.Members) {
			return // each further disk would take long to decode
		}
	}
	c.violated(sim.ResolvedTimestamps, m, "takes epoch %d for decided, which %d of %d members have accepted", c.epoch.Number, votes, len(before.Members))
}

// checkKeepsVotes checks that the disk of m, which has crashed, has all its votes on epochs. A node that
// forgets one may give another: then two epochs have one number.
func (c *checker) checkKeepsVotes(m sim.Machine) {
	sent := m.Votes()
	saved := savedState(m).Membership
	forgot := saved.Promised.Compare(sent.Promised) < 0 || saved.Accepted.Compare(sent.Accepted) < 0
	if forgot && saved.Epoch.Number < sent.Epoch {
		c.violated(sim.ResolvedTimestamps, m, "forgets its vote on epoch %d in a crash: another epoch of that number may be decided, with other members", sent.Epoch)
	}
}

package gossip

import (
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/store"
)

// epochProgress is the progress of this node over the members of one epoch. The membership may be
// an epoch ahead; see followEpoch.
type epochProgress struct {
	*progress.Table
	epoch          uint64
	cutoffsReached bool // this node holds all writes of removed members that count
	pendingReports int  // how many peers have one
	vectorMoved    bool // since these were last looked at
	saved          SavedProgress
}

// A MemberProgress is how complete a node is with the writes of one member.
type MemberProgress struct {
	Node   store.NodeID
	Region string
	Name   string // a label for people, empty for none
	// AckedThrough is a time: the node holds what the member had acknowledged `region` before it.
	// It is zero if that is unknown.
	AckedThrough clock.Timestamp
}

// Progress returns how complete this node is with each member, in the order of their ids, as of the
// last Tick. The member with the least holds the resolved timestamp back. The caller owns them.
func (e *Engine) Progress() []MemberProgress {
	all := make([]MemberProgress, len(e.progress.Members()))
	for i, m := range e.progress.Members() {
		all[i] = MemberProgress{Node: m.Node, Region: m.Region, Name: m.Name, AckedThrough: e.progress.Acked(i)}
	}
	return all
}

// Membership returns the members of the cluster as far as this node knows.
func (e *Engine) Membership() *membership.Membership { return e.membership }

// Resolved returns the timestamp up to which this node lacked nothing at the last Tick; zero if
// that is unknown.
func (e *Engine) Resolved() clock.Timestamp { return e.progress.Resolved() }

// AckedThrough returns a timestamp. What any member had acknowledged `region` before it was here at
// the last Tick. It is never before Resolved.
func (e *Engine) AckedThrough() clock.Timestamp { return e.progress.AckedThrough() }

// AckedThrough returns what s says of its sender's Acked, of so many members. It may be earlier.
func (s *Status) AckedThrough(members int) clock.Timestamp {
	return clock.Later(s.Facts.Resolved, s.Progress.AckedThrough(members))
}

// closeTimestamp closes this node's next timestamp, if it may close one. All that it wrote in this
// step is below, everything later above.
func (e *Engine) closeTimestamp() {
	e.followEpoch()
	if !e.isMember() {
		return
	}
	allowed := e.passedBootCheck() && !e.membership.Admitting()
	if e.hasStopped() {
		return // after the boot check, because a stopped member still has to vote
	}
	var c clock.Timestamp
	if allowed {
		c = e.replica.Close()
	} else {
		c = e.replica.NextTimestamp() // an old disk has to stay known by its bound
	}
	if minTimestamp, exists := e.membership.MinTimestamp(); exists && c.Compare(minTimestamp) > 0 {
		c = minTimestamp
	}
	e.progress.Close(c, allowed)
}

// isMember reports whether this node is a member of the epoch that it follows.
func (e *Engine) isMember() bool { return e.progress.Self() >= 0 }

// followEpoch goes over to the membership's epoch if that is another one.
func (e *Engine) followEpoch() {
	now := e.membership.Epoch()
	if now.Number == e.progress.epoch {
		return
	}
	e.progress.SetMembers(now.Members, e.self.ID)
	e.progress.epoch, e.progress.cutoffsReached = now.Number, len(now.Removed) == 0
	e.downloads.wake()
	for _, p := range e.peers.all {
		p.memberIndex = e.progress.Index(p.ID)
	}
	e.applyCutoffs()
	e.boots.disks.SetEpoch(now)
	e.replica.Observe(EpochAdopted{Number: now.Number, Members: len(now.Members)})
}

// receiveReport takes in how complete p is. P's version vector is known in full.
//
//   - A report of an epoch that is not adopted here is dropped: p may count without a new member.
//     It comes again.
//   - A report that names writers whose rows are missing here stays until they come, because a busy
//     peer is always ahead when its status arrives. A later one replaces it if the same rows are
//     missing.
func (e *Engine) receiveReport(p *peer, s *Status) {
	e.followEpoch()
	if s.Facts.Epoch > e.progress.epoch || e.NeedsSnapshot() {
		return
	}
	c := progress.Claim{Sender: p.memberIndex, Epoch: s.Facts.Epoch, Resolved: s.Facts.Resolved, Report: s.Progress}
	if s.Hash != e.status.hash+HashStable(e.Stable()) {
		c.Missing = e.missingFrom(p.held.vector)
	}
	e.progress.Merge(&c, e.progress.epoch)
	switch {
	case len(c.Missing) == 0:
	case p.pendingReport == nil:
		p.pendingReport = new(c)
		e.progress.pendingReports++
	case slices.Equal(c.Missing, p.pendingReport.Missing):
		*p.pendingReport = c
	}
}

// missingFrom returns the dots of vector that this node does not hold.
func (e *Engine) missingFrom(vector store.VersionVector) store.VersionVector {
	var missing store.VersionVector
	own := e.replica.VersionVector()
	for _, m := range vector {
		for len(own) > 0 && own[0].Origin.Compare(m.Origin) < 0 {
			own = own[1:]
		}
		if known := len(own) > 0 && own[0].Origin == m.Origin; known && own[0].Seq < m.Seq || !known && !e.OriginRemoved(m.Origin) {
			missing = append(missing, m)
		}
	}
	return missing
}

// advanceResolved raises the resolved timestamp by what this node has received. A node that needs a
// snapshot may lack writes of removed origins, which no peer names any more.
func (e *Engine) advanceResolved() {
	e.followEpoch()
	if e.progress.pendingReports > 0 && e.progress.vectorMoved {
		for _, p := range e.peers.all {
			e.recheckReport(p)
		}
	}
	e.progress.vectorMoved = false
	if !e.NeedsSnapshot() {
		e.progress.Resolve(e.progress.cutoffsReached)
	}
}

// recheckReport takes over the parts of p's report for which this node holds the rows now.
func (e *Engine) recheckReport(p *peer) {
	c := p.pendingReport
	if c == nil {
		return
	}
	lacks := len(c.Missing)
	c.Missing = slices.DeleteFunc(c.Missing, func(m store.Dot) bool { return e.Holds(m.Origin, m.Seq) })
	if len(c.Missing) == lacks {
		return
	}
	e.progress.Merge(c, e.progress.epoch)
	if len(c.Missing) == 0 {
		p.pendingReport = nil
		e.progress.pendingReports--
	}
}

// vouchForRegion answers for the silent members of this region, if this node has its lease. After a
// start the disk may be an old one that lacks what was acknowledged, so a majority has to trust it
// first.
func (e *Engine) vouchForRegion(now clock.Reading) {
	e.followEpoch()
	if e.Lease().Valid(now) && e.boots.check.TrustsMajority(len(e.progress.Members())) {
		e.progress.Vouch(e.self.Region)
	}
}

// collectMembership puts the membership's messages first, because the others may need an epoch that
// it announces.
func (e *Engine) collectMembership() {
	var first []Envelope
	for _, env := range e.membership.Collect() {
		m := &MembershipMessage{env.Message}
		for _, to := range env.To {
			first = append(first, Envelope{To: to, Message: m})
		}
	}
	e.out = slices.Insert(e.out, 0, first...)
}

func (e *Engine) peerIDs() []store.NodeID {
	ids := make([]store.NodeID, len(e.peers.all))
	for i, p := range e.peers.all {
		ids[i] = p.ID
	}
	return ids
}

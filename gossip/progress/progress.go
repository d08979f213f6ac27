// Package progress computes how complete a node is.
//
// Each member of the cluster closes timestamps: it stamps nothing more at or below them (closed
// timestamps, CockroachDB). A node tells the others how far it holds what each member has closed.
// Two timestamps follow:
//
//   - resolved: the node lacks nothing stamped at or below it, whichever member wrote that;
//   - stable: every member has resolved it, so nothing at or below it is sent again.
//
// A Table holds all of that for one node. It does no I/O, and its owner decides which reports
// of others are true here: those whose writes the node holds.
package progress

import (
	"sort"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A Table is how far one node is complete. It grows alone: a timestamp that was reached is
// never taken back.
type Table struct {
	members []membership.Member // of the epoch, sorted by node
	self    int                 // index of this node, -1 if it is no member

	// These have one timestamp for each member. They are separate slices because each report
	// walks one of them, and clusters have up to a thousand members.
	complete []clock.Timestamp // nothing that the member stamped up to there is missing here
	acked    []clock.Timestamp // … nothing that was acknowledged `region`; at least complete
	resolved []clock.Timestamp // the greatest resolved timestamp that the member reported

	closed   clock.Timestamp // up to where this node closed, or would have
	least    clock.Timestamp // of complete, when own was computed last
	reported clock.Timestamp // the greatest resolved timestamp of a peer whose writes are held here
	own      clock.Timestamp // see Resolved
	ownAcked clock.Timestamp // see AckedThrough
	stable   clock.Timestamp
	votes    *Votes

	changed bool // own or ownAcked may rise
	apart   bool // some member's acked is past its complete
}

// New returns the table of a node that knows of no members yet. It had reached these
// timestamps before it stopped.
func New(resolved, stable clock.Timestamp) *Table {
	return &Table{self: -1, own: resolved, ownAcked: resolved, stable: stable}
}

// SetMembers goes over to the members of a new epoch, sorted by node. A new member is complete up
// to the timestamp that it was admitted with: it stamps above that.
func (t *Table) SetMembers(members []membership.Member, self store.NodeID) {
	old := *t
	n := len(members)
	t.members = members
	t.complete, t.acked, t.resolved = make([]clock.Timestamp, n), make([]clock.Timestamp, n), make([]clock.Timestamp, n)
	for i, m := range members {
		t.complete[i], t.acked[i] = m.Since, m.Since
		if j := old.Index(m.Node); j >= 0 {
			t.complete[i], t.acked[i], t.resolved[i] = old.complete[j], old.acked[j], old.resolved[j]
		}
	}
	t.self, t.votes, t.changed = t.Index(self), nil, true
}

// Members returns those of the epoch, sorted by node. The caller does not change them.
func (t *Table) Members() []membership.Member { return t.members }

// Index returns the place of a member in the epoch, -1 if id is none.
func (t *Table) Index(id store.NodeID) int {
	i := sort.Search(len(t.members), func(i int) bool { return t.members[i].Node >= id })
	if i == len(t.members) || t.members[i].Node != id {
		return -1
	}
	return i
}

// Self returns the place of this node, -1 if it is no member.
func (t *Table) Self() int { return t.self }

// Complete returns the timestamp up to which nothing of member i is missing here.
func (t *Table) Complete(i int) clock.Timestamp { return t.complete[i] }

// Acked returns the same for what was acknowledged `region`. It is the later of the two.
func (t *Table) Acked(i int) clock.Timestamp { return clock.Later(t.acked[i], t.ownAcked) }

// Closed returns up to where this node has closed, or would have if it might.
func (t *Table) Closed() clock.Timestamp { return t.closed }

// Close notes that this node closes c. A node that may not promise that closes nothing, and c is
// only what others' progress is measured against.
func (t *Table) Close(c clock.Timestamp, may bool) {
	t.closed = clock.Later(t.closed, c)
	if may {
		t.raise(t.self, c)
	}
}

// raise notes that nothing of member i is missing up to c.
func (t *Table) raise(i int, c clock.Timestamp) {
	if c.Compare(t.complete[i]) <= 0 {
		return
	}
	t.changed = t.changed || t.apart || t.complete[i].Compare(t.least) <= 0
	t.complete[i], t.acked[i] = c, clock.Later(t.acked[i], c)
}

func (t *Table) raiseAcked(i int, c clock.Timestamp) {
	if c.Compare(t.acked[i]) > 0 {
		t.acked[i], t.apart, t.changed = c, true, true
	}
}

// vouchAfter is how much older a member's report has to be than that of the node that vouches for
// it. A report in time says more, and reports are longer while acked differs from complete.
const vouchAfter = time.Second

// Vouch notes that nothing is missing which the silent members of a region had acknowledged
// `region`. A node may say so that holds the region's lease: it took part in each such write.
func (t *Table) Vouch(region string) {
	for i, c := range t.complete {
		if t.closed.Wall-c.Wall > int64(vouchAfter) && t.members[i].Region == region {
			t.raiseAcked(i, t.closed)
		}
	}
}

// Resolved returns the resolved timestamp as of the last Resolve: nothing stamped at or below it
// is missing here. It is zero if none is known.
func (t *Table) Resolved() clock.Timestamp { return t.own }

// AckedThrough returns the timestamp up to which nothing is missing here that was acknowledged
// `region`. It is never before Resolved.
func (t *Table) AckedThrough() clock.Timestamp { return t.ownAcked }

// Install raises the resolved timestamp to that of an installed snapshot.
func (t *Table) Install(resolved clock.Timestamp) {
	t.own, t.changed = clock.Later(t.own, resolved), true
	t.ownAcked = clock.Later(t.ownAcked, t.own)
}

// Recheck has the next Resolve compute all again: more of what removed members wrote is held.
func (t *Table) Recheck() { t.changed = true }

// Resolve raises the resolved timestamp to the least that is complete of any member, or to a peer's
// if that is greater. The former counts only where all writes of removed members are held that
// count, since no member answers for these.
func (t *Table) Resolve(removedHeld bool) {
	if !t.changed || t.self < 0 {
		return
	}
	t.changed = false
	t.least = t.complete[0]
	for _, c := range t.complete {
		t.least = clock.Earlier(t.least, c)
	}
	if removedHeld {
		t.own = clock.Later(t.own, t.least)
		t.ownAcked = clock.Later(t.ownAcked, t.leastAcked())
	}
	t.own = clock.Later(t.own, t.reported)
	t.ownAcked = clock.Later(t.ownAcked, t.own)
}

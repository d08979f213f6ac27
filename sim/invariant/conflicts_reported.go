package invariant

import (
	"cmp"
	"math"
	"slices"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// ConflictsReported: a node reports the conflicts that it resolves, and every reported conflict is
// real. Two writes that never meet at a node need not be reported.

// A causalHistory is the set of writes to one key that a node knows, represented by the latest
// write of each origin. It is immutable, so machines with the same knowledge can share one. A nil
// pointer is the empty set.
type causalHistory struct{ latest []originSeq }

// An originSeq identifies a write by the originNumber of its origin and its sequence number.
type originSeq struct{ origin, seq uint32 }

// at returns the sequence number of the latest write of an origin, or 0 if there is none.
func (h *causalHistory) at(origin uint32) uint32 {
	if h == nil {
		return 0
	}
	byOrigin := func(w originSeq, o uint32) int { return cmp.Compare(w.origin, o) }
	if i, ok := slices.BinarySearchFunc(h.latest, origin, byOrigin); ok {
		return h.latest[i].seq
	}
	return 0
}

// merge returns the union of h and other.
func (h *causalHistory) merge(other *causalHistory) *causalHistory {
	switch {
	case h == other || h.covers(other):
		return h
	case other.covers(h):
		return other
	}
	a, b := h.latest, other.latest
	both := make([]originSeq, 0, 64) // stays on the stack unless many origins wrote the key
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0].origin < b[0].origin:
			both = append(both, a[0])
			a = a[1:]
		case a[0].origin > b[0].origin:
			both = append(both, b[0])
			b = b[1:]
		default:
			both = append(both, originSeq{origin: a[0].origin, seq: max(a[0].seq, b[0].seq)})
			a, b = a[1:], b[1:]
		}
	}
	return &causalHistory{latest: slices.Concat(both, a, b)}
}

// covers reports whether h includes every write in other.
func (h *causalHistory) covers(other *causalHistory) bool {
	if other == nil {
		return true
	}
	if h == nil || len(h.latest) < len(other.latest) {
		return false
	}
	a := h.latest
	for _, b := range other.latest {
		for len(a) > 0 && a[0].origin < b.origin {
			a = a[1:]
		}
		if len(a) == 0 || a[0].origin != b.origin || a[0].seq < b.seq {
			return false
		}
	}
	return true
}

// A conflictLog tracks what one machine knows about each key, and which conflicts it has reported.
type conflictLog struct {
	keys    []keyContext            // indexed by keyHistory.number, and grown on demand
	touched []*keyHistory           // the keys that may have changed since the last read view
	lost    map[store.Version]bool  // the versions reported as lost since the machine got its disk
	recent  []node.ConflictResolved // the conflicts that the machine has reported since its last read view

	received   []receivedEntry // the entries received during the current step, in order
	lastTicket node.Ticket     // identifies the latest write request that the machine has received
}

// A keyContext records which writes to one key a machine has seen. The checker needs this to decide
// whether a later write by that machine was concurrent with them. It cannot always tell exactly, so
// it keeps a lower bound, certain, and an upper bound, possible.
type keyContext struct {
	held *store.Entry // the entry in the last read view, or nil
	// certain has the writes that the machine has definitely seen: those that were in its read
	// views or that it reported as losers, and all writes that the authors of those had definitely
	// seen.
	certain *causalHistory
	// possible has the writes that the machine may have seen: those that arrived in a message,
	// whether or not they were applied, and those that its version vector includes.
	possible *causalHistory
	// covered is at least the timestamp of every write to the key that the machine's version vector
	// has listed.
	covered clock.Timestamp
}

func (conflicts *conflictLog) context(h *keyHistory) *keyContext {
	for h.number >= len(conflicts.keys) {
		conflicts.keys = append(conflicts.keys, keyContext{})
	}
	return &conflicts.keys[h.number]
}

// A writeContext records which writes to the key the origin of a write had seen when it accepted
// that write. As in keyContext, certain is a lower bound and possible is an upper bound.
type writeContext struct {
	seq      uint64
	certain  *causalHistory
	possible *causalHistory // includes the write itself
	revealed *causalHistory // what a machine that shows the write has seen: certain, plus the write itself
	hidden   store.Version  // a version that the origin stored, but that a profile hid from the client
	lost     bool           // whether any machine has reported the write as lost
}

// contextOf returns the context of the write v, which is empty if the checker does not know v.
func (c *checker) contextOf(v store.Version) *writeContext {
	if w := c.writes[v]; w != nil {
		return &w.context
	}
	return new(writeContext)
}

// originNumber returns a small number that identifies an origin.
func (c *checker) originNumber(o store.Origin) uint32 {
	n, known := c.originNumbers[o]
	if !known {
		n = uint32(len(c.origins))
		c.originNumbers[o] = n
		c.origins = append(c.origins, o)
	}
	return n
}

// A receivedEntry is an entry that a machine received during the current step. Only the write
// requests that come after it can have seen it.
type receivedEntry struct {
	after node.Ticket // the last write request before the entry
	entry *store.Entry
	key   *keyHistory
}

// allTickets is greater than every ticket; see notePossiblySeen.
const allTickets = node.Ticket(math.MaxUint64)

// queueReceived records that m received e. A node processes all inputs of a step in order, so the
// entry is known only to the writes that follow it.
func (c *checker) queueReceived(m sim.Machine, h *keyHistory, e *store.Entry) {
	conflicts := &c.state[m.Index()].conflicts
	conflicts.received = append(conflicts.received, receivedEntry{after: conflicts.lastTicket, entry: e, key: h})
}

// noteSeenBefore records that m may have seen the entries which its node had processed by the time
// it assigned a version to w.
func (c *checker) noteSeenBefore(m sim.Machine, w *sim.ClientWrite) {
	if w.Large {
		c.notePossiblySeen(m, allTickets)
	} else {
		c.notePossiblySeen(m, w.Ticket)
	}
}

// notePossiblySeen records that m may have seen the entries which it received before the write
// request with the given ticket. Tickets number a machine's requests in order.
func (c *checker) notePossiblySeen(m sim.Machine, before node.Ticket) {
	conflicts := &c.state[m.Index()].conflicts
	if len(conflicts.received) == 0 {
		return
	}
	learned := 0
	for ; learned < len(conflicts.received) && conflicts.received[learned].after < before; learned++ {
		e, h := conflicts.received[learned].entry, conflicts.received[learned].key
		known := conflicts.context(h)
		known.possible = known.possible.merge(c.contextOf(e.Version).possible)
		conflicts.touched = append(conflicts.touched, h)
	}
	conflicts.received = slices.Delete(conflicts.received, 0, learned)
}

// noteContext records which writes to key m had seen when it created version v. The argument vector
// is the version vector of m at that point, including v.
func (c *checker) noteContext(m sim.Machine, key store.Key, v, hidden store.Version, vector store.VersionVector) {
	conflicts := &c.state[m.Index()].conflicts
	h := c.keyHistory(key)
	known := conflicts.context(h)
	origin := c.originNumber(v.Origin)
	seq := vector.At(v.Origin)
	if i, wrote := slices.BinarySearch(h.origins, origin); !wrote {
		h.origins = slices.Insert(h.origins, i, origin)
	}
	covered := &causalHistory{}
	for _, o := range h.origins {
		if seq := vector.At(c.origins[o]); seq > 0 {
			covered.latest = append(covered.latest, originSeq{origin: o, seq: uint32(seq)})
		}
	}
	known.possible = known.possible.merge(covered)
	c.writes[v].context = writeContext{
		seq:      seq,
		hidden:   hidden,
		certain:  known.certain,
		possible: known.possible,
		revealed: known.certain.merge(&causalHistory{latest: []originSeq{{origin: origin, seq: uint32(seq)}}}),
	}
	conflicts.touched = append(conflicts.touched, h)
}

// conflictResolved checks that a write which m reports as lost was really overwritten by a
// concurrent write.
func (c *checker) conflictResolved(m sim.Machine, e node.ConflictResolved) {
	conflicts := &c.state[m.Index()].conflicts
	loser, winner := *c.contextOf(e.Loser), c.contextOf(e.Winner)
	if w, seq := c.forgottenWrite(e.Loser); w != nil { // it has arrived again
		loser = writeContext{seq: seq, lost: w.lost}
		w.lost = true
	} else {
		c.contextOf(e.Loser).lost = true
	}
	if !loser.lost {
		c.stats.Conflicts++
	}
	if w, _ := c.forgottenWrite(e.Winner); w != nil {
		c.violated(sim.ConflictsReported, m, "reports that %v of %v has won, although it has long had a newer write", e.Winner, e.Key)
	}
	conflicts.lost[e.Loser] = true
	conflicts.recent = append(conflicts.recent, e)
	if e.Loser.Compare(e.Winner) >= 0 {
		c.violated(sim.ConflictsReported, m, "reports that %v lost to %v, which is not newer", e.Loser, e.Winner)
	}
	if e.Uncertain || e.Loser == winner.hidden {
		return
	}
	if known := winner.certain.at(c.originNumber(e.Loser.Origin)); uint64(known) >= loser.seq {
		c.violated(sim.ConflictsReported, m, "reports that %v of %v lost to %v, although the winner's origin knew it",
			e.Loser, e.Key, e.Winner)
	}
}

// checkConflicts checks, for each key that may have changed in the new read view of m, that m
// reported any conflict.
func (c *checker) checkConflicts(m sim.Machine) {
	conflicts := &c.state[m.Index()].conflicts
	for _, e := range conflicts.recent {
		known := conflicts.context(c.keyHistory(e.Key))
		known.certain = known.certain.merge(c.contextOf(e.Loser).revealed)
	}
	conflicts.recent = conflicts.recent[:0]

	for _, h := range conflicts.touched {
		current := shows(m, h.key)
		if current == nil {
			continue // the batch that has the entry has not been applied yet
		}
		c.checkResurrection(m, current)
		known := conflicts.context(h)
		old := known.held
		if old == current {
			continue // the entry has already been accounted for
		}
		known.held = current
		known.certain = known.certain.merge(c.contextOf(current.Version).revealed)

		replacedSilently := old != nil && old.Version != current.Version && !conflicts.lost[old.Version]
		if replacedSilently && c.isConflict(h, old, current) && !c.unawareOfRemoval(m, old) {
			c.violated(sim.ConflictsReported, m, "replaces %s with the concurrent write %s, but does not report a conflict",
				c.describe(old), c.describe(current))
		}
	}
	conflicts.touched = conflicts.touched[:0]
}

// isConflict reports whether old was certainly overwritten without being seen: neither the writer
// of current nor the writer of any version between the two can have known it.
func (c *checker) isConflict(h *keyHistory, old, current *store.Entry) bool {
	if old.Version.Timestamp.Compare(c.timeline.stable) <= 0 {
		return false // every member had it, so causal contexts need not list it
	}
	origin := c.originNumber(old.Version.Origin)
	for _, w := range h.versions[h.after(old.Version):] {
		if w.Version.Compare(current.Version) > 0 {
			break
		}
		if uint64(c.contextOf(w.Version).possible.at(origin)) >= old.Seq {
			return false
		}
	}
	return true
}

// unawareOfRemoval reports whether e was discarded by a removal that m did not yet know about in
// its last step.
func (c *checker) unawareOfRemoval(m sim.Machine, e *store.Entry) bool {
	return c.isDiscarded(idOf(e)) && !c.state[m.Index()].epoch.IsDiscarded(e.Version.Origin, e.Seq)
}

// resetContexts resets the record of which writes m has definitely seen. It does so after a crash,
// for each key whose entry on disk differs from the one that m last showed.
func (c *checker) resetContexts(m sim.Machine) {
	conflicts := &c.state[m.Index()].conflicts
	for _, h := range c.histories {
		known := conflicts.context(h)
		stored := entryOf(m.Disk(), h.key)
		if known.held == nil || (stored != nil && sameEntry(stored, known.held)) {
			continue
		}
		known.held = stored
		known.certain = nil
		if stored != nil {
			known.certain = c.contextOf(stored.Version).revealed
		}
	}
}

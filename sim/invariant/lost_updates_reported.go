package invariant

import (
	"cmp"
	"math"
	"slices"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// LostUpdatesReported (C9): a write that a concurrent one overwrote is reported, and no other.

// A causalHistory is the writes of one key that a node knows: the last of each origin, and all before
// that. It is never changed, so that machines that know the same share one; nil is none.
type causalHistory struct{ latest []originSeq }

// An originSeq is a write of an origin, by originNumber.
type originSeq struct{ origin, seq uint32 }

// at returns the last write of an origin in l, 0 if there is none.
func (l *causalHistory) at(origin uint32) uint32 {
	if l == nil {
		return 0
	}
	if i, ok := slices.BinarySearchFunc(l.latest, origin, func(w originSeq, o uint32) int { return cmp.Compare(w.origin, o) }); ok {
		return l.latest[i].seq
	}
	return 0
}

// merge returns what l and m are together.
func (l *causalHistory) merge(m *causalHistory) *causalHistory {
	switch {
	case l == m || l.covers(m):
		return l
	case m.covers(l):
		return m
	}
	a, b := l.latest, m.latest
	both := make([]originSeq, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		switch {
		case a[0].origin < b[0].origin:
			both, a = append(both, a[0]), a[1:]
		case a[0].origin > b[0].origin:
			both, b = append(both, b[0]), b[1:]
		default:
			both, a, b = append(both, originSeq{a[0].origin, max(a[0].seq, b[0].seq)}), a[1:], b[1:]
		}
	}
	return &causalHistory{slices.Clip(append(append(both, a...), b...))}
}

// covers reports whether l has all that is in m.
func (l *causalHistory) covers(m *causalHistory) bool {
	if m == nil {
		return true
	}
	if l == nil || len(l.latest) < len(m.latest) {
		return false
	}
	a := l.latest
	for _, b := range m.latest {
		for len(a) > 0 && a[0].origin < b.origin {
			a = a[1:]
		}
		if len(a) == 0 || a[0].origin != b.origin || a[0].seq < b.seq {
			return false
		}
	}
	return true
}

// A conflictLog is what a machine has reported lost updates, and what it knows of keys.
type conflictLog struct {
	keys    []keyContext           // by the number of a key's history; the last may be missing
	touched []*keyHistory          // since the last read view
	lost    map[store.Version]bool // by loser, since the disk is there
	fresh   []node.UpdateLost      // reported since the last read view

	received   []receivedEntry // in the open step, in their order
	lastTicket node.Ticket     // of a write
}

// A keyContext is what a machine knows of one key.
type keyContext struct {
	held     *store.Entry   // shown by the last read view, nil for none
	certain  *causalHistory // shown by the machine, reported by it as lost, or known to the writer of such a write
	possible *causalHistory // reached the machine, or covered
}

func (t *conflictLog) context(h *keyHistory) *keyContext {
	for h.number >= len(t.keys) {
		t.keys = append(t.keys, keyContext{})
	}
	return &t.keys[h.number]
}

// A writeContext is write seq of an origin, and what the origin knew of its key by then.
type writeContext struct {
	seq      uint64
	certain  *causalHistory
	possible *causalHistory // with the write itself
	shown    *causalHistory // surely with the write itself
	hidden   store.Version  // known to the origin, but a profile hid it from the client
	lost     bool           // a machine reported that it is
}

// originNumber returns a short name for an origin.
func (c *checker) originNumber(o store.Origin) uint32 {
	n, known := c.originNumbers[o]
	if !known {
		n = uint32(len(c.origins))
		c.originNumbers[o] = n
		c.origins = append(c.origins, o)
	}
	return n
}

// A receivedEntry reached a machine in the open step, after the write with that ticket.
type receivedEntry struct {
	after node.Ticket
	entry *store.Entry
}

const allTickets = node.Ticket(math.MaxUint64)

// entryReceived notes that e reached m. Its node takes all inputs of a step at once, in their order.
func (c *checker) entryReceived(m sim.Machine, e *store.Entry) {
	t := &c.state[m.Index()].conflicts
	t.received = append(t.received, receivedEntry{t.lastTicket, e})
}

// learnBefore makes m know the entries that its node had taken when it gave w a version.
func (c *checker) learnBefore(m sim.Machine, w *sim.ClientWrite) {
	if w.Large {
		c.learn(m, allTickets)
	} else {
		c.learn(m, w.Ticket)
	}
}

// learn makes m know the entries that came before the write with that ticket.
func (c *checker) learn(m sim.Machine, before node.Ticket) {
	t := &c.state[m.Index()].conflicts
	for len(t.received) > 0 && t.received[0].after < before {
		e := t.received[0].entry
		t.received = t.received[1:]
		h := c.keyHistory(e.Key)
		l := t.context(h)
		l.possible = l.possible.merge(c.contexts[e.Version].possible)
		t.touched = append(t.touched, h)
	}
}

// noteContext notes what m knew of key when it made v. Vector is what it covered, v included.
func (c *checker) noteContext(m sim.Machine, key store.Key, v, hidden store.Version, vector store.VersionVector) {
	t, h := &c.state[m.Index()].conflicts, c.keyHistory(key)
	l, origin, seq := t.context(h), c.originNumber(v.Origin), vector.At(v.Origin)
	if i, wrote := slices.BinarySearch(h.origins, origin); !wrote {
		h.origins = slices.Insert(h.origins, i, origin)
	}
	covered := &causalHistory{}
	for _, o := range h.origins {
		if seq := vector.At(c.origins[o]); seq > 0 {
			covered.latest = append(covered.latest, originSeq{o, uint32(seq)})
		}
	}
	l.possible = l.possible.merge(covered)
	c.contexts[v] = writeContext{seq: seq, hidden: hidden, certain: l.certain, possible: l.possible, shown: l.certain.merge(&causalHistory{[]originSeq{{origin, uint32(seq)}}})}
	t.touched = append(t.touched, h)
}

// updateLost checks that an update that m tells of was lost.
func (c *checker) updateLost(m sim.Machine, e node.UpdateLost) {
	t := &c.state[m.Index()].conflicts
	if k := c.contexts[e.Loser]; !k.lost {
		k.lost = true
		c.contexts[e.Loser] = k
		c.stats.LostUpdates++
	}
	t.lost[e.Loser] = true
	t.fresh = append(t.fresh, e)
	if e.Loser.Compare(e.Winner) >= 0 {
		c.violated(sim.LostUpdatesReported, m, "tells that %v lost to %v, which is not above it", e.Loser, e.Winner)
	}
	if !e.Uncertain && e.Loser != c.contexts[e.Winner].hidden && uint64(c.contexts[e.Winner].certain.at(c.originNumber(e.Loser.Origin))) >= c.contexts[e.Loser].seq {
		c.violated(sim.LostUpdatesReported, m, "tells that %v of %v was lost to %v, whose origin had known it", e.Loser, e.Key, e.Winner)
	}
}

// checkLostUpdates looks at the keys that the new read view of m may show otherwise than the last.
func (c *checker) checkLostUpdates(m sim.Machine) {
	t := &c.state[m.Index()].conflicts
	for _, e := range t.fresh {
		l := t.context(c.keyHistory(e.Key))
		l.certain = l.certain.merge(c.contexts[e.Loser].shown)
	}
	t.fresh = nil
	for _, h := range t.touched {
		now := shows(m, h.key)
		if now == nil {
			continue // the batch waits
		}
		c.checkResurrection(m, now)
		l := t.context(h)
		old := l.held
		l.held, l.certain = now, l.certain.merge(c.contexts[now.Version].shown)
		if old != nil && old.Version != now.Version && !t.lost[old.Version] && c.isLostUpdate(m, old, now) && !c.unawareOfRemoval(m, old) {
			c.violated(sim.LostUpdatesReported, m, "gave up %s for %s, whose origin had not known it, and did not tell", describe(old), describe(now))
		}
	}
	t.touched = t.touched[:0]
}

// isLostUpdate reports whether neither the origin of now nor that of any write between the two can
// have known old.
func (c *checker) isLostUpdate(m sim.Machine, old, now *store.Entry) bool {
	if old.Version.Timestamp.Compare(c.timeline.stable) <= 0 {
		return false // every member had it, and may have forgotten it
	}
	origin := c.originNumber(old.Version.Origin)
	for _, n := range c.keyHistory(old.Key).versions {
		between := n.Version.Compare(old.Version) > 0 && n.Version.Compare(now.Version) <= 0
		if between && uint64(c.contexts[n.Version].possible.at(origin)) >= old.Seq {
			return false
		}
	}
	return true
}

// unawareOfRemoval reports whether e was discarded, and m, whose node was removed, did not know that
// in its last step.
func (c *checker) unawareOfRemoval(m sim.Machine, e *store.Entry) bool {
	return c.isDiscarded(idOf(e)) && !c.state[m.Index()].epoch.IsDiscarded(e.Version.Origin, e.Seq)
}

// resetContexts makes m know of each key what its disk holds, where that is not what it had shown.
func (c *checker) resetContexts(m sim.Machine) {
	t := &c.state[m.Index()].conflicts
	for _, h := range c.histories {
		l := t.context(h)
		now := entryOf(m.Disk(), h.key)
		if l.held == nil || now != nil && sameEntry(now, l.held) {
			continue
		}
		l.held, l.certain = now, nil
		if now != nil {
			l.certain = c.contexts[now.Version].shown
		}
	}
}

package invariant

import (
	"errors"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// SessionOrder (C8): a client with a bookmark reads its own writes, and never reads backwards. Nor is
// it shown less than what the writer of anything that it read had seen. The history says whether it
// was (clients.go). This file records sessions there, and checks their bookmarks.

// A session is a client with a bookmark.
type session struct {
	number uint32           // in the history; see restartSession
	given  store.Bookmark   // the last one
	shown  []store.Bookmark // what the present answer adds to that
}

// A sessionWrite is a write that has no version yet.
type sessionWrite struct {
	session uint32 // in the history
	at      time.Duration
}

// restartSession frees s of its past. The history takes it for a new session, whose number leaves the
// same remainder.
func (c *checker) restartSession(s *session) { s.number += uint32(c.cfg.Sessions) }

// SessionServed checks that b names no discarded write that m does not hold.
func (c *checker) SessionServed(m sim.Machine, session int, b store.Bookmark) {
	for _, dot := range b.Dots {
		if c.epoch.DiscardsAny(dot.Origin, dot.Seq) && m.ReadView().Vector.At(dot.Origin) < dot.Seq {
			c.violated(sim.SessionOrder, m, "serves session %d, whose bookmark names write %d of %v, which is lost", session, dot.Seq, dot.Origin)
		}
	}
}

// SessionRead records what m shows a session of key. If that is nothing because m has collected a
// deletion, no other machine may show the session what the deletion had hidden.
func (c *checker) SessionRead(m sim.Machine, session int, key store.Key, held *store.Entry) {
	s, h := &c.sessions[session], c.keyHistory(key)
	op := c.readOp(m, h, held)
	op.Session = s.number
	if held == nil {
		op.CollectedThrough = c.collected(h, m.ReadView().Stable).Timestamp
		s.shown = append(s.shown, store.Bookmark{Through: op.CollectedThrough})
	} else if w := c.writes[held.Version]; w != nil {
		s.shown = append(s.shown, idOf(held).bookmark(), w.bookmark)
	}
	c.clients.Add(op)
}

// SessionListed records a list as a read of each key from start on and before end, shown or not.
func (c *checker) SessionListed(m sim.Machine, session int, start, end store.Key, held []*store.Entry) {
	c.sortedKeys.Ascend(&keyHistory{key: start}, func(h *keyHistory) bool {
		switch {
		case h.key.Compare(end) >= 0:
			return false
		case len(held) > 0 && held[0].Key == h.key:
			c.SessionRead(m, session, h.key, held[0])
			held = held[1:]
		default:
			c.SessionRead(m, session, h.key, nil)
		}
		return true
	})
}

// SessionWrites notes when a session asks for a write. It may have given up when that gets a version.
func (c *checker) SessionWrites(id sim.OperationID) {
	c.clients.asked[id] = sessionWrite{c.sessions[id.Client-c.cfg.Nodes].number, c.cluster.Now()}
}

// SessionWrote takes in that a session knows of its write.
func (c *checker) SessionWrote(session int, key store.Key, v store.Version) {
	s := &c.sessions[session]
	s.shown = append(s.shown, c.keyHistory(key).id(v).bookmark())
	if w := c.writes[v]; w != nil { // else Replied has objected
		w.heard = true
	}
}

// bookmark returns one that names only w, without the help of the code under test.
func (w writeID) bookmark() store.Bookmark {
	return store.Bookmark{Dots: []store.SeenWrite{{Dot: store.Dot{Origin: w.Origin, Seq: w.seq}, Timestamp: w.Timestamp}}}
}

// BookmarkGiven checks that b covers the last bookmark, the answer, and the bookmarks of its writers.
// Otherwise a machine that lacks some of that could not tell.
func (c *checker) BookmarkGiven(m sim.Machine, session int, b store.Bookmark) {
	s := &c.sessions[session]
	for _, seen := range append(s.shown, s.given) {
		if consistency.CompareBookmarks(seen, b) == consistency.NotCovered {
			c.violated(sim.SessionOrder, m, "gives session %d a bookmark that does not cover %v, which the session has seen", session, seen)
		}
	}
	s.given, s.shown = b, s.shown[:0]
}

// releaseSessions frees the sessions that may have seen one of lost, which a crash took back, of those
// writes. Each is restarted, and reads again every version that it had seen and that is left.
func (c *checker) releaseSessions(lost []writeID) {
	restarted := map[uint32]uint32{}
	for i := range c.sessions {
		s := &c.sessions[i]
		if slices.ContainsFunc(lost, func(w writeID) bool {
			return consistency.CompareBookmarks(w.bookmark(), s.given) == consistency.Covered
		}) {
			before := s.number
			c.restartSession(s)
			restarted[before] = s.number
		}
	}
	if len(restarted) == 0 {
		return
	}
	readAgain := func(op consistency.Op) {
		if number, ok := restarted[op.Session]; ok && c.histories[op.Key].id(op.Version).seq > 0 && !c.isRolledBack(c.writes[op.Version].bookmark) {
			op.Session, op.Kind, op.Invoked = number, consistency.Get, op.Returned
			c.clients.Add(op)
		}
	}
	for i := range uint32(c.clients.Len()) {
		readAgain(c.clients.Op(i))
	}
	for _, w := range c.clients.writes {
		if w.heard {
			readAgain(w.Op)
		}
	}
}

// BookmarkLost checks that b names a write that was lost. Every other acknowledged write survives.
func (c *checker) BookmarkLost(m sim.Machine, session int, b store.Bookmark, why error) {
	if !errors.Is(why, node.ErrBookmarkLost) || !c.namesDiscarded(b) && !c.isRolledBack(b) {
		c.violated(sim.SessionOrder, m, "tells session %d that its bookmark is lost: %v", session, why)
	}
	c.restartSession(&c.sessions[session])
	c.sessions[session].given = store.Bookmark{}
}

// namesDiscarded reports whether b names a discarded write. Every bookmark from before a recovery
// counts as one that does.
func (c *checker) namesDiscarded(b store.Bookmark) bool {
	if !b.IsZero() && b.Stable.Compare(c.epoch.Recovery.Timestamp) < 0 {
		return true
	}
	return slices.ContainsFunc(b.Dots, func(s store.SeenWrite) bool { return c.epoch.DiscardsAny(s.Origin, s.Seq) })
}

// isRolledBack reports whether b names a write that a crash took back.
func (c *checker) isRolledBack(b store.Bookmark) bool {
	return slices.ContainsFunc(b.Dots, func(s store.SeenWrite) bool {
		left, cut := c.rolledBack[s.Origin]
		return cut && s.Seq > left
	})
}

package invariant

import (
	"errors"
	"slices"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// SessionOrder (C8): a client with a bookmark reads its own writes, and never reads backwards. Nor is
// it shown less than what the writer of anything that it read had seen.

// A fact is that a session cannot be shown less than this version of a key.
type fact struct {
	key     store.Key
	version store.Version
	how     string
}

// How a session came to a fact: the guarantees by their names.
const (
	wroteIt   = "had written (read your writes)"
	readIt    = "had read (monotonic reads)"
	sawGone   = "had seen gone (monotonic reads)"
	hadBefore = "was seen or written by a session before it wrote what this one read (writes follow reads, monotonic writes)"
)

// A causalPast is the facts of one session, by key.
type causalPast []fact

// causalPasts has the causal past of each session and of each of their writes.
type causalPasts struct {
	sessions []causalPast
	requests map[sim.OperationID]causalPast // of the session, when it asked for a write
	versions map[store.Version]causalPast   // the same, once the write has a version
}

func (p causalPast) find(key store.Key) (int, bool) {
	return slices.BinarySearchFunc(p, key, func(f fact, key store.Key) int { return f.key.Compare(key) })
}

// add takes in a fact, unless p has a greater one.
func (p *causalPast) add(f fact) {
	i, known := p.find(f.key)
	switch {
	case !known:
		*p = slices.Insert(*p, i, f)
	case f.version.Compare((*p)[i].version) > 0:
		(*p)[i] = f
	}
}

// SessionServed checks that b names no discarded write that m does not hold.
func (c *checker) SessionServed(m sim.Machine, session int, b store.Bookmark) {
	for _, dot := range b.Dots {
		if c.anyDiscarded(dot) && m.ReadView().Vector.At(dot.Origin) < dot.Seq {
			c.violated(sim.SessionOrder, m, "serves session %d, whose bookmark names write %d of %v, which is lost", session, dot.Seq, dot.Origin)
			break
		}
	}
}

// SessionRead checks what m shows a session of key. If that is nothing because m has collected a
// deletion, no other machine may show the session what the deletion had hidden.
func (c *checker) SessionRead(m sim.Machine, session int, key store.Key, held *store.Entry) {
	var found []*store.Entry
	if held != nil {
		found = append(found, held)
	}
	c.checkShown(m, session, key, store.Key{Namespace: key.Namespace, Name: key.Name + "\x00"}, found)
	if view := m.ReadView(); held == nil && !view.NeedsSnapshot {
		if gone := c.newest(key, view.Vector, view.Stable); gone != nil {
			c.pasts.sessions[session].add(fact{key, *gone, sawGone})
		}
	}
}

// SessionListed checks what m shows a session of the keys from start on and before end.
func (c *checker) SessionListed(m sim.Machine, session int, start, end store.Key, held []*store.Entry) {
	c.checkShown(m, session, start, end, held)
}

func (c *checker) checkShown(m sim.Machine, session int, start, end store.Key, held []*store.Entry) {
	past := &c.pasts.sessions[session]
	from, _ := past.find(start)
	through, _ := past.find(end)
	for _, f := range (*past)[from:through] {
		i, ok := slices.BinarySearchFunc(held, f.key, func(e *store.Entry, key store.Key) int { return e.Key.Compare(key) })
		if !ok && c.mayHoldNothing(m, f.key, f.version) && c.isCounted(c.keyHistory(f.key), f.version) {
			continue // what superseded it is gone too
		}
		if !ok || held[i].Version.Compare(f.version) < 0 {
			var shown *store.Entry
			if ok {
				shown = held[i]
			}
			lacks := missingWrite(m, f.key, f.version, shown)
			lacks.Session = session
			c.violatedMissing(sim.SessionOrder, m, lacks, "shows session %d %s for %v, whose version %v it %s", session, describe(shown), f.key, f.version, f.how)
			return
		}
	}
	for _, e := range held {
		past.add(fact{e.Key, e.Version, readIt})
		for _, f := range c.pasts.versions[e.Version] {
			f.how = hadBefore
			past.add(f)
		}
	}
}

// SessionWrites notes what a session has seen when it asks for a write.
func (c *checker) SessionWrites(id sim.OperationID) {
	c.pasts.requests[id] = slices.Clone(c.pasts.sessions[id.Client-c.cfg.Nodes])
}

// checkSessionWrite checks that the write of a session wins over what the session had seen.
func (c *checker) checkSessionWrite(m sim.Machine, w *sim.ClientWrite) {
	past := c.pasts.requests[w.ID]
	delete(c.pasts.requests, w.ID)
	c.pasts.versions[w.Version] = past
	if i, ok := past.find(w.Key); ok && w.Version.Compare(past[i].version) <= 0 {
		c.violatedMissing(sim.SessionOrder, m, &sim.MissingWrite{Machine: m.Index(), Key: w.Key, Version: w.Version, Found: past[i].version, Session: w.Session}, "makes %v of a write of session %d to %v, whose version %v it %s", w.Version, w.Session, w.Key, past[i].version, past[i].how)
	}
}

// SessionWrote takes in that a session knows of its write.
func (c *checker) SessionWrote(session int, key store.Key, v store.Version) {
	c.pasts.sessions[session].add(fact{key, v, wroteIt})
}

// BookmarkGiven checks that b says all that the session has seen. Otherwise a machine that lacks
// some of it could not tell.
func (c *checker) BookmarkGiven(m sim.Machine, session int, b store.Bookmark) {
	for _, f := range c.pasts.sessions[session] {
		seq := c.keyHistory(f.key).seq(f.version)
		if f.version.Timestamp.Compare(clock.Later(b.Through, b.Stable)) <= 0 || seq == 0 || c.isDiscarded(f.version, seq) {
			continue
		}
		if !slices.ContainsFunc(b.Dots, func(s store.SeenWrite) bool { return s.Origin == f.version.Origin && s.Seq >= seq }) {
			c.violated(sim.SessionOrder, m, "gives session %d a bookmark that does not say of %v the version %v, which it %s", session, f.key, f.version, f.how)
			break
		}
	}
}

// BookmarkLost checks that b names a write that was lost. Every other acknowledged write survives.
func (c *checker) BookmarkLost(m sim.Machine, session int, b store.Bookmark, why error) {
	if !errors.Is(why, node.ErrBookmarkLost) || !c.namesDiscarded(b) && !c.isRolledBack(b) {
		c.violated(sim.SessionOrder, m, "tells session %d that its bookmark is lost: %v", session, why)
	}
	c.pasts.sessions[session] = nil
}

// namesDiscarded reports whether b names a discarded write.
func (c *checker) namesDiscarded(b store.Bookmark) bool {
	return slices.ContainsFunc(b.Dots, c.anyDiscarded)
}

// isRolledBack reports whether b names a write that a crash took back.
func (c *checker) isRolledBack(b store.Bookmark) bool {
	return slices.ContainsFunc(b.Dots, func(s store.SeenWrite) bool {
		left, cut := c.rolledBack[s.Origin]
		return cut && s.Seq > left
	})
}

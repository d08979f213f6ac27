package clockcheck

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// The pause between two polls doubles from minPause to maxPause. The first pauses are short because
// clocks that step together do not step at the same instant. maxPause plus a round trip is how long
// a node takes to learn that other clocks have been corrected.
const (
	minPause = 400 * time.Millisecond
	maxPause = 3 * time.Second
)

// A standing says how the local clock fares in a vote. Greater values are worse.
type standing uint8

const (
	undisputed standing = iota
	disputed            // some peer contradicts it, or it needs a majority
	outvoted
)

// A pollSchedule says when the next poll is due.
type pollSchedule struct {
	standing standing      // as of the last call of isDue
	polled   bool          // whether there has been a poll; it may have been at the time 0
	last     time.Duration // the Reading.Mono of the last poll
	pause    time.Duration // from then until the next one
}

// isDue reports whether to poll now, and if so schedules the next poll. The pauses start anew when
// the standing gets worse, but a clock at the edge of the tolerance never shortens minPause.
func (s *pollSchedule) isDue(now time.Duration, current standing) bool {
	if current > s.standing {
		s.pause = 0
	}
	s.standing = current
	if current == undisputed || (s.polled && now-s.last < max(s.pause, minPause)) {
		return false
	}
	s.polled = true
	s.last = now
	s.pause = min(max(2*s.pause, minPause), maxPause)
	return true
}

// Poll records the outcome of the vote, and returns the peers that the caller must now ask for
// their clocks. The caller calls it in every step, and passes the responses to AddProbe.
//
// While all clocks agree, Poll returns no peers, unless seeksMajority is set. Otherwise it returns
// all of them from time to time, except those whose readings agree with the local clock and are far
// from expiring.
func (t *Table) Poll(now clock.Reading, seeksMajority bool) []store.NodeID {
	votes := t.tally(now)
	current := undisputed
	switch {
	case votes.skew != 0:
		current = outvoted
	case votes.ahead+votes.behind > 0, seeksMajority:
		current = disputed
	}
	if current != outvoted {
		t.recordNotOutvoted(now, *votes)
	}

	if !t.polls.isDue(now.Mono, current) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(t.peers.IDs()), func(id store.NodeID) bool {
		i, known := t.find(id)
		return known && now.Mono-t.readings[i].heardAt < lifetime/2 && !t.contradicts(t.readings[i].offset(now))
	})
}

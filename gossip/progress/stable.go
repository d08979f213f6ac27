package progress

import "hearsay/clock"

// Votes lists the members of an epoch whose resolved timestamps have reached At. Once that is true
// of all members, At becomes the stable timestamp. A node hears from most members only indirectly,
// so each node passes on all votes that it knows.
type Votes struct {
	At clock.Timestamp
	// Have has one bit for each member, in the order of the epoch's members, starting with the
	// lowest bit of the first byte.
	Have []byte
}

// VoteBytes returns the length of Votes.Have for the given number of members.
func VoteBytes(members int) int { return (members + 7) / 8 }

// Stable returns the stable timestamp: every member has every write at or below it. It is zero if
// none is known.
func (t *Table) Stable() clock.Timestamp { return t.stable }

// Votes returns the votes for the next stable timestamp, or nil if none is due.
func (t *Table) Votes() *Votes { return t.votes }

// DropVotes clears the votes. A node that needs a snapshot calls it, because it takes no part in
// the next stable timestamp.
func (t *Table) DropVotes() { t.votes = nil }

// NoteResolved records that the resolved timestamp of member i is at least c.
func (t *Table) NoteResolved(i int, c clock.Timestamp) {
	t.resolved[i] = clock.Later(t.resolved[i], c)
}

// Count records the votes v, which must be for the current epoch.
func (t *Table) Count(v *Votes) {
	if v == nil || len(v.Have) != VoteBytes(len(t.members)) {
		return
	}
	for i := range t.members {
		if v.Have[i/8]&(1<<(i%8)) != 0 {
			t.NoteResolved(i, v.At)
		}
	}
}

// Stabilize raises the stable timestamp to the lowest resolved timestamp of any member, but no
// higher than latest, and rounded down to a multiple of step nanoseconds. It reports whether the
// timestamp rose.
func (t *Table) Stabilize(latest clock.Timestamp, step clock.Time) bool {
	t.NoteResolved(t.self, t.own)
	t.votes = nil
	goal := floor(clock.Earlier(latest, t.own), step)
	if goal.Compare(t.stable) <= 0 {
		return false
	}
	least := goal
	for _, c := range t.resolved {
		least = clock.Earlier(least, c)
	}
	raised := t.SetStable(floor(least, step))
	if goal.Compare(t.stable) > 0 {
		t.votes = t.vote(goal)
	}
	return raised
}

// SetStable raises the stable timestamp to c, and reports whether it rose.
func (t *Table) SetStable(c clock.Timestamp) bool {
	if c.Compare(t.stable) <= 0 {
		return false
	}
	t.stable = c
	return true
}

// vote returns the votes of the members that are known to have resolved at.
func (t *Table) vote(at clock.Timestamp) *Votes {
	v := &Votes{At: at, Have: make([]byte, VoteBytes(len(t.members)))}
	for i, c := range t.resolved {
		if c.Compare(at) >= 0 {
			v.Have[i/8] |= 1 << (i % 8)
		}
	}
	return v
}

// floor rounds c down to a multiple of step.
func floor(c clock.Timestamp, step clock.Time) clock.Timestamp {
	return clock.Timestamp{Wall: c.Wall / step * step}
}

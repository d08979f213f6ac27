package progress

import (
	"slices"

	"hearsay/clock"
)

// leastAcked returns the timestamp up to which this node has every write that any member acknowledged at
// level `region`.
//
// For most members this node knows that from the member's own closed timestamp. For an unresponsive
// member it can rely on another node that vouches for it (see Vouch), but only for a minority of the
// members.
//
// That limit guards against a new member that this node has not heard of. A majority admitted the new
// member before it acknowledged any write, and closed no timestamps while the admission was pending. At
// least one node of that majority is counted here by its own closed timestamp, which keeps the result
// below the new member's writes.
func (t *Table) leastAcked() clock.Timestamp {
	if !t.apart {
		return t.least
	}
	t.apart = false
	least := t.acked[0]
	for i, a := range t.acked {
		least = clock.Earlier(least, a)
		t.apart = t.apart || a.Compare(t.complete[i]) > 0
	}
	majority, behind := len(t.members)/2+1, 0
	for _, c := range t.complete {
		if c.Compare(least) < 0 {
			behind++
		}
	}
	if behind < majority {
		return least
	}
	own := slices.Clone(t.complete)
	slices.SortFunc(own, clock.Timestamp.Compare)
	return own[majority-1]
}

// AckedThrough returns a lower bound on the sender's Table.AckedThrough, in an epoch with the given
// number of members. It is zero if r has no such information.
func (r *Report) AckedThrough(members int) clock.Timestamp {
	if r == nil || len(r.Acked) != LagBytes(members) || len(r.Lags) != len(r.Acked) {
		return clock.Timestamp{}
	}
	var most byte
	for i := range members {
		most = max(most, lag(r.Acked, i))
	}
	behind := 0 // counts the members for which the sender relies on vouching; see leastAcked
	for i := range members {
		if lag(r.Lags, i) > most {
			behind++
		}
	}
	if behind > members/2 {
		return clock.Timestamp{}
	}
	return clock.Timestamp{Wall: r.walls()[most]}
}

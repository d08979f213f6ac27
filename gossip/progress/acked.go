package progress

import "hearsay/clock"

// leastAcked returns the timestamp up to which this node has every write that any member
// acknowledged at level `region`.
//
// For most members this node knows that from the member's own closed timestamp. For an unresponsive
// member it can rely on another node that vouches for it (see Vouch), but only for a minority of
// the members.
//
// That limit guards against a new member that this node has not heard of. A majority admitted the
// new member before it acknowledged any write, and closed no timestamps while the admission was
// pending. At least one node of that majority is counted here by its own closed timestamp, which
// keeps the result below the new member's writes.
func (t *Table) leastAcked() clock.Timestamp {
	least := t.acked.least()
	majority := len(t.members)/2 + 1
	if t.complete.countBelow(least) < majority {
		return least
	}
	return t.complete.sorted()[majority-1]
}

// AckedThrough returns a lower bound on the sender's Table.AckedThrough, in an epoch with the given
// number of members. It is zero if r has no such information.
func (r *Report) AckedThrough(members int) clock.Timestamp {
	if r == nil || len(r.Acked) != LagBytes(members) || len(r.Lags) != len(r.Acked) {
		return clock.Timestamp{}
	}
	var most byte
	for _, pair := range r.Acked { // an unused half of the last byte is 0
		most = max(most, pair&lagMask, pair>>lagBits)
	}
	behind := 0 // counts the members for which the sender relies on vouching; see leastAcked
	for _, pair := range r.Lags {
		if pair&lagMask > most {
			behind++
		}
		if pair>>lagBits > most {
			behind++
		}
	}
	if behind > members/2 {
		return clock.Timestamp{}
	}
	return clock.Timestamp{Wall: r.units()[most] * lagUnit}
}

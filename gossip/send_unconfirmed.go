package gossip

import "time"

// maxUnconfirmed limits the unconfirmed batches that are tracked separately for one relay.
const maxUnconfirmed = 1024

// unconfirmedPushes lists the batches of this node's writes that a relay is not known to have
// applied. An echo is not enough for that, because the relay may have rejected a batch.
type unconfirmedPushes struct {
	batches    []pushedBatch // in the order of their rows
	applied    uint64        // the last row that the relay has applied
	progressAt time.Duration // when applied last advanced
}

// unconfirmedAt returns the list of p, which it creates at the first use.
func unconfirmedAt(p *peer) *unconfirmedPushes {
	if p.pushes == nil {
		p.pushes = &unconfirmedPushes{}
	}
	return p.pushes
}

// A pushedBatch is a batch that awaits the relay's confirmation.
type pushedBatch struct {
	rows   Span
	sentAt time.Duration
	timed  bool // the relay can confirm it on arrival, because no row below it is missing
}

// Add records a batch. A hedge of earlier rows, or a batch beyond the limit, extends the known
// ones.
func (u *unconfirmedPushes) Add(now time.Duration, rows Span) {
	batch := pushedBatch{rows: rows, sentAt: now, timed: rows.From <= u.applied}
	if len(u.batches) > 0 {
		first, last := &u.batches[0], &u.batches[len(u.batches)-1]
		if rows.From < last.rows.Through || len(u.batches) == maxUnconfirmed {
			first.rows.From = min(first.rows.From, rows.From)
			last.rows.Through = max(last.rows.Through, rows.Through)
			last.timed = false
			return
		}
		batch.timed = last.timed
	}
	u.batches = append(u.batches, batch)
}

// Confirm drops the batches up to the row applied, and reports whether there were any. rtt is the
// round trip that the last of them has taken, or 0 if it had to wait for other rows.
func (u *unconfirmedPushes) Confirm(now time.Duration, applied uint64) (rtt time.Duration, confirmed bool) {
	if applied > u.applied {
		u.applied = applied
		u.progressAt = now
	}
	for len(u.batches) > 0 && u.batches[0].rows.Through <= applied {
		rtt = 0
		confirmed = true
		if u.batches[0].timed {
			rtt = now - u.batches[0].sentAt
		}
		u.batches = u.batches[1:]
	}
	return rtt, confirmed
}

// Rows returns a span that includes all unconfirmed rows, or false if there are none.
func (u *unconfirmedPushes) Rows() (Span, bool) {
	if len(u.batches) == 0 {
		return Span{}, false
	}
	return Span{From: u.batches[0].rows.From, Through: u.batches[len(u.batches)-1].rows.Through}, true
}

// IdleSince returns the time since which the relay has made no progress. There must be unconfirmed
// rows.
func (u *unconfirmedPushes) IdleSince() time.Duration { return max(u.batches[0].sentAt, u.progressAt) }

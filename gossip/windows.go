package gossip

import (
	"slices"
	"time"

	"hearsay/store"
)

// pushWindows is the flow control for log batches that are pushed, that is, sent without a pull. It
// limits the unconfirmed bytes in flight to each peer to Config.FreshWindow.
type pushWindows struct {
	cfg *Config
	out *outbox
}

// A pushWindow lists the pushed batches that one peer has not confirmed, oldest first.
type pushWindow struct {
	batches     []pushedBatch
	bytes       int
	confirmedAt time.Duration // when the peer last confirmed a batch
}

// A pushedBatch describes the rows (from, through] of origin, which are in flight.
type pushedBatch struct {
	origin        store.Origin
	from, through uint64
	bytes         int
	sentAt        time.Duration
}

// IsOpen reports whether p can be pushed another batch.
func (w *pushWindows) IsOpen(p *peer) bool {
	return (p.window == nil || p.window.bytes < w.cfg.FreshWindow) && !p.needsSnapshot
}

// Push sends batch to p if its window is open, and reports whether it did. If not, p later notices the
// gap and pulls the rows.
func (w *pushWindows) Push(now time.Duration, p *peer, batch *LogBatch) bool {
	if !w.IsOpen(p) {
		return false
	}
	w.out.Send(p.ID, batch)
	if p.window == nil {
		p.window = &pushWindow{}
	}
	window, size := p.window, batch.Size()
	window.batches = append(window.batches, pushedBatch{origin: batch.Origin, from: batch.From, through: batch.Through(), bytes: size, sentAt: now})
	window.bytes += size
	return true
}

// Confirm drops the batches that p is now known to have applied. It reports whether there were any,
// and when the last of them was sent.
func (w *pushWindows) Confirm(now time.Duration, p *peer) (sentAt time.Duration, confirmed bool) {
	window := p.window
	if window == nil {
		return 0, false
	}
	window.batches = slices.DeleteFunc(window.batches, func(batch pushedBatch) bool {
		if p.AppliedThrough(batch.origin) < batch.through {
			return false
		}
		window.bytes -= batch.bytes
		sentAt, confirmed = batch.sentAt, true
		return true
	})
	if confirmed {
		window.confirmedAt = now
	}
	return sentAt, confirmed
}

// Oldest describes the oldest batch that p has not confirmed, if there is one. It returns the sequence
// number before the batch's first row, and the time since which p has made no progress on it.
func (w *pushWindows) Oldest(p *peer) (from uint64, idleSince time.Duration, exists bool) {
	window := p.window
	if window == nil || len(window.batches) == 0 {
		return 0, 0, false
	}
	return window.batches[0].from, max(window.batches[0].sentAt, window.confirmedAt), true
}

// RemovePeer drops the window of a peer whose connection broke.
func (w *pushWindows) RemovePeer(p *peer) { p.window = nil }

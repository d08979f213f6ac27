package gossip

import (
	"slices"
	"sort"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A collector removes what no node needs any more: what is at or below the stable timestamp, and
// rows beyond the bound on logs.
type collector struct {
	sweep sweep
	rows  int // of all logs
}

// A sweep removes what is at or below a stable timestamp. The logs lose their rows first, so that
// no row names an entry that is gone.
type sweep struct {
	stable clock.Timestamp // what is to be cleared
	logs   store.Origin    // those before it are trimmed …
	rows   bool            // … all of them
	done   bool
}

// sweeping reports whether there is something to remove. Only if not, two replicas with one stable
// timestamp hold the same.
func (e *Engine) sweeping() bool {
	return e.cfg.Sweep > 0 && (!e.Stable().IsZero() && (e.gc.sweep.stable != e.Stable() || !e.gc.sweep.done) || e.gc.rows > e.cfg.MaxRows)
}

// sweepNext removes a bounded part.
func (e *Engine) sweepNext() error {
	if e.cfg.Sweep == 0 {
		return nil
	}
	e.boundLogs()
	if e.Stable() != e.gc.sweep.stable {
		e.gc.sweep = sweep{stable: e.Stable()}
	}
	s := &e.gc.sweep
	switch {
	case s.done || s.stable.IsZero():
		return nil
	case !s.rows:
		return e.sweepLogs()
	}
	more := e.replica.Collect(s.stable, e.cfg.Sweep)
	s.done = !more
	return nil
}

// sweepLogs trims the next logs up to the stable timestamp.
func (e *Engine) sweepLogs() error {
	trimmed := 0
	for _, m := range e.replica.VersionVector() {
		if m.Origin.Compare(e.gc.sweep.logs) < 0 {
			continue
		}
		if trimmed++; trimmed > e.cfg.Sweep {
			e.gc.sweep.logs = m.Origin
			return nil
		}
		seq, err := e.lastStableRow(m)
		if err != nil {
			return err
		}
		e.trim(m.Origin, seq)
	}
	e.gc.sweep.rows = true
	return nil
}

// lastStableRow returns the last row of a log that is at or below the stable timestamp. Rows are in
// the order of their timestamps.
func (e *Engine) lastStableRow(m store.Dot) (uint64, error) {
	base := e.replica.Trimmed().At(m.Origin)
	var failed error
	n := sort.Search(e.logLength(m), func(i int) bool {
		rows, err := e.replica.Rows(m.Origin, base+uint64(i), 1)
		if err != nil {
			failed = err
		}
		// Rows of the open step cannot be read yet, and are younger.
		return len(rows) == 0 || rows[0].Timestamp.Compare(e.Stable()) > 0
	})
	return base + uint64(n), failed
}

// boundLogs trims the longest log if all together have too many rows.
func (e *Engine) boundLogs() {
	over := e.gc.rows - e.cfg.MaxRows
	if over <= 0 {
		return
	}
	var longest store.Dot
	most := 0
	for _, m := range e.replica.VersionVector() {
		if n := e.logLength(m); n > most {
			longest, most = m, n
		}
	}
	// Some more, so that not every step looks for the longest.
	cut := min(most, over+e.cfg.MaxRows/64)
	seq := longest.Seq - uint64(most-cut)
	if longest.Origin == e.own.origin {
		seq = min(seq, e.own.sentThrough) // the rest is sent first
	}
	e.trim(longest.Origin, seq)
}

// countRows notes that the log of origin has grown from row old to row seq.
func (e *Engine) countRows(origin store.Origin, old, seq uint64) {
	e.gc.rows += e.logLength(store.Dot{Origin: origin, Seq: seq}) - e.logLength(store.Dot{Origin: origin, Seq: old})
}

// logLength returns how many rows up to m its log has.
func (e *Engine) logLength(m store.Dot) int {
	return int(m.Seq - min(m.Seq, e.replica.Trimmed().At(m.Origin)))
}

func (e *Engine) trim(origin store.Origin, seq uint64) {
	base := e.replica.Trimmed().At(origin)
	if seq <= base {
		return
	}
	e.skipTrimmed(origin, seq)
	e.gc.rows -= e.logLength(store.Dot{Origin: origin, Seq: min(seq, e.replica.VersionVector().At(origin))})
	e.replica.Trim(origin, seq)
}

// skipTrimmed sends nothing more of origin's trimmed rows. A node that lacks them has to ask.
func (e *Engine) skipTrimmed(origin store.Origin, seq uint64) {
	for i := range e.relays.forwards {
		if s := &e.relays.forwards[i]; s.origin == origin {
			s.from = max(s.from, seq)
		}
	}
	if origin != e.own.origin {
		return
	}
	e.own.sentThrough = max(e.own.sentThrough, seq)
	for _, r := range e.peers.regions {
		r.sentThrough = max(r.sentThrough, seq)
	}
}

// isRemovable reports whether vector[i] is of an origin that no node needs to name any more,
// because everyone with that stable timestamp holds it to its end. All nodes of one epoch agree on
// it. There are two cases:
//
//   - its node was removed, and all that counts of it is below the stable timestamp;
//   - its node began a later origin at or below the stable timestamp. The node had closed all
//     former origins before that.
func isRemovable(epoch *membership.Epoch, vector store.VersionVector, i int, stable clock.Timestamp) bool {
	o := vector[i].Origin
	if beganBelow(o, stable) && epoch.IsCollectable(o, stable) {
		return true
	}
	return i+1 < len(vector) && vector[i+1].Origin.Node == o.Node && beganBelow(vector[i+1].Origin, stable)
}

// beganBelow reports whether origin began at or below stable, which may be unknown.
func beganBelow(origin store.Origin, stable clock.Timestamp) bool {
	return !stable.IsZero() && origin.Incarnation.Start.Compare(stable) <= 0
}

// Holds reports whether the replica holds origin's writes up to seq, or what superseded them. It
// held all of an origin that was removed.
func (e *Engine) Holds(origin store.Origin, seq uint64) bool {
	return e.replica.VersionVector().At(origin) >= seq || e.OriginRemoved(origin)
}

func (e *Engine) holdsAll(vector store.VersionVector) bool {
	return !slices.ContainsFunc(vector, func(m store.Dot) bool { return !e.Holds(m.Origin, m.Seq) })
}

// OriginRemoved reports whether origin was removed here: it began below the stable timestamp, and
// the replica does not name it.
func (e *Engine) OriginRemoved(origin store.Origin) bool {
	return e.cfg.Sweep > 0 && beganBelow(origin, e.Stable()) && e.replica.VersionVector().At(origin) == 0
}

// BelowStable reports whether a write with timestamp t may have been collected here.
func (e *Engine) BelowStable(t clock.Timestamp) bool {
	return e.cfg.Sweep > 0 && !e.Stable().IsZero() && t.Compare(e.Stable()) <= 0
}

// trimBelowStable trims the log up to the last row of f that is at or below the stable timestamp.
// No row may name an entry that was not merged.
func (e *Engine) trimBelowStable(f *LogBatch) {
	if n := e.rowsBelowStable(f); n > 0 {
		e.trim(f.Origin, f.From+uint64(n))
	}
}

// rowsBelowStable returns how many rows of f there are up to the last one at or below the stable
// timestamp.
func (e *Engine) rowsBelowStable(f *LogBatch) int {
	n := len(f.Rows)
	for n > 0 && !e.BelowStable(f.Rows[n-1].Timestamp) {
		n--
	}
	return n
}

// removeOrigins removes the origins that no node needs to name any more.
func (e *Engine) removeOrigins() {
	if e.cfg.Sweep == 0 {
		return
	}
	vector := e.replica.VersionVector().Clone()
	for i, m := range vector {
		if !isRemovable(e.membership.Epoch(), vector, i, e.Stable()) {
			continue
		}
		e.trim(m.Origin, m.Seq)
		e.replica.RemoveOrigin(m.Origin)
		e.status.hash -= HashDot(m.Origin, m.Seq)
		e.status.moved.Reset(m.Origin, 0)
		e.applied.forgetOutOfOrder(m.Origin)
		e.gaps = slices.DeleteFunc(e.gaps, func(l gap) bool { return l.origin == m.Origin })
		e.stopSending(m.Origin)
		for _, p := range e.peers.all {
			p.due.received.Reset(m.Origin, 0)
		}
		e.replica.Observe(OriginRemoved{Origin: m.Origin})
	}
}

// prune removes from what p is known to hold the origins that p itself has removed. Then both have
// one hash.
func (p *peer) prune(epoch *membership.Epoch) {
	if !p.held.prunable {
		return
	}
	p.held.prunable = false
	var removed store.VersionVector
	for i, m := range p.held.vector {
		if isRemovable(epoch, p.held.vector, i, p.held.stable) {
			removed = append(removed, m)
		}
	}
	for _, m := range removed {
		p.held.vector.Reset(m.Origin, 0)
		p.held.hash -= HashDot(m.Origin, m.Seq)
	}
}

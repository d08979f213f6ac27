package gossip

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// rejectReason returns why f is not applied, empty if it is. No member accepts a write of a removed
// node that does not count.
func (e *Engine) rejectReason(f *LogBatch) string {
	cutoff, hasCutoff := e.membership.Epoch().Cutoff(f.Origin)
	switch {
	case !e.membership.IsMember():
		return "log batch for a node that is no member yet"
	case f.hasOldEntry():
		return "log batch with an entry that is older than its row"
	case e.membership.RejectsWrites(f.Origin.Node):
		return "log batch of a node that is being removed"
	case hasCutoff && f.Through() > cutoff:
		return "log batch past the last write of a removed node that counts"
	case slices.ContainsFunc(f.Entries, e.RejectsEntry):
		return "log batch with an entry of a removed node"
	}
	return ""
}

// hasOldEntry reports whether an entry is older than a row that names it. The receiver would cover a
// write that it does not hold, and could pass nothing on.
func (f *LogBatch) hasOldEntry() bool {
	return slices.ContainsFunc(f.Rows, func(r BatchRow) bool {
		return f.Entries[r.Entry].Version.Compare(store.Version{Timestamp: r.Timestamp, Origin: f.Origin}) < 0
	})
}

// RejectsEntry reports whether en is not accepted, whatever it comes with. It counts nowhere, or
// this node has reported what it holds of en's writer and waits for the epoch.
func (e *Engine) RejectsEntry(en *store.Entry) bool {
	of := en.Version.Origin
	return e.membership.RejectsWrites(of.Node) || e.membership.Epoch().IsDiscarded(of, en.Seq)
}

// maxEarly bounds the rows above its version vector that a member reports of a node that is being
// removed.
const maxEarly = 1 << 16

// Held implements membership.Owner.
func (o owner) Held(id store.NodeID) (runs []membership.SeqRange, ok bool) {
	if o.e.snapshot != nil || !o.e.holdsAllOf(id) {
		return nil, false
	}
	above := o.e.replica.RowsAboveGaps(id, maxEarly)
	if len(above) == maxEarly {
		return nil, false
	}
	for _, row := range above {
		runs = append(runs, membership.SeqRange{Origin: row.Origin, From: row.Seq - 1, Through: row.Seq})
	}
	for _, m := range o.e.replica.VersionVector().Of(id) {
		runs = append(runs, membership.SeqRange{Origin: m.Origin, Through: m.Seq})
	}
	return membership.Union(runs), true
}

// upToCutoffs returns vector as far as it counts.
func (e *Engine) upToCutoffs(vector store.VersionVector) store.VersionVector {
	if len(e.membership.Epoch().Removed) == 0 {
		return vector
	}
	var all store.VersionVector
	for _, m := range vector {
		if cutoff, hasCutoff := e.membership.Epoch().Cutoff(m.Origin); hasCutoff {
			m.Seq = min(m.Seq, cutoff)
		}
		if m.Seq > 0 {
			all = append(all, m)
		}
	}
	return all
}

// NeedsOwnRow reports whether en has to be logged under its own number. It came with the row of
// another write or in a snapshot, and neither the version vector nor the snapshot under way covers
// it.
func (e *Engine) NeedsOwnRow(en *store.Entry) bool {
	o := en.Version.Origin
	if e.BelowStable(en.Version.Timestamp) || e.Holds(o, en.Seq) {
		return false
	}
	return !e.NeedsSnapshot() || !e.snapshotCovers(o, en.Seq)
}

// applyCutoffs takes what this node knows of others back to what counts by a new epoch, and fetches
// what it lacks of that.
func (e *Engine) applyCutoffs() {
	if len(e.membership.Epoch().Removed) == 0 {
		return
	}
	for _, p := range e.peers.all {
		p.pendingReport = nil
		p.held.vector, p.held.applied = e.upToCutoffs(p.held.vector), e.upToCutoffs(p.held.applied)
		p.held.hash = HashVector(p.held.vector)
	}
	e.progress.pendingReports = 0
	hasCutoff := func(o store.Origin) bool {
		_, hasCutoff := e.membership.Epoch().Cutoff(o)
		return hasCutoff
	}
	e.applied.forget(hasCutoff) // see coverRange
	e.gaps = slices.DeleteFunc(e.gaps, func(l gap) bool { return hasCutoff(l.origin) })
	for _, r := range e.membership.Epoch().Removed {
		for _, seqs := range r.Ranges {
			if most := e.mostHeld(seqs.Origin); !e.Holds(seqs.Origin, most) {
				e.noteGap(e.now, seqs.Origin, most, true)
			}
		}
	}
	if e.downloads.anyEntry(e.RejectsEntry) {
		e.discardIncomplete()
	}
}

// coverRemoved advances the version vector of removed members over gaps whose rows do not count, a
// bounded part each time.
func (e *Engine) coverRemoved() error {
	if e.progress.cutoffsReached || e.NeedsSnapshot() {
		return nil
	}
	e.removeOrigins() // they may have been below the stable timestamp when their nodes were removed
	e.progress.cutoffsReached = true
	for _, r := range e.membership.Epoch().Removed {
		for _, seqs := range r.Ranges {
			if e.Holds(seqs.Origin, seqs.Through) {
				continue
			}
			e.progress.cutoffsReached = false
			if err := e.coverRange(seqs); err != nil {
				return err
			}
		}
	}
	e.progress.Recheck()
	return nil
}

// coverRange advances the version vector into seqs as far as this node has the rows, once it holds
// all before seqs that counts. The discarded numbers before seqs get the row of the write that
// follows them. So the log has no gap, and peers pull it like any other.
func (e *Engine) coverRange(seqs membership.SeqRange) error {
	covered := e.replica.VersionVector().At(seqs.Origin)
	if covered < seqs.From && !e.allDiscarded(seqs.Origin, covered, seqs.From) {
		return nil
	}
	after := max(covered, seqs.From)
	rows, err := e.replica.Rows(seqs.Origin, after, int(min(uint64(e.cfg.MaxBatchRows), seqs.Through-after)))
	if err != nil {
		return err
	}
	if rows, err = e.visiblePrefix(seqs.Origin, rows); err != nil || len(rows) == 0 {
		return err
	}
	through := rows[len(rows)-1].Seq
	if covered < seqs.From {
		through = min(seqs.From, covered+uint64(e.cfg.MaxBatchRows)) // the rest next time
	}
	for discarded := rows[0]; covered < through && covered < seqs.From; covered++ {
		discarded.Seq = covered + 1
		e.replica.Log(seqs.Origin, discarded)
	}
	e.markApplied(seqs.Origin, through)
	return nil
}

// allDiscarded reports whether none of the numbers from+1 to through of origin counts.
func (e *Engine) allDiscarded(origin store.Origin, from, through uint64) bool {
	r, _ := e.membership.Epoch().WasRemoved(origin.Node)
	return !slices.ContainsFunc(r.Ranges, func(seqs membership.SeqRange) bool {
		return seqs.Origin == origin && seqs.From < through && from < seqs.Through
	})
}

// visiblePrefix returns the first rows of origin whose keys show that write or a later one.
func (e *Engine) visiblePrefix(origin store.Origin, rows []store.Row) ([]store.Row, error) {
	for i, r := range rows {
		shown, err := e.replica.Get(r.Key)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return nil, fmt.Errorf("get %v: %w", r.Key, err)
		}
		if err != nil || shown.Version.Compare(store.Version{Timestamp: r.Timestamp, Origin: origin}) < 0 {
			return rows[:i], nil
		}
	}
	return rows, nil
}

// Forget is membership.Membership.Forget, with the peers that are up now. The membership looks at
// them only when it has work.
func (e *Engine) Forget(now clock.Reading, ids []store.NodeID, force bool) error {
	for _, p := range e.peers.all {
		e.membership.ObservePeer(now.Mono, p.ID, p.epoch)
	}
	return e.membership.Forget(now.Mono, ids, force)
}

// HandedOver reports whether others hold all that this node ever wrote, and all that it has of
// nodes that are down or no members. Two other members have to, or the only other one. It asks the
// members of which it does not know that.
func (e *Engine) HandedOver() bool {
	e.followEpoch()
	need := min(2, len(e.progress.Members())-1)
	if need < 1 {
		return false // it is alone
	}
	wrote := slices.DeleteFunc(e.replica.VersionVector().Clone(), func(m store.Dot) bool {
		return e.peer(m.Origin.Node) != nil && e.progress.Index(m.Origin.Node) >= 0
	})
	for _, p := range e.peers.all {
		switch {
		case e.progress.Index(p.ID) < 0:
		case p.holdsAll(wrote):
			need--
		default:
			e.requestFullStatus(p)
		}
	}
	return need <= 0
}

// Left reports whether this node was removed at its own request, and a majority of the remaining
// members know it. They may have needed this node to decide that, and can decide nothing more
// before they know. It asks the members of which it does not know that.
func (e *Engine) Left() bool {
	if !e.membership.Left() {
		return false
	}
	now, know := e.membership.Epoch(), 0
	for _, m := range now.Members {
		switch p := e.peer(m.Node); {
		case p == nil:
		case p.epoch >= now.Number:
			know++
		default:
			e.requestFullStatus(p)
		}
	}
	return know > len(now.Members)/2
}

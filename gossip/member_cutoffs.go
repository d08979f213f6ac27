package gossip

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/gossip/membership"
	"hearsay/store"
)

// cutoffs enforces the removal of members. The epoch that removes a member lists which of its
// writes survive, and the last surviving write of an origin is that origin's cutoff. All other
// writes of the member are discarded. cutoffs has no state of its own.
type cutoffs struct {
	cfg        *Config
	replica    RemovalLog
	membership removalState
	snapshots  interface{ Required() bool }
}

// removalState is the part of the membership that says whose writes are accepted.
type removalState interface {
	epochSource
	IsMember() bool
	RejectsWrites(id store.NodeID) bool
}

// RejectReason returns why batch must not be applied, or the empty string if it may be.
func (c *cutoffs) RejectReason(batch *LogBatch) string {
	cutoff, hasCutoff := c.membership.Epoch().Cutoff(batch.Origin)
	switch {
	case !c.membership.IsMember():
		return "log batch arrived before this node became a member"
	case batch.hasOldEntry():
		return "log batch has an entry that is older than its row"
	case c.membership.RejectsWrites(batch.Origin.Node):
		return "log batch is from a node that is being removed"
	case hasCutoff && batch.Through() > cutoff:
		return "log batch goes beyond the last surviving write of a removed node"
	case slices.ContainsFunc(batch.Entries, c.RejectsEntry):
		return "log batch has a rejected write of a removed node"
	}
	return ""
}

// RejectsEntry reports whether entry must be rejected, because the removal of its writer has
// discarded it or may still do so.
func (c *cutoffs) RejectsEntry(entry *store.Entry) bool {
	origin := entry.Version.Origin
	return c.IsFrozen(origin) || c.membership.Epoch().IsDiscarded(origin, entry.Seq)
}

// Withholds reports whether envelope must not be sent, because it may bring a removed node the
// copies with which FillLog replaces discarded writes. That node may not know the epoch yet, and
// would then serve bookmarks with these writes without having them. A remaining member is safe,
// because it rejects such rows from its report until it has the epoch.
func (c *cutoffs) Withholds(envelope Envelope) bool {
	batch, isBatch := envelope.Message.(*LogBatch)
	if !isBatch {
		return false
	}
	epoch := c.membership.Epoch()
	_, removed := epoch.WasRemoved(envelope.To)
	return removed && epoch.DiscardsAny(batch.Origin, batch.Through())
}

// AnyFrozen reports whether vector has an origin that is frozen.
func (c *cutoffs) AnyFrozen(vector store.VersionVector) bool {
	return slices.ContainsFunc(vector, func(dot store.Dot) bool { return c.IsFrozen(dot.Origin) })
}

// IsFrozen reports whether this node accepts no writes of origin until the next epoch, because it
// has told an undecided ballot which of them it has.
//
// Nothing is frozen for a required snapshot. The next ballot needs another report, and so waits for
// that snapshot, and a cluster without a majority can reach no other epoch. The snapshot brings no
// write that a ballot could discard, because its donor remains a member, and must report too.
func (c *cutoffs) IsFrozen(origin store.Origin) bool {
	return c.membership.RejectsWrites(origin.Node) && !c.snapshots.Required()
}

// MayDonate reports whether this node may take its snapshot from the member id; see IsFrozen.
func (c *cutoffs) MayDonate(id store.NodeID) bool {
	return !c.snapshots.Required() || !c.membership.RejectsWrites(id)
}

// Limits reports whether origin has a cutoff.
func (c *cutoffs) Limits(origin store.Origin) bool {
	_, hasCutoff := c.membership.Epoch().Cutoff(origin)
	return hasCutoff
}

// Clamp returns vector with each dot lowered to the cutoff of its origin. It does not modify
// vector.
func (c *cutoffs) Clamp(vector store.VersionVector) store.VersionVector {
	epoch := c.membership.Epoch()
	if len(epoch.Removed) == 0 {
		return vector
	}
	clamped := make(store.VersionVector, 0, len(vector))
	for _, dot := range vector {
		if cutoff, hasCutoff := epoch.Cutoff(dot.Origin); hasCutoff {
			dot.Seq = min(dot.Seq, cutoff)
		}
		if dot.Seq > 0 {
			clamped = append(clamped, dot)
		}
	}
	return clamped
}

// Surviving is like Clamp, but also lowers a dot that is on a discarded write below the cutoff.
func (c *cutoffs) Surviving(vector store.VersionVector) (lowered store.VersionVector) {
	for _, dot := range vector {
		if dot.Seq = c.membership.Epoch().LastSurviving(dot.Origin, dot.Seq); dot.Seq > 0 {
			lowered = append(lowered, dot)
		}
	}
	return lowered
}

// maxRowsAboveGaps limits how many rows HeldRanges lists that arrived out of order, and so are not
// counted in the version vector.
const maxRowsAboveGaps = 1 << 16

// HeldRanges implements membership.Owner.Held. It reports false if too many of the writes arrived
// out of order to be listed.
func (c *cutoffs) HeldRanges(of func(store.NodeID) bool) (ranges []membership.SeqRange, ok bool) {
	above := c.replica.RowsAboveGaps(of, maxRowsAboveGaps)
	if len(above) == maxRowsAboveGaps {
		return nil, false
	}
	for _, row := range above {
		ranges = append(ranges, membership.SeqRange{Origin: row.Origin, From: row.Seq - 1, Through: row.Seq})
	}
	for _, dot := range c.replica.VersionVector() {
		if of(dot.Origin.Node) {
			ranges = append(ranges, membership.SeqRange{Origin: dot.Origin, Through: dot.Seq})
		}
	}
	return membership.Union(ranges), true
}

// FillLog extends the log of a removed member towards the end of seqs, a range of surviving writes.
// It returns the row up to which the log is now contiguous, or 0 if it must wait for missing rows.
// Discarded writes would leave holes in the log before seqs, so FillLog fills each hole with a copy
// of the first row of seqs. Peers can then pull the log like any other.
//
// If writes 1, 4 and 5 survive, the log changes like this, with a key and a timestamp in each row:
//
//	row     1      2      3      4      5
//	before  j, 10  -      -      m, 40  n, 50
//	after   j, 10  m, 40  m, 40  m, 40  n, 50
//
// A copy is harmless because a row has no value. It only says that its key has an entry at least
// that new, which visiblePrefix has checked. A peer that pulls row 2 gets the current entry of m,
// with that entry's own version and sequence number, just as it does for row 4. Merging an entry
// again changes nothing. The timestamps also stay in order, which collector.lastStableRow needs.
//
// The version vector then covers writes 2 and 3, so only the epoch says that they were discarded.
func (c *cutoffs) FillLog(seqs membership.SeqRange) (through uint64, err error) {
	covered := c.replica.VersionVector().At(seqs.Origin)
	if covered < seqs.From && !c.allDiscarded(seqs.Origin, covered, seqs.From) {
		return 0, nil
	}
	after := max(covered, seqs.From)
	rows, err := c.replica.Rows(seqs.Origin, after, int(min(uint64(c.cfg.MaxBatchRows), seqs.Through-after)))
	if err != nil {
		return 0, err
	}
	rows, err = c.visiblePrefix(seqs.Origin, rows)
	if err != nil || len(rows) == 0 {
		return 0, err
	}

	through = rows[len(rows)-1].Seq
	if covered < seqs.From {
		through = min(seqs.From, covered+uint64(c.cfg.MaxBatchRows)) // the next call continues
	}
	for filler := rows[0]; covered < through && covered < seqs.From; covered++ {
		filler.Seq = covered + 1
		c.replica.Log(seqs.Origin, filler)
	}
	return through, nil
}

// allDiscarded reports whether all writes of origin in (from, through] are discarded.
func (c *cutoffs) allDiscarded(origin store.Origin, from, through uint64) bool {
	removed, _ := c.membership.Epoch().WasRemoved(origin.Node)
	return !slices.ContainsFunc(removed.Ranges, func(seqs membership.SeqRange) bool {
		return seqs.Origin == origin && seqs.From < through && from < seqs.Through
	})
}

// visiblePrefix cuts rows off before the first row whose write is not readable on this node yet. A
// write counts as readable if the stored entry of its key has the same version or a later one.
func (c *cutoffs) visiblePrefix(origin store.Origin, rows []store.Row) ([]store.Row, error) {
	for i, row := range rows {
		stored, err := c.replica.Get(row.Key)
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return nil, fmt.Errorf("get %v: %w", row.Key, err)
		}
		wrote := store.Version{Timestamp: row.Timestamp, Origin: origin}
		if err != nil || stored.Version.Compare(wrote) < 0 {
			return rows[:i], nil
		}
	}
	return rows, nil
}

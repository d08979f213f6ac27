package node

import (
	"cmp"
	"slices"

	"hearsay/store"
)

// A node can receive a write before earlier writes of the same origin, which leaves a gap in its
// copy of that origin's log. The node still adds a row to the log for the write. If the writer is
// later removed from the cluster, the node tells the other members about the rows above the gap, so
// that the removal keeps those writes instead of discarding them.

// Log implements gossip.Replica.
func (r replica) Log(origin store.Origin, row store.Row) {
	if err := r.n.openBatch().Log(origin, row); err != nil {
		r.n.failf("log %v of %v: %w", row.Key, origin, err)
	}
	r.n.step.logged = append(r.n.step.logged, store.LogRow{Origin: origin, Row: row})
}

// logEntry records e in the log of the origin that wrote it, if the engine needs that row. An entry
// normally arrives together with its row. logEntry is for the exceptions: an entry that arrives in
// a snapshot, or with the row of an older write to the same key.
func (r replica) logEntry(e *store.Entry, result outcome) {
	if result != mergeIncomplete && r.n.engine.NeedsOwnRow(e) {
		r.Log(e.Version.Origin, store.Row{Seq: e.Seq, Key: e.Key, Timestamp: e.Version.Timestamp})
	}
}

// RowsAboveGaps implements gossip.Replica.
func (r replica) RowsAboveGaps(of func(store.NodeID) bool, limit int) []store.LogRow {
	found, err := r.n.store.RowsAboveGaps(of, limit)
	if err != nil {
		r.n.failf("rows above gaps: %w", err)
		return nil
	}
	if len(found) == limit {
		return found
	}

	for _, row := range r.n.step.logged {
		if of(row.Origin.Node) {
			found = append(found, row)
		}
	}
	found = slices.DeleteFunc(found, func(row store.LogRow) bool {
		current := r.n.current(row.Key)
		written := store.Version{Timestamp: row.Timestamp, Origin: row.Origin}
		covered := row.Seq <= r.n.vector.At(row.Origin)
		held := current != nil && current.Version.Compare(written) >= 0
		return covered || !held
	})

	slices.SortStableFunc(found, func(a, b store.LogRow) int { return cmp.Or(a.Origin.Compare(b.Origin), cmp.Compare(a.Seq, b.Seq)) })
	same := func(a, b store.LogRow) bool { return a.Origin == b.Origin && a.Seq == b.Seq }
	return slices.CompactFunc(found, same)
}

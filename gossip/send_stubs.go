package gossip

import (
	"slices"
	"time"

	"hearsay/store"
)

// Each row of a log batch comes with the current entry of its key. The batches on a slow link are
// small, so a backlog in which a key was written a thousand times would carry the same entry a
// thousand times. The sender therefore replaces an entry that the peer has been sent by a stub; see
// LogBatch.Stubs.

const (
	// maxEarlyEntries limits how many sent entries are remembered for one peer.
	maxEarlyEntries = 1 << 16
	// keepEarlyEntries is how long those entries are remembered if no batch refers to them.
	keepEarlyEntries = 30 * time.Second
)

// earlyEntries remembers the entries that one peer was sent with the rows of older writes. The rows
// of their own writes are still to come.
type earlyEntries struct {
	byKey  map[store.Key]earlyEntry
	usedAt time.Duration
}

// An earlyEntry is an entry that was sent before the row of its own write.
type earlyEntry struct {
	version  store.Version
	sentWith store.Dot // the row that carried the entry
}

// Abridge returns batch with stubs for the entries that the peer does not need, and remembers the
// others.
func (ee *earlyEntries) Abridge(now time.Duration, batch *LogBatch) *LogBatch {
	lastRows := make([]int, len(batch.Entries))
	for i, row := range batch.Rows {
		lastRows[row.Entry] = i
	}

	abridged := batch
	for i, entry := range batch.Entries {
		row := store.Dot{Origin: batch.Origin, Seq: batch.From + 1 + uint64(lastRows[i])}
		wrote := store.Version{Timestamp: batch.Rows[lastRows[i]].Timestamp, Origin: batch.Origin}
		early, known := ee.byKey[entry.Key]
		// If the row that carried the entry is being sent again, the entry may have been lost.
		resent := early.sentWith.Origin == batch.Origin && early.sentWith.Seq > batch.From
		hasRoom := known || len(ee.byKey) < maxEarlyEntries
		switch {
		case known && !resent && early.version.Compare(wrote) >= 0:
			if abridged == batch {
				copied := *batch // other peers may share batch
				copied.Entries = slices.Clone(batch.Entries)
				abridged = &copied
			}
			abridged.Entries[i] = &store.Entry{Key: entry.Key, Version: wrote, Seq: row.Seq}
			abridged.Stubs = append(abridged.Stubs, i)
			ee.usedAt = now
			if early.version == wrote {
				delete(ee.byKey, entry.Key)
			}
		case entry.Version != wrote && entry.Manifest == nil && hasRoom:
			if ee.byKey == nil {
				ee.byKey = map[store.Key]earlyEntry{}
			}
			ee.byKey[entry.Key] = earlyEntry{version: entry.Version, sentWith: row}
			ee.usedAt = now
		}
	}
	return abridged
}

// Expire forgets all entries if none was used for keepEarlyEntries.
func (ee *earlyEntries) Expire(now time.Duration) {
	if now >= ee.usedAt+keepEarlyEntries {
		ee.byKey = nil
	}
}

// IsEmpty reports whether there is nothing left for Expire to free.
func (ee *earlyEntries) IsEmpty() bool { return ee.byKey == nil }

// fillStubs returns batch with the replica's own entries in place of the stubs. It reports false if
// one of those is missing or too old, because an earlier batch was lost or rejected.
func fillStubs(batch *LogBatch, replica BatchApplier) (*LogBatch, bool) {
	if len(batch.Stubs) == 0 {
		return batch, true
	}
	filled := *batch
	filled.Entries = slices.Clone(batch.Entries)
	filled.Stubs = nil
	for _, i := range batch.Stubs {
		stub := batch.Entries[i]
		own := replica.Current(stub.Key)
		if own == nil || own.Version.Compare(stub.Version) < 0 {
			return batch, false
		}
		filled.Entries[i] = own
	}
	return &filled, true
}

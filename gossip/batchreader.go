package gossip

import (
	"errors"
	"fmt"

	"hearsay/store"
)

// pendingEntries looks up entries whose large values are still being downloaded.
type pendingEntries interface {
	Newest(key store.Key) *store.Entry
}

// A batchReader builds log batches from the replica's logs. It has no state of its own.
type batchReader struct {
	cfg     *Config
	replica LogReader
	pending pendingEntries
}

// Trimmed returns the last row of origin that has been trimmed, and so cannot be read.
func (r *batchReader) Trimmed(origin store.Origin) uint64 { return r.replica.Trimmed().At(origin) }

// Read returns a batch with the first rows of origin in (after, through], all of which must be applied.
// It has at least one row, and as many as the limits on a batch allow. Each row carries the current
// entry of its key, even if another origin wrote that entry. In this way no row is skipped, and an
// overwritten value is never sent.
func (r *batchReader) Read(origin store.Origin, after, through uint64) (*LogBatch, error) {
	rows, err := r.replica.Rows(origin, after, int(min(uint64(r.cfg.MaxBatchRows), through-after)))
	if err != nil {
		return nil, fmt.Errorf("read log of %v after row %d: %w", origin, after, err)
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("log of %v ends at row %d, but later rows were applied", origin, after)
	}
	batch := &LogBatch{Origin: origin, From: after}
	index := make(map[store.Key]int, len(rows))
	bytes := 0
	for _, row := range rows {
		i, included := index[row.Key]
		wrote := store.Version{Timestamp: row.Timestamp, Origin: origin}
		if included && batch.Entries[i].Version.Compare(wrote) < 0 {
			break // the row needs a newer, incomplete entry, and a batch has only one entry per key
		}
		if !included {
			entry, err := r.entryFor(row.Key, wrote)
			if err != nil {
				return nil, fmt.Errorf("log of %v refers to %v: %w", origin, row.Key, err)
			}
			if bytes > 0 && bytes+entry.Size() > r.cfg.MaxBatchBytes {
				break
			}
			i = len(batch.Entries)
			index[row.Key] = i
			batch.Entries = append(batch.Entries, entry)
			bytes += entry.Size()
		}
		batch.Rows = append(batch.Rows, BatchRow{Entry: i, Timestamp: row.Timestamp})
	}
	return batch, nil
}

// entryFor returns an entry of key whose version is wrote or later. That is the stored entry if it
// qualifies, and otherwise an entry whose large value is still being downloaded.
func (r *batchReader) entryFor(key store.Key, wrote store.Version) (*store.Entry, error) {
	stored, err := r.replica.Get(key)
	if err == nil && stored.Version.Compare(wrote) >= 0 {
		return stored, nil
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	if pending := r.pending.Newest(key); pending != nil && pending.Version.Compare(wrote) >= 0 {
		return pending, nil
	}
	return nil, fmt.Errorf("no entry has version %v or later: %w", wrote, store.ErrNotFound)
}

package gossip

import (
	"errors"
	"fmt"

	"hearsay/store"
)

// A batchReader builds log batches from the replica's logs. It has no state of its own.
type batchReader struct {
	cfg     *Config
	replica LogReader
	pending pendingEntries
}

// pendingEntries looks up entries whose large values are still being downloaded.
type pendingEntries interface {
	Newest(key store.Key) *store.Entry
}

// Trimmed returns the last row of origin that has been trimmed, and so cannot be read.
func (r *batchReader) Trimmed(origin store.Origin) uint64 { return r.replica.Trimmed().At(origin) }

// Read returns a batch with the first rows of span, all of which this node must have applied. The
// batch has at least one row, and ends at about maxBytes or at the limits in the Config.
//
// A log row names only the key that was written, so Read attaches the key's current entry. That
// entry may come from a later write, even one by another origin. The receiver thus gets every row,
// but never a value that has been overwritten.
func (r *batchReader) Read(origin store.Origin, span Span, maxBytes int) (*LogBatch, error) {
	after := span.From
	maxRows := min(r.cfg.MaxBatchRows, maxBytes/rowOverhead+1)
	maxBytes = min(maxBytes, r.cfg.MaxBatchBytes)
	rows, err := r.replica.Rows(origin, after, int(min(uint64(maxRows), span.Through-after)))
	if err != nil {
		return nil, fmt.Errorf("read log of %v after row %d: %w", origin, after, err)
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("%w: log of %v ends at row %d, but later rows were applied", store.ErrCorrupt, origin, after)
	}

	batch := &LogBatch{Origin: origin, From: after}
	index := make(map[store.Key]int, len(rows))
	bytes := 0
	for _, row := range rows {
		i, included := index[row.Key]
		wrote := store.Version{Timestamp: row.Timestamp, Origin: origin}
		if included && batch.Entries[i].Version.Compare(wrote) < 0 {
			// This row is newer than the entry that the batch already has for its key, because the
			// row's large value is still being downloaded. A batch has only one entry per key, so
			// the row goes into the next batch.
			break
		}
		if !included {
			entry, err := r.entryFor(row.Key, wrote)
			if err != nil {
				return nil, fmt.Errorf("log of %v refers to %v: %w", origin, row.Key, err)
			}
			if bytes > 0 && bytes+entry.Size()+rowOverhead > maxBytes {
				break
			}
			i = len(batch.Entries)
			index[row.Key] = i
			batch.Entries = append(batch.Entries, entry)
			bytes += entry.Size()
		}
		bytes += rowOverhead
		batch.Rows = append(batch.Rows, BatchRow{Entry: i, Timestamp: row.Timestamp})
	}
	return batch, nil
}

// entryFor returns an entry of key that is at least as new as the version wrote. It prefers the
// stored entry, and falls back to an entry whose large value is still being downloaded.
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
	return nil, fmt.Errorf("%w: no entry has version %v or later", store.ErrCorrupt, wrote)
}

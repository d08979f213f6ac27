package pebblestore

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// minSorted is the least number of records in a batch that is worth sorting.
const minSorted = 256

// sortWrites puts the records of a large batch in key order. Pebble inserts a record into the
// memtable without a search if it belongs right after the previous one, and otherwise finds the
// path to a nearby key in the processor's cache. A batch that deletes anything keeps its order,
// because a range tombstone must stay between the records that it deletes and those that it spares.
func (b *batch) sortWrites() error {
	unsorted := b.writes
	if unsorted.Count() < minSorted {
		return nil
	}
	type write struct {
		key, value []byte
		position   int // the last write of a key must remain the last
	}
	writes := make([]write, unsorted.Count())
	reader := unsorted.Reader()
	for i := range writes {
		kind, key, value, _, err := reader.Next()
		if err != nil {
			return err
		}
		if kind != pebble.InternalKeyKindSet {
			return nil // the batch deletes something
		}
		writes[i] = write{key: key, value: value, position: i}
	}
	slices.SortFunc(writes, func(x, y write) int { return cmp.Or(bytes.Compare(x.key, y.key), x.position-y.position) })

	const spareBytes = 32 // room for the records of countCommit
	b.writes = b.store.db.NewBatchWithSize(unsorted.Len() + spareBytes)
	for _, w := range writes {
		b.set(w.key, w.value)
	}
	return unsorted.Close()
}

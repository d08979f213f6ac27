package pebblestore

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"hearsay/store"
)

// A finder does the lookups that precede the writes of a batch. They share one iterator, which has
// two advantages over DB.Get. It uses the filters of the last level, so a new key rarely loads a
// block. And if the keys ascend, as in the pages of a snapshot, each seek continues from the
// previous one.
//
// The iterator does not see later commits, and keeps Pebble from deleting obsolete tables, so every
// batch ends with a reset. The finder nevertheless belongs to the store, which may be closed before
// its batch.
type finder struct {
	iter *pebble.Iterator // nil until the first lookup
}

// find returns the committed entry of key, or nil if there is none.
func (f *finder) find(db *pebble.DB, key store.Key) (e *store.Entry, err error) {
	if f.iter == nil {
		f.iter, err = db.NewIter(&pebble.IterOptions{UseL6Filters: true})
		if err != nil {
			return nil, fmt.Errorf("look up %v: %w", key, err)
		}
	}
	// With Pebble's default comparer, the prefix of a key is the whole key.
	if f.iter.SeekPrefixGE(entryKey(key)) {
		e, err = parseEntry(key, f.iter.Value())
	}
	if err := f.iter.Error(); err != nil {
		f.reset()
		return nil, fmt.Errorf("look up %v: %w", key, corrupt(err))
	}
	return e, corrupt(err)
}

func (f *finder) reset() {
	if f.iter != nil {
		_ = f.iter.Close() // repeats the error of the last seek, which find reports
		f.iter = nil
	}
}

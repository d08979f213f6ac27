package pebblestore

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"hearsay/store"
)

// Rewrite copies all committed state, except for staged uploads, to a new store in dir. It passes
// each entry to change, which may alter the value and metadata. Unlike a checkpoint, the copy
// contains no remnants of overwritten entries. No batch may be committed while Rewrite runs.
func (s *Store) Rewrite(dir string, change func(*store.Entry)) error {
	to, err := Open(dir, DefaultOptions())
	if err != nil {
		return err
	}
	return errors.Join(s.whileOpen(func() error { return s.rewrite(to, change) }), to.Close())
}

func (s *Store) rewrite(to *Store, change func(*store.Entry)) error {
	encoder := newEncoder()
	err := each(s.db, nil, nil, func(k, record []byte) (bool, error) {
		switch k[0] {
		case kindBucket:
			return true, nil
		case kindEntry:
			key, keyErr := parseKey(entryPrefix, k)
			e, err := parseEntry(key, record)
			if err := errors.Join(keyErr, err); err != nil {
				return false, err
			}
			change(e)
			to.digest[key.Bucket()].Replace(nil, e)
			record = entryRecord(encoder, e)
		}
		return true, to.db.Set(k, record, pebble.NoSync)
	})
	if err != nil {
		return err
	}
	for i, bucket := range to.digest {
		bucket.Newest = s.digest[i].Newest // includes entries that have been removed
		if err := to.db.Set(bucketKey(i), bucketRecord(encoder, bucket), pebble.NoSync); err != nil {
			return err
		}
	}
	return to.db.Flush()
}

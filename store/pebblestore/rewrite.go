package pebblestore

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"hearsay/store"
)

// Rewrite copies all commits to a new store in dir, without the staging. It passes each entry to change,
// which may alter its value and metadata. Unlike a checkpoint, the copy has no trace of older entries.
// No batch may commit meanwhile.
func (s *Store) Rewrite(dir string, change func(*store.Entry)) error {
	to, err := Open(dir, DefaultOptions())
	if err != nil {
		return err
	}
	return errors.Join(s.during(func() error { return s.rewrite(to, change) }), to.Close())
}

func (s *Store) rewrite(to *Store, change func(*store.Entry)) error {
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
			record = entryRecord(nil, e)
		}
		return true, to.db.Set(k, record, pebble.NoSync)
	})
	if err != nil {
		return err
	}
	for i, bucket := range to.digest {
		bucket.Newest = s.digest[i].Newest // removed entries count too
		if err := to.db.Set(bucketKey(i), bucketRecord(nil, bucket), pebble.NoSync); err != nil {
			return err
		}
	}
	return to.db.Flush()
}

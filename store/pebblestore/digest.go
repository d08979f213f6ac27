package pebblestore

import (
	"encoding/binary"
	"errors"

	"hearsay/store"
)

// Digest implements store.Store.
func (s *Store) Digest() ([]store.Bucket, error) { return s.digest, s.usable() }

// Bucket implements store.Store. It skips index records whose entry is missing, which can happen
// only after corruption.
func (s *Store) Bucket(i int) ([]*store.Entry, error) {
	bound := func(i int) []byte { return binary.BigEndian.AppendUint64([]byte{kindHash}, uint64(i)<<52) }
	upper := bound(i + 1)
	if i+1 == store.Buckets {
		upper = []byte{kindHash + 1}
	}
	return read(s, func() (found []*store.Entry, err error) {
		err = each(s.db, bound(i), upper, func(k, _ []byte) (bool, error) {
			key, err := parseKey(hashPrefix, k)
			if err != nil {
				return false, err
			}
			e, err := get(s.db, key)
			if errors.Is(err, store.ErrNotFound) {
				return true, nil
			}
			found = append(found, e)
			return true, err
		})
		return found, err
	})
}

func (b *batch) updateDigest(key store.Key, old, new *store.Entry) {
	i := key.Bucket()
	c, ok := b.buckets[i]
	if !ok {
		c = b.store.digest[i]
	}
	c.Replace(old, new)
	b.buckets[i] = c
}

// SetBucket implements store.Batch.
func (b *batch) SetBucket(i int, c store.Bucket) error {
	err := b.usable()
	if err == nil {
		b.buckets[i] = c
	}
	return err
}

func (s *Store) loadDigest() error {
	return each(s.db, []byte{kindBucket}, []byte{kindBucket + 1}, func(k, value []byte) (bool, error) {
		if len(k) != 3 || binary.BigEndian.Uint16(k[1:]) >= store.Buckets {
			return false, errCorrupt
		}
		return true, parse(value, func(r *record) { r.bucket(&s.digest[binary.BigEndian.Uint16(k[1:])]) })
	})
}

func bucketKey(i int) []byte { return binary.BigEndian.AppendUint16([]byte{kindBucket}, uint16(i)) }

package pebblestore

import (
	"encoding/binary"
	"errors"

	"hearsay/store"
)

// Digest implements store.Store.
func (s *Store) Digest() (*store.Digest, error) { return &s.digest, s.usable() }

// Bucket implements store.Store. It skips index records whose entry is missing, which can happen
// only after corruption.
func (s *Store) Bucket(i int) ([]*store.Entry, error) {
	const hashesPerBucket = (1 << 64) / store.Buckets
	firstKeyOf := func(bucket int) []byte {
		return binary.BigEndian.AppendUint64([]byte{kindHash}, uint64(bucket)*hashesPerBucket)
	}
	upper := firstKeyOf(i + 1)
	if i+1 == store.Buckets { // the hash has overflowed
		upper = []byte{kindHash + 1}
	}
	return s.read(func() (found []*store.Entry, err error) {
		err = each(s.db, firstKeyOf(i), upper, func(k, _ []byte) (bool, error) {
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
	bucket, ok := b.buckets[i]
	if !ok {
		bucket = b.store.digest.At(i)
	}
	bucket.Replace(old, new)
	b.buckets[i] = bucket
}

// SetBucket implements store.Batch.
func (b *batch) SetBucket(i int, bucket store.Bucket) error {
	err := b.usable()
	if err == nil {
		b.buckets[i] = bucket
	}
	return err
}

func (s *Store) loadDigest() error {
	return eachOfKind(s.db, kindBucket, func(k, value []byte) (bool, error) {
		if len(k) != bucketKeyBytes {
			return false, errInvalidKey
		}
		i := binary.BigEndian.Uint16(k[1:])
		if i >= store.Buckets {
			return false, errInvalidKey
		}
		var bucket store.Bucket
		err := parse(value, func(r *record) { r.bucket(&bucket) })
		s.digest.Set(int(i), bucket)
		return true, err
	})
}

const bucketKeyBytes = 1 + 2 // the kind and the index

func bucketKey(i int) []byte { return binary.BigEndian.AppendUint16([]byte{kindBucket}, uint16(i)) }

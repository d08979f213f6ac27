package pebblestore

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"hearsay/clock"
	"hearsay/store"
)

var (
	errDone = errors.New("pebblestore: batch is already committed or closed")
	errSeq  = errors.New("pebblestore: rows are numbered from 1")
)

// A batch reads through a map. An indexed batch of Pebble is slower: it sorts
// and decodes.
type batch struct {
	store *Store
	done  bool

	writes  *pebble.Batch
	entries map[store.Key]*store.Entry // written or read by the batch; nil for none
	buckets map[int]store.Bucket       // as the batch leaves them
	trimmed store.VersionVector        // by the batch
	vectors []func(*Store)             // changes of the store's version vector and trimmed
	newest  clock.Timestamp
	buf     []byte // the last record; Pebble copies it
}

// NewBatch implements store.Store.
func (s *Store) NewBatch() store.Batch {
	return &batch{store: s, writes: s.db.NewBatch(), entries: map[store.Key]*store.Entry{}, buckets: map[int]store.Bucket{}}
}

func (b *batch) usable() error {
	if err := b.store.usable(); err != nil {
		return err
	}
	if b.done {
		return errDone
	}
	return nil
}

// Only an indexed batch returns errors.

func (b *batch) set(key, value []byte) { _ = b.writes.Set(key, value, nil) }
func (b *batch) delete(key []byte)     { _ = b.writes.Delete(key, nil) }
func (b *batch) deleteRange(first, last []byte) {
	_ = b.writes.DeleteRange(first, append(last, 0), nil)
}

// setRecord keeps the memory of record for the next one.
func (b *batch) setRecord(key, record []byte) {
	b.set(key, record)
	b.buf = record
}

func (b *batch) Get(key store.Key) (*store.Entry, error) {
	e, err := b.lookup(key)
	if err == nil && e == nil {
		return nil, store.ErrNotFound
	}
	return e, err
}

// lookup returns nil for an absent key. It caches, because Put needs the former
// entry again.
func (b *batch) lookup(key store.Key) (*store.Entry, error) {
	if err := b.usable(); err != nil {
		return nil, err
	}
	e, ok := b.entries[key]
	if ok {
		return e, nil
	}
	e, err := b.store.Get(key)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	b.entries[key] = e
	return e, nil
}

func (b *batch) Put(e *store.Entry) error {
	old, err := b.lookup(e.Key)
	if err != nil {
		return err
	}
	b.setRecord(entryKey(e.Key), entryRecord(slices.Grow(b.buf[:0], e.Size()), e))
	if old == nil {
		b.set(hashKey(b.buf, e.Key), nil)
	}
	if t, ever := e.GCTimestamp(); ever {
		b.set(gcKey(t, e.Key), nil)
	}
	if e.Manifest != nil {
		b.set(uploadKey(e.Manifest.Upload), []byte{recordFormat})
	}
	b.updateDigest(e.Key, old, e)
	b.entries[e.Key] = e
	b.newest = clock.Later(b.newest, e.Version.Timestamp)
	return nil
}

func (b *batch) Remove(key store.Key) error {
	old, err := b.lookup(key)
	if err != nil || old == nil {
		return err
	}
	b.delete(hashKey(b.buf, key))
	b.delete(entryKey(key))
	b.updateDigest(key, old, nil)
	b.entries[key] = nil
	return nil
}

// Collect reads the index of GC timestamps. Superseded entries stay there: a
// look-up here is cheaper than one at every write.
func (b *batch) Collect(stable clock.Timestamp, limit int) (removed []*store.Entry, more bool, err error) {
	var keys []store.Key
	var last []byte
	err = b.store.during(func() error {
		return each(b.store.db, []byte{kindGC}, gcKeyPrefix(stable.Next()), func(k, _ []byte) (bool, error) {
			if more = len(keys) >= limit; more {
				return false, nil
			}
			key, err := parseKey(gcPrefix, k)
			keys, last = append(keys, key), append(last[:0], k...)
			return true, err
		})
	})
	if err != nil || len(keys) == 0 {
		return nil, more, err
	}
	for _, key := range keys {
		e, err := b.lookup(key)
		if err == nil && e != nil && e.CanCollect(stable) {
			removed = append(removed, e)
			err = b.Remove(key)
		}
		if err != nil {
			return nil, false, err
		}
	}
	// One range tombstone, so that no later iterator steps over single ones.
	b.deleteRange([]byte{kindGC}, last)
	return removed, more, nil
}

func (b *batch) Release(u store.Upload) error {
	err := b.usable()
	if err == nil {
		b.delete(uploadKey(u))
	}
	return err
}

func (b *batch) Log(origin store.Origin, row store.Row) error {
	if err := b.usable(); err != nil {
		return err
	}
	if row.Seq == 0 {
		return fmt.Errorf("log %v: %w", origin, errSeq)
	}
	b.setRecord(rowKey(origin, row.Seq), rowRecord(b.buf, row))
	b.newest = clock.Later(b.newest, row.Timestamp)
	return nil
}

func (b *batch) SetSeq(origin store.Origin, seq uint64) error {
	if err := b.usable(); err != nil {
		return err
	}
	if seq == 0 {
		b.delete(originKey(kindVector, origin))
	} else {
		b.setRecord(originKey(kindVector, origin), seqRecord(b.buf, seq))
	}
	b.vectors = append(b.vectors, func(s *Store) { s.vector.Reset(origin, seq) })
	return nil
}

func (b *batch) Trim(origin store.Origin, seq uint64) error {
	err := b.usable()
	if err != nil || seq <= b.store.trimmed.At(origin) || !b.trimmed.Raise(origin, seq) {
		return err
	}
	b.deleteRange(rowKey(origin, 0), rowKey(origin, seq))
	b.setRecord(originKey(kindTrimmed, origin), seqRecord(b.buf, seq))
	b.vectors = append(b.vectors, func(s *Store) { s.trimmed.Raise(origin, seq) })
	return nil
}

func (b *batch) RemoveOrigin(origin store.Origin) error {
	if err := b.usable(); err != nil {
		return err
	}
	b.trimmed.Reset(origin, 0)
	b.deleteRange(rowKey(origin, 0), rowKey(origin, math.MaxUint64))
	b.delete(originKey(kindVector, origin))
	b.delete(originKey(kindTrimmed, origin))
	b.vectors = append(b.vectors, func(s *Store) {
		s.vector.Reset(origin, 0)
		s.trimmed.Reset(origin, 0)
	})
	return nil
}

func (b *batch) SetMeta(name string, value []byte) error {
	err := b.usable()
	if err == nil {
		b.set(metaKey(name), value)
	}
	return err
}

func (b *batch) Commit(sync bool) error {
	b.store.closeMu.RLock()
	defer b.store.closeMu.RUnlock()
	if err := b.usable(); err != nil {
		return err
	}
	b.done = true
	err := b.write(sync)
	s := b.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.err = fmt.Errorf("commit: %w", err)
		return s.err
	}
	for i, c := range b.buckets {
		s.digest[i] = c
	}
	for _, change := range b.vectors {
		change(s)
	}
	s.newest = clock.Later(s.newest, b.newest)
	return nil
}

// write turns a panic of Pebble into an error. Pebble panics, here or in its
// logger, if a log cannot be written.
func (b *batch) write(sync bool) (err error) {
	defer func() {
		if r := recover(); r != nil {
			cause, ok := r.(error)
			if !ok {
				panic(r)
			}
			err = cause
		}
	}()
	for i, c := range b.buckets {
		b.setRecord(bucketKey(i), bucketRecord(b.buf, c))
	}
	if b.newest.Compare(b.store.newest) > 0 {
		b.setRecord([]byte{kindNewest}, newestRecord(b.buf, b.newest))
	}
	switch {
	case !sync:
		return b.writes.Commit(pebble.NoSync)
	case b.writes.Empty():
		return b.store.db.LogData(nil, pebble.Sync) // syncs the earlier commits
	}
	return b.writes.Commit(pebble.Sync)
}

// Close may be called after the store was closed.
func (b *batch) Close() error {
	writes := b.writes
	b.done, b.writes, b.entries, b.buckets, b.vectors = true, nil, nil, nil, nil
	if writes == nil || b.store.usable() != nil {
		return nil
	}
	return writes.Close()
}

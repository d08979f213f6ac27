package pebblestore

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"hearsay/clock"
	"hearsay/store"
)

var (
	errDone = errors.New("pebblestore: batch is already committed or closed")
	errSeq  = errors.New("pebblestore: rows are numbered from 1")
)

// A batch implements store.Batch. It reads its own writes from a map, because Pebble's indexed
// batch has to sort keys and decode values, which is several times slower.
type batch struct {
	store *Store
	done  bool

	writes     *pebble.Batch
	*workspace                     // nil once closed
	removed    []store.Origin      // the origins whose logs the batch has deleted
	trimmed    store.VersionVector // how far the batch has trimmed each log, since it last deleted that log
	newest     clock.Timestamp
	garbage    garbage // the bytes that the batch has deleted; nil if none
	compacted  garbage // compaction.done, if the batch records it
}

// A workspace is the memory of a batch that later batches reuse. Buckets and sequence numbers are
// written only at the commit, so that each takes one record however often it has changed.
type workspace struct {
	entries map[store.Key]*store.Entry // the entries written or read by the batch; nil means absent
	buckets map[int]store.Bucket       // the new values of the buckets that changed
	seqs    map[store.Origin]uint64    // the changes to the version vector; 0 removes the origin
	encoder *record                    // Pebble copies each record, so one encoder suffices
}

var workspaces = sync.Pool{New: func() any {
	return &workspace{
		entries: map[store.Key]*store.Entry{},
		buckets: map[int]store.Bucket{},
		seqs:    map[store.Origin]uint64{},
		encoder: newEncoder(),
	}
}}

// maxReused is the greatest number of map elements in a workspace that is reused. Maps do not
// shrink, so a larger workspace would slow down the small batches that follow.
const maxReused = 256

func (w *workspace) release() {
	if len(w.entries)+len(w.buckets)+len(w.seqs) <= maxReused {
		clear(w.entries)
		clear(w.buckets)
		clear(w.seqs)
		workspaces.Put(w)
	}
}

// NewBatch implements store.Store.
func (s *Store) NewBatch() store.Batch {
	return &batch{store: s, writes: s.db.NewBatch(), workspace: workspaces.Get().(*workspace)}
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

// The following helpers ignore Pebble's errors, because only an indexed batch returns any.

func (b *batch) set(key, value []byte) { _ = b.writes.Set(key, value, nil) }
func (b *batch) delete(key []byte)     { _ = b.writes.Delete(key, nil) }

// deleteRange deletes the keys from first to last, inclusive. Successive ranges should not overlap,
// because Pebble splits n nested ranges in a memtable into n²/2 fragments, and does so again after
// each new one.
func (b *batch) deleteRange(first, last []byte) {
	end := append(last, 0) // the next possible key, because Pebble excludes the end
	_ = b.writes.DeleteRange(first, end, nil)
}

func (b *batch) Get(key store.Key) (*store.Entry, error) {
	e, err := b.lookup(key)
	if err == nil && e == nil {
		return nil, store.ErrNotFound
	}
	return e, err
}

// lookup returns the entry of key, or nil if there is none. It caches the result, because a node
// reads a key before writing it and Put needs the old entry again.
func (b *batch) lookup(key store.Key) (*store.Entry, error) {
	if err := b.usable(); err != nil {
		return nil, err
	}
	e, ok := b.entries[key]
	if ok {
		return e, nil
	}
	s := b.store
	e, err := s.getUsing(key, func() (*store.Entry, error) { return s.finder.find(s.db, key) })
	if err != nil {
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
	b.set(entryKey(e.Key), entryRecord(b.encoder, e))
	if old == nil {
		b.set(hashKey(e.Key), nil)
	}
	if old != nil && e.Tombstone {
		b.addGarbage(namespaceSpan(e.Key.Namespace), old.Size())
	}
	if t, ok := e.GCTimestamp(); ok {
		b.set(gcKey(t, e.Key), nil)
	}
	if e.Manifest != nil {
		b.set(uploadKey(e.Manifest.Upload), uploadRecord(b.encoder, e.Key))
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
	indexKey := hashKey(key)
	b.delete(indexKey)
	b.addGarbage(hashSpan, len(indexKey))
	b.delete(entryKey(key))
	b.addGarbage(namespaceSpan(key.Namespace), old.Size())
	b.updateDigest(key, old, nil)
	b.entries[key] = nil
	return nil
}

// Collect implements store.Batch by scanning the index of GC timestamps. An index record is not
// deleted when its entry is overwritten, because that would slow down every write. Collect
// therefore checks each entry before it removes it.
func (b *batch) Collect(stable clock.Timestamp, limit int) (removed []*store.Entry, more bool, err error) {
	var keys []store.Key
	var first, last []byte
	err = b.store.whileOpen(func() error {
		return each(b.store.db, []byte{kindGC}, gcKeyPrefix(stable.Next()), func(k, _ []byte) (bool, error) {
			more = len(keys) >= limit
			if more {
				return false, nil
			}
			key, err := parseKey(gcPrefix, k)
			keys = append(keys, key)
			if first == nil {
				first = slices.Clone(k)
			}
			last = append(last[:0], k...)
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

	// Delete the scanned part of the index with one range tombstone, so that later scans do not
	// have to step over many point tombstones.
	b.deleteRange(first, last)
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
	if row.Seq > b.trimmedThrough(origin) { // no later Trim would delete an earlier row
		b.set(rowKey(origin, row.Seq), rowRecord(b.encoder, row))
	}
	b.newest = clock.Later(b.newest, row.Timestamp)
	return nil
}

func (b *batch) SetSeq(origin store.Origin, seq uint64) error {
	err := b.usable()
	if err == nil {
		b.seqs[origin] = seq
	}
	return err
}

func (b *batch) Trim(origin store.Origin, seq uint64) error {
	if err := b.usable(); err != nil {
		return err
	}
	trimmed := b.trimmedThrough(origin)
	if seq <= trimmed {
		return nil
	}
	b.trimmed.Set(origin, seq)
	b.deleteRange(rowKey(origin, trimmed+1), rowKey(origin, seq))
	b.set(originKey(kindTrimmed, origin), seqRecord(b.encoder, seq))
	return nil
}

// trimmedThrough returns the last trimmed row of origin, including the changes of this batch.
func (b *batch) trimmedThrough(origin store.Origin) uint64 {
	if slices.Contains(b.removed, origin) {
		return b.trimmed.At(origin)
	}
	return max(b.store.trimmed.At(origin), b.trimmed.At(origin))
}

func (b *batch) RemoveOrigin(origin store.Origin) error {
	if err := b.usable(); err != nil {
		return err
	}
	b.trimmed.Reset(origin, 0)
	b.deleteRange(rowKey(origin, 0), rowKey(origin, math.MaxUint64))
	b.delete(originKey(kindTrimmed, origin))
	b.seqs[origin] = 0
	b.removed = append(b.removed, origin)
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

	s := b.store
	start := time.Now()
	s.finder.reset()
	err := s.cache.Commit(b.entries, func() error { return b.write(sync) })
	if sync && err == nil {
		s.noteSynced()
	}
	if sync && s.onSynced != nil {
		s.onSynced(time.Since(start))
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.err = fmt.Errorf("commit: %w", err)
		return s.err
	}
	b.publish()
	return nil
}

// publish applies the committed batch to the state that the store keeps in memory. The caller holds
// Store.mu.
func (b *batch) publish() {
	s := b.store
	for i, bucket := range b.buckets {
		s.digest.Set(i, bucket)
	}
	for origin, seq := range b.seqs {
		s.vector.Reset(origin, seq)
	}
	for _, origin := range b.removed {
		s.trimmed.Reset(origin, 0)
	}
	for _, dot := range b.trimmed {
		s.trimmed.Raise(dot.Origin, dot.Seq)
	}
	s.newest = clock.Later(s.newest, b.newest)
	if b.compacted != nil {
		s.compaction.done = nil
	}
}

// write commits the Pebble batch. If the WAL cannot be written, Pebble panics, either directly or
// through its logger, and write converts that panic into an error.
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

	if err := b.writeGarbage(); err != nil {
		return err
	}
	for i, bucket := range b.buckets {
		b.set(bucketKey(i), bucketRecord(b.encoder, bucket))
	}
	for origin, seq := range b.seqs {
		if seq == 0 {
			b.delete(originKey(kindVector, origin))
		} else {
			b.set(originKey(kindVector, origin), seqRecord(b.encoder, seq))
		}
	}
	if b.newest.Compare(b.store.newest) > 0 {
		b.set([]byte{kindNewest}, newestRecord(b.encoder, b.newest))
	}

	if err := b.sortWrites(); err != nil {
		return err
	}
	if !b.writes.Empty() {
		b.countCommit()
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
	if writes == nil {
		return nil
	}
	b.release()
	b.done = true
	b.writes = nil
	b.workspace = nil

	b.store.closeMu.RLock()
	defer b.store.closeMu.RUnlock()
	if b.store.usable() != nil {
		return nil
	}
	b.store.finder.reset()
	return writes.Close()
}

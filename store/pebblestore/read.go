package pebblestore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"hearsay/store"
	"hearsay/store/entrycache"
)

// Get implements store.Reader.
func (s *Store) Get(key store.Key) (*store.Entry, error) {
	return s.getUsing(key, func() (*store.Entry, error) { return get(s.db, key) })
}

// getUsing returns the committed entry of key from the cache, or else the result of find.
func (s *Store) getUsing(key store.Key, find func() (*store.Entry, error)) (*store.Entry, error) {
	return s.read(func() (*store.Entry, error) {
		if e := s.cache.View().Peek(key); e != nil {
			return e, nil
		}
		return find()
	})
}

// Scan implements store.Reader.
func (s *Store) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	return s.read(func() ([]*store.Entry, error) { return scan(s.db, start, end, limit) })
}

// Rows implements store.Store.
func (s *Store) Rows(origin store.Origin, after uint64, limit int) ([]store.Row, error) {
	s.mu.Lock()
	covered := s.vector.At(origin)
	trimmed := s.trimmed.At(origin)
	s.mu.Unlock()
	if after < trimmed {
		return nil, fmt.Errorf("read log of %v after row %d: the log was trimmed up to row %d", origin, after, trimmed)
	}

	rows, err := s.read(func() ([]store.Row, error) { return readRows(s.db, origin, after, covered, limit) })
	last := after + uint64(len(rows))
	if err == nil && len(rows) < limit && last < covered {
		err = fmt.Errorf("%w: row %d is missing", store.ErrCorrupt, last+1)
	}
	if err != nil {
		return nil, fmt.Errorf("read log of %v, which should reach row %d: %w", origin, covered, err)
	}
	return rows, nil
}

// RowsAboveGaps implements store.Store.
func (s *Store) RowsAboveGaps(of func(store.NodeID) bool, limit int) ([]store.LogRow, error) {
	s.mu.Lock()
	vector := s.vector.Clone()
	s.mu.Unlock()
	return s.read(func() ([]store.LogRow, error) {
		rows, err := rowsAboveGaps(s.db, of, vector, limit)
		return rows, corrupt(err)
	})
}

// Snapshot implements store.Store. Close the snapshot promptly, because Pebble keeps overwritten
// data on disk while it is open.
func (s *Store) Snapshot() (store.Snapshot, error) {
	return s.read(func() (store.Snapshot, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.snapshots++
		snap := &snapshot{store: s, cache: s.cache.View(), deletions: s.compaction.deletions}
		snap.db.Store(s.db.NewSnapshot())
		return snap, nil
	})
}

// A snapshot implements store.Snapshot. It needs no lock, because the store refuses to close while
// a snapshot is open.
type snapshot struct {
	store     *Store
	cache     entrycache.View
	db        atomic.Pointer[pebble.Snapshot] // nil once closed
	deletions uint64                          // compaction.deletions when the snapshot was taken
}

func (s *snapshot) Get(key store.Key) (*store.Entry, error) {
	db := s.db.Load()
	if db == nil {
		return nil, store.ErrClosed
	}
	return s.cache.Get(key, func(key store.Key) (*store.Entry, error) {
		e, err := get(db, key)
		s.store.reportCorruption(err)
		return e, err
	})
}

func (s *snapshot) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	db := s.db.Load()
	if db == nil {
		return nil, store.ErrClosed
	}
	found, err := scan(db, start, end, limit)
	s.store.reportCorruption(err)
	return found, err
}

// Close must not be called concurrently with reads from s.
func (s *snapshot) Close() error {
	db := s.db.Swap(nil)
	if db == nil {
		return store.ErrClosed
	}
	err := db.Close()
	s.store.mu.Lock()
	s.store.snapshots--
	if s.deletions < s.store.compaction.deletions {
		s.store.compaction.pinning--
	}
	s.store.mu.Unlock()
	return err
}

func get(r pebble.Reader, key store.Key) (*store.Entry, error) {
	b, closer, err := r.Get(entryKey(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, store.ErrNotFound
	}
	if err != nil {
		return nil, fmt.Errorf("get %v: %w", key, corrupt(err))
	}
	defer closer.Close()
	e, err := parseEntry(key, b)
	return e, corrupt(err)
}

// each calls f for every record with a key in [lower, upper), until f returns false or an error.
// The arguments of f are valid only during the call.
func each(r pebble.Reader, lower, upper []byte, f func(key, value []byte) (more bool, err error)) error {
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return err
	}
	for valid := it.First(); valid; valid = it.Next() {
		var more bool
		more, err = f(it.Key(), it.Value())
		if err != nil && !errors.Is(err, store.ErrCorrupt) {
			err = fmt.Errorf("record %q: %w", it.Key(), err)
		}
		if err != nil || !more {
			break
		}
	}
	return corrupt(errors.Join(err, it.Close()))
}

// eachOfKind is like each, for all records of one kind.
func eachOfKind(r pebble.Reader, kind byte, f func(key, value []byte) (more bool, err error)) error {
	return each(r, []byte{kind}, []byte{kind + 1}, f)
}

func scan(r pebble.Reader, start, end store.Key, limit int) (found []*store.Entry, err error) {
	upper := []byte{kindEntry + 1}
	if end != (store.Key{}) {
		upper = entryKey(end)
	}
	if limit <= 0 || bytes.Compare(entryKey(start), upper) >= 0 {
		return nil, nil
	}
	err = each(r, entryKey(start), upper, func(k, value []byte) (bool, error) {
		key, err := parseKey(entryPrefix, k)
		if err != nil {
			return false, err
		}
		e, err := parseEntry(key, value)
		found = append(found, e)
		return len(found) < limit, err
	})
	return found, err
}

// readRows reads consecutive rows and stops at the first gap. covered is the origin's sequence
// number in the version vector, and is used only to preallocate the result.
func readRows(r pebble.Reader, origin store.Origin, after, covered uint64, limit int) (found []store.Row, err error) {
	if limit <= 0 {
		return nil, nil
	}
	if covered > after {
		const maxPreallocated = 1024
		found = make([]store.Row, 0, min(covered-after, uint64(limit), maxPreallocated))
	}
	seq := after + 1
	endOfLog := append(rowKey(origin, math.MaxUint64), 0)
	err = each(r, rowKey(origin, seq), endOfLog, func(k, value []byte) (bool, error) {
		const seqBytes = 8
		if binary.BigEndian.Uint64(k[len(k)-seqBytes:]) != seq {
			return false, nil // a gap
		}
		row, err := parseRow(seq, value)
		found = append(found, row)
		seq++
		return len(found) < limit, err
	})
	return found, err
}

func rowsAboveGaps(r pebble.Reader, of func(store.NodeID) bool, vector store.VersionVector, limit int) (found []store.LogRow, err error) {
	start, end := span(kindLog).bounds()
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: start, UpperBound: end})
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for ok := it.First(); ok && len(found) < limit; {
		origin, seq, err := parseRowKey(it.Key())
		if err != nil {
			return nil, err
		}
		if !of(origin.Node) {
			_, nextNode := span(appendText([]byte{kindLog}, string(origin.Node))).bounds()
			ok = it.SeekGE(nextNode)
			continue
		}
		if covered := vector.At(origin); seq <= covered {
			ok = it.SeekGE(rowKey(origin, covered+1))
			continue
		}
		row, err := parseRow(seq, it.Value())
		if err != nil {
			return nil, err
		}
		found = append(found, store.LogRow{Origin: origin, Row: row})
		ok = it.Next()
	}
	return found, it.Error()
}

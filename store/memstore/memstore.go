// Package memstore implements store.Store in memory, for the simulator and for tests. It can
// simulate crashes, failed commits and bit rot.
//
// The package uses no locks, so a Store and its batches must be used by a single goroutine.
// Snapshots may be read from any goroutine.
package memstore

import (
	"fmt"
	"maps"
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// A Store is an in-memory replica. It stores entries by pointer, so the replicas in one simulation
// share them.
type Store struct {
	snapshot // the current entries
	gcIndex  gcIndex
	logs     map[store.Origin]*log
	vector   store.VersionVector
	trimmed  store.VersionVector
	digest   store.Digest
	newest   clock.Timestamp
	metas    map[string][]byte
	shared   *Shared
	staged   map[store.Upload]*staged
	retained map[store.Upload]bool

	// undo holds the functions that restore the state of the last synced commit when they are run
	// in reverse order. It is nil if all commits are synced.
	undo      []func(*Store)
	savedLogs []*log // the logs for which undo already has a copy
	failure   failure
	crashes   int // counts crashes, each of which invalidates the open batches
}

var _ store.Store = (*Store)(nil)

// New returns an empty store.
func New() *Store { return new(Shared).New() }

// Rows implements store.Store.
func (s *Store) Rows(origin store.Origin, after uint64, limit int) ([]store.Row, error) {
	l := s.logs[origin]
	if l == nil {
		l = &log{}
	}
	if after < l.base {
		return nil, fmt.Errorf("read log of %v after row %d: the log was trimmed up to row %d", origin, after, l.base)
	}
	var rows []store.Row
	if after < l.end() && limit > 0 {
		rows = make([]store.Row, 0, min(l.end()-after, uint64(limit)))
	}
	for seq := after + 1; seq > after && len(rows) < limit; seq++ { // the first condition stops at an overflow
		r, ok := l.row(seq)
		if !ok && seq <= s.vector.At(origin) {
			return nil, fmt.Errorf("read log of %v: row %d is missing, although the log should reach row %d",
				origin, seq, s.vector.At(origin))
		}
		if !ok {
			break
		}
		rows = append(rows, r)
	}
	return rows, s.usable()
}

// RowsAboveGaps implements store.Store.
func (s *Store) RowsAboveGaps(of func(store.NodeID) bool, limit int) ([]store.LogRow, error) {
	var found []store.LogRow
	for _, o := range slices.SortedFunc(maps.Keys(s.logs), store.Origin.Compare) {
		if !of(o.Node) {
			continue
		}
		for _, row := range s.logs[o].after(s.vector.At(o)) {
			if len(found) == limit {
				return found, nil
			}
			found = append(found, store.LogRow{Origin: o, Row: row})
		}
	}
	return found, s.usable()
}

// VersionVector implements store.Store.
func (s *Store) VersionVector() (store.VersionVector, error) { return s.vector.Clone(), s.usable() }

// Trimmed implements store.Store.
func (s *Store) Trimmed() (store.VersionVector, error) { return s.trimmed.Clone(), s.usable() }

// Newest implements store.Store.
func (s *Store) Newest() (clock.Timestamp, error) { return s.newest, s.usable() }

// Meta implements store.Store.
func (s *Store) Meta(name string) ([]byte, error) { return s.metas[name], s.usable() }

// Digest implements store.Store.
func (s *Store) Digest() (*store.Digest, error) { return &s.digest, s.usable() }

// Bucket implements store.Store.
func (s *Store) Bucket(i int) ([]*store.Entry, error) {
	if err := s.usable(); err != nil {
		return nil, err
	}
	var found []*store.Entry
	for _, k := range s.shared.keys[i] {
		if e := s.entries.get(&k.key); e != nil {
			found = append(found, e)
		}
	}
	return found, nil
}

// NewBatch implements store.Store.
func (s *Store) NewBatch() store.Batch {
	return &batch{store: s, crashes: s.crashes}
}

// Snapshot implements store.Store. It takes constant time, because a trie is immutable.
func (s *Store) Snapshot() (store.Snapshot, error) {
	if err := s.usable(); err != nil {
		return nil, err
	}
	return &snapshot{entries: s.entries}, nil
}

// Close implements store.Store and frees the memory. To simulate a restart, call Crash instead.
func (s *Store) Close() error {
	err := s.usable()
	*s = Store{snapshot: snapshot{closed: true}}
	return err
}

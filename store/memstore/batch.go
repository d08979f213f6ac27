package memstore

import (
	"errors"
	"fmt"

	"hearsay/clock"
	"hearsay/store"
)

var (
	errDone = errors.New("memstore: batch is already committed or closed")
	errSeq  = errors.New("memstore: rows are numbered from 1")
)

type batch struct {
	store   *Store
	crashes int // Store.crashes when the batch was created
	done    bool
	put     trie               // the entries that the batch has put
	removed map[store.Key]bool // the keys that it has removed, and not put since
	changes []func(*Store)
}

// usualChanges is enough for a batch that applies one write.
const usualChanges = 4

// change schedules f to run when the batch commits.
func (b *batch) change(f func(*Store)) error {
	err := b.usable()
	if err != nil {
		return err
	}
	if b.changes == nil {
		b.changes = make([]func(*Store), 0, usualChanges)
	}
	b.changes = append(b.changes, f)
	return nil
}

func (b *batch) Get(key store.Key) (*store.Entry, error) {
	if err := b.usable(); err != nil {
		return nil, err
	}
	e, ok := b.written(&key)
	switch {
	case !ok:
		return b.store.Get(key)
	case e == nil:
		return nil, store.ErrNotFound
	}
	return e, nil
}

// written reports whether the batch has changed key, and returns the new entry unless it has
// removed the key.
func (b *batch) written(key *store.Key) (*store.Entry, bool) {
	if b.removed[*key] {
		return nil, true
	}
	e := b.put.get(key)
	return e, e != nil
}

func (b *batch) Put(e *store.Entry) error {
	if err := b.change(func(s *Store) { s.set(&e.Key, e) }); err != nil {
		return err
	}
	b.put = b.put.with(e)
	delete(b.removed, e.Key)
	if e.Manifest == nil {
		return nil
	}
	return b.change(func(s *Store) { s.retain(e.Manifest.Upload, true) })
}

func (b *batch) Remove(key store.Key) error {
	if err := b.change(func(s *Store) { s.set(&key, nil) }); err != nil {
		return err
	}
	if b.removed == nil {
		b.removed = map[store.Key]bool{}
	}
	b.removed[key] = true
	return nil
}

func (b *batch) Release(u store.Upload) error { return b.change(func(s *Store) { s.retain(u, false) }) }

func (b *batch) Log(origin store.Origin, row store.Row) error {
	if row.Seq == 0 {
		return fmt.Errorf("log %v: %w", origin, errSeq)
	}
	if err := b.usable(); err != nil {
		return err
	}
	seq, ln := row.Seq, b.store.shared.lineOf(row)
	return b.change(func(s *Store) {
		s.logToChange(origin).add(seq, ln)
		s.newest = clock.Later(s.newest, ln.timestamp)
	})
}

func (b *batch) SetSeq(origin store.Origin, seq uint64) error {
	return b.change(func(s *Store) { s.setSeq(origin, seq) })
}

func (b *batch) Trim(origin store.Origin, seq uint64) error {
	return b.change(func(s *Store) {
		s.logToChange(origin).trim(seq)
		s.setTrimmed(origin, max(seq, s.trimmed.At(origin)))
	})
}

func (b *batch) RemoveOrigin(origin store.Origin) error {
	return b.change(func(s *Store) {
		s.logToChange(origin)
		delete(s.logs, origin)
		s.setSeq(origin, 0)
		s.setTrimmed(origin, 0)
	})
}

func (b *batch) SetBucket(i int, bucket store.Bucket) error {
	return b.change(func(s *Store) { s.setBucket(i, bucket) })
}

func (b *batch) SetMeta(name string, value []byte) error {
	return b.change(func(s *Store) { s.setMeta(name, value) })
}

func (b *batch) Collect(stable clock.Timestamp, limit int) (removed []*store.Entry, more bool, err error) {
	if err := b.usable(); err != nil {
		return nil, false, err
	}
	for e := range b.store.gcIndex.All() {
		if !e.CanCollect(stable) {
			break
		}
		if current, changed := b.written(&e.Key); changed && current != e {
			continue
		}
		more = len(removed) >= limit
		if more {
			break
		}
		removed = append(removed, e)
	}
	for _, e := range removed {
		if err := b.Remove(e.Key); err != nil {
			return nil, false, err
		}
	}
	return removed, more, nil
}

func (b *batch) Commit(sync bool) error {
	if err := b.usable(); err != nil {
		return err
	}
	b.done = true
	s := b.store
	err := s.failure.err
	if err != nil {
		s.failure.happened = true
		if !s.failure.durable {
			return err
		}
	}

	if sync || s.failure.happened { // a failed commit gets here only if it is durable
		s.undo = nil
	} else if s.undo == nil {
		s.startUndo()
	}
	for _, f := range b.changes {
		f(s)
	}
	return err
}

func (b *batch) Close() error {
	b.done = true
	b.put = trie{}
	b.removed = nil
	b.changes = nil
	return nil
}

func (b *batch) usable() error {
	switch {
	case b.store.usable() != nil, b.crashes != b.store.crashes:
		return store.ErrClosed
	case b.store.failure.happened:
		return b.store.failure.err
	case b.done:
		return errDone
	}
	return nil
}

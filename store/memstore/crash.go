package memstore

import (
	"maps"
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// Unsynced reports whether a crash would lose a commit.
func (s *Store) Unsynced() bool { return s.undo != nil }

// Crash simulates a crash and restart by undoing all unsynced commits and staged data. Afterwards,
// existing batches return store.ErrClosed, but existing snapshots remain readable.
func (s *Store) Crash() {
	s.crashes++
	s.failure = failure{}
	undo := s.undo
	s.undo = nil
	for _, f := range slices.Backward(undo) {
		f(s)
	}
	maps.DeleteFunc(s.staged, func(_ store.Upload, upload *staged) bool {
		upload.data = upload.synced
		return upload.synced == nil
	})
}

// Copy returns an independent store with the state that s would have after a crash. It belongs to
// the same Shared, and therefore to the same goroutine.
func (s *Store) Copy() store.Store {
	c := &Store{
		snapshot: s.snapshot,
		gcIndex:  s.gcIndex.Clone(),
		logs:     map[store.Origin]*log{},
		vector:   s.vector.Clone(),
		trimmed:  s.trimmed.Clone(),
		digest:   s.digest.Clone(),
		newest:   s.newest,
		metas:    maps.Clone(s.metas),
		shared:   s.shared,
		staged:   map[store.Upload]*staged{},
		retained: maps.Clone(s.retained),
		undo:     s.undo,
	}
	for _, o := range slices.SortedFunc(maps.Keys(s.logs), store.Origin.Compare) {
		c.logs[o] = s.logs[o].copy()
	}
	for _, u := range s.Uploads() {
		synced := slices.Clip(s.staged[u].synced)
		c.staged[u] = &staged{data: synced, synced: synced}
	}
	c.Crash()
	return c
}

// Fail makes the next commit return err. All batches then fail until Crash is called. If durable is
// true, the failed commit is stored nevertheless, as can happen on a real disk. Passing a nil err
// cancels the failure.
func (s *Store) Fail(err error, durable bool) { s.failure = failure{err: err, durable: durable} }

// A failure is the failed commit that Fail has requested.
type failure struct {
	err      error
	durable  bool
	happened bool // the commit has already failed
}

// BitRot simulates silent corruption. It replaces the entry of key with e, or removes it if e is
// nil, without updating the digest.
func (s *Store) BitRot(key store.Key, e *store.Entry) { s.replace(&key, e) }

// The methods below modify the committed state and record how Crash can undo each change. An undo
// function takes the store as an argument, because Copy also runs it on copies of s.

func (s *Store) startUndo() {
	newest := s.newest
	s.undo = append(make([]func(*Store), 0, 2*usualChanges), func(s *Store) { s.newest = newest })
	s.savedLogs = s.savedLogs[:0]
}

func (s *Store) save(undo func(*Store)) {
	if s.undo != nil {
		s.undo = append(s.undo, undo)
	}
}

// logToChange returns the log of o, and records how to restore it. One copy undoes all unsynced
// changes to that log.
func (s *Store) logToChange(o store.Origin) *log {
	l := s.logs[o]
	if l == nil {
		l = &log{}
		s.logs[o] = l
	}
	if s.undo != nil && !slices.Contains(s.savedLogs, l) {
		s.savedLogs = append(s.savedLogs, l)
		old := l.copy()
		s.save(func(s *Store) { s.logs[o] = old.copy() })
	}
	return l
}

func (s *Store) setSeq(o store.Origin, seq uint64) {
	old := s.vector.At(o)
	s.save(func(s *Store) { s.vector.Reset(o, old) })
	s.vector.Reset(o, seq)
}

func (s *Store) setTrimmed(o store.Origin, seq uint64) {
	old := s.trimmed.At(o)
	s.save(func(s *Store) { s.trimmed.Reset(o, old) })
	s.trimmed.Reset(o, seq)
}

func (s *Store) setBucket(i int, bucket store.Bucket) {
	old := s.digest.At(i)
	s.save(func(s *Store) { s.digest.Set(i, old) })
	s.digest.Set(i, bucket)
}

func (s *Store) setMeta(name string, value []byte) {
	old := s.metas[name]
	s.save(func(s *Store) { s.metas[name] = old })
	s.metas[name] = s.shared.intern(name, value)
}

func (s *Store) retain(u store.Upload, retained bool) {
	old := s.retained[u]
	s.save(func(s *Store) { s.retain(u, old) })
	if retained {
		s.retained[u] = true
	} else {
		delete(s.retained, u)
	}
}

// set stores e under key, or removes the key if e is nil, and updates the digest.
func (s *Store) set(key *store.Key, e *store.Entry) {
	i := key.Bucket()
	bucket := s.digest.At(i)
	old := s.replace(key, e)
	bucket.ReplaceUsing(s.shared.fingerprint, old, e)
	s.setBucket(i, bucket)
}

// replace is like set, but leaves the digest alone. It returns the previous entry of key, or nil.
func (s *Store) replace(key *store.Key, e *store.Entry) *store.Entry {
	old := s.entries.get(key)
	switch {
	case e != nil:
		if old == nil {
			s.shared.addKey(*key)
		}
		s.entries = s.entries.with(e)
		s.newest = clock.Later(s.newest, e.Version.Timestamp)
	case old != nil:
		s.entries = s.entries.without(key)
	}
	s.save(func(s *Store) { s.replace(key, old) })
	if hasGCTimestamp(old) {
		s.gcIndex.Delete(old)
	}
	if hasGCTimestamp(e) {
		s.gcIndex.Set(e)
	}
	return old
}

// Package pebblestore is a replica on disk, in Pebble.
//
// keys.go and record.go define the format.
package pebblestore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/clock"
	"hearsay/store"
)

// ErrLocked is returned by Open for a directory that is already open.
var ErrLocked = errors.New("pebblestore: the data directory is in use by another node; stop that node, or choose another directory")

// A Store is safe for concurrent use, a batch is not.
type Store struct {
	db      *pebble.DB
	fatal   *fatalHandler
	lock    *pebble.Lock
	fs      vfs.FS
	staging string // directory of uploads, one file each

	closeMu sync.RWMutex // read-locked by every call that touches db, locked by Close

	mu        sync.Mutex // guards err and snapshots, and the rest between Commit and other goroutines
	err       error      // of every call: the first failed commit, or store.ErrClosed
	snapshots int        // open ones
	vector    store.VersionVector
	trimmed   store.VersionVector
	newest    clock.Timestamp
	digest    []store.Bucket
}

var _ store.Store = (*Store)(nil)

// Open opens the store in dir, and creates it if needed.
func Open(dir string, opt Options) (*Store, error) {
	if err := opt.Validate(); err != nil {
		return nil, err
	}
	opt.FS = cmp.Or(opt.FS, vfs.Default)
	s, err := open(dir, opt)
	if err != nil {
		return nil, fmt.Errorf("open store in %s: %w", dir, err)
	}
	return s, nil
}

func open(dir string, opt Options) (*Store, error) {
	if err := opt.FS.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	lock, err := lockDirectory(dir, opt.FS)
	if err != nil {
		return nil, err
	}
	e := newFatalHandler(opt.Fatal)
	po := opt.pebble(e)
	po.Lock = lock
	db, abandoned, err := e.openPebble(dir, po)
	if abandoned {
		return nil, err
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	e.opened.Store(true)
	s := &Store{db: db, fatal: e, lock: lock, digest: make([]store.Bucket, store.Buckets), fs: opt.FS, staging: opt.FS.PathJoin(dir, "staging")}
	if err := errors.Join(s.fs.MkdirAll(s.staging, 0o750), s.syncDirectory(dir), s.loadDigest(), s.load()); err != nil {
		return nil, errors.Join(err, db.Close(), lock.Close())
	}
	return s, nil
}

// lockDirectory returns ErrLocked for a lock that is held, and a path error if
// it cannot be created.
func lockDirectory(dir string, fsys vfs.FS) (*pebble.Lock, error) {
	lock, err := pebble.LockDirectory(dir, fsys)
	if _, isPath := errors.AsType[*fs.PathError](err); err == nil || isPath {
		return lock, err
	}
	return nil, fmt.Errorf("%w (%w)", ErrLocked, err)
}

func (s *Store) load() error {
	for kind, vector := range map[byte]*store.VersionVector{kindVector: &s.vector, kindTrimmed: &s.trimmed} {
		err := each(s.db, []byte{kind}, []byte{kind + 1}, func(k, value []byte) (bool, error) {
			origin, _, err := parseOriginKey(k)
			if err != nil {
				return false, err
			}
			dot := store.Dot{Origin: origin}
			err = parse(value, func(r *record) { r.Uint("seq", &dot.Seq) })
			*vector = append(*vector, dot)
			return true, err
		})
		if err != nil {
			return err
		}
	}
	return each(s.db, []byte{kindNewest}, []byte{kindNewest + 1}, func(_, value []byte) (bool, error) {
		return true, parse(value, func(r *record) { r.Timestamp("newest", &s.newest) })
	})
}

func (s *Store) usable() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// during calls f unless s is closed or a commit failed. Close waits for f.
func (s *Store) during(f func() error) error {
	s.closeMu.RLock()
	defer s.closeMu.RUnlock()
	if err := s.usable(); err != nil {
		return err
	}
	return f()
}

// read is during with a result.
func read[T any](s *Store, f func() (T, error)) (found T, err error) {
	err = s.during(func() (err error) {
		found, err = f()
		return err
	})
	return found, err
}

// VersionVector implements store.Store.
func (s *Store) VersionVector() (store.VersionVector, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.vector.Clone(), s.err
}

// Trimmed implements store.Store.
func (s *Store) Trimmed() (store.VersionVector, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trimmed.Clone(), s.err
}

// Newest implements store.Store.
func (s *Store) Newest() (clock.Timestamp, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.newest, s.err
}

// Meta implements store.Store.
func (s *Store) Meta(name string) ([]byte, error) {
	return read(s, func() ([]byte, error) {
		b, closer, err := s.db.Get(metaKey(name))
		if errors.Is(err, pebble.ErrNotFound) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("meta %s: %w", name, err)
		}
		defer closer.Close()
		return slices.Clone(b), nil
	})
}

// Checkpoint copies all commits to a new store in dir, without the staging. On the
// same file system it links the tables.
func (s *Store) Checkpoint(dir string) error {
	return s.during(func() error { return s.db.Checkpoint(dir, pebble.WithFlushedWAL()) })
}

// Close waits for pending calls. While a snapshot is open it fails and changes
// nothing. After a failed commit it abandons the database, which stays locked
// until the process ends.
func (s *Store) Close() error {
	s.closeMu.Lock()
	defer s.closeMu.Unlock()
	if err := s.endCalls(); err != nil {
		return err
	}
	s.fatal.opened.Store(false) // later failures are errors of Close
	if err := errors.Join(s.db.Close(), s.lock.Close()); err != nil {
		return fmt.Errorf("close: %w", err)
	}
	return nil
}

// endCalls makes later calls fail, or returns why db must not be closed.
func (s *Store) endCalls() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	failed := s.err
	switch {
	case errors.Is(failed, store.ErrClosed):
		return failed
	case failed == nil && s.snapshots > 0:
		return fmt.Errorf("pebblestore: close: %d snapshots are open, close them first", s.snapshots)
	}
	s.err = store.ErrClosed
	if failed != nil {
		return fmt.Errorf("close: %w", failed)
	}
	return nil
}

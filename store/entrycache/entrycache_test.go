package entrycache_test

import (
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"hearsay/store"
	"hearsay/store/entrycache"
)

const ample = 16 << 20 // a cache of this size evicts nothing in these tests

func key(i int) store.Key { return store.Key{Namespace: "ns", Name: strconv.Itoa(i)} }

// entries are the changes of a commit, or the state of a store after one.
type entries map[store.Key]*store.Entry

// puts returns entries for the keys from first to last, which share one value.
func puts(first, last, valueBytes int) entries {
	all, value := entries{}, make([]byte, valueBytes)
	for i := first; i <= last; i++ {
		all[key(i)] = &store.Entry{Key: key(i), Value: value}
	}
	return all
}

func (state entries) read(key store.Key) (*store.Entry, error) {
	defer runtime.Gosched() // a commit could interfere between a read and its caching
	if e := state[key]; e != nil {
		return e, nil
	}
	return nil, store.ErrNotFound
}

// A cachedStore keeps each state in a map of its own, and yields wherever another goroutine could
// interfere with the cache.
type cachedStore struct {
	*entrycache.Cache
	state atomic.Pointer[entries]
}

func newStore(maxBytes int64, stored entries) *cachedStore {
	s := &cachedStore{Cache: entrycache.New(maxBytes)}
	s.state.Store(&stored)
	return s
}

func (s *cachedStore) commit(changes entries) {
	next := maps.Clone(*s.state.Load())
	maps.Copy(next, changes)
	_ = s.Commit(changes, func() error {
		runtime.Gosched()
		s.state.Store(&next)
		runtime.Gosched()
		return nil
	})
}

func (s *cachedStore) snapshot() (entrycache.View, entries) {
	view := s.View()
	runtime.Gosched()
	return view, *s.state.Load()
}

// Readers take snapshots at any moment of a commit, and keep them across later commits.
func TestEveryReadEqualsTheUncachedSnapshot(t *testing.T) {
	const keys, readers, commits = 8, 4, 1500
	s := newStore(ample, entries{})
	var done atomic.Bool
	var reading sync.WaitGroup
	for range readers {
		reading.Go(func() {
			for !done.Load() && !t.Failed() {
				view, state := s.snapshot()
				for range rand.IntN(4 * keys) {
					checkRead(t, view, state, key(rand.IntN(keys)))
				}
			}
		})
	}
	defer reading.Wait()
	defer done.Store(true)

	// On a busy machine, the readers may need further commits to get enough hits.
	const minHits, maxCommits = commits, 1000 * commits
	for n := 0; n < commits || (s.Stats().Hits < minHits && n < maxCommits); n++ {
		switch i := rand.IntN(keys); rand.IntN(20) {
		case 0:
			s.commit(puts(i, i+300, 0)) // too many to be added
		case 1:
			s.commit(puts(i, i, ample/32)) // too large for the cache
		case 2, 3, 4, 5:
			s.commit(entries{key(i): nil})
		default:
			s.commit(puts(i, i, 0))
		}
	}
	if stats := s.Stats(); stats.Hits < minHits {
		t.Errorf("too few reads used the cache: %+v", stats)
	}
}

func checkRead(t *testing.T, view entrycache.View, state entries, k store.Key) {
	if got := view.Peek(k); got != nil && got != state[k] {
		t.Errorf("Peek(%v) = %p, but the snapshot has %p", k, got, state[k])
	}
	if got, err := view.Get(k, state.read); got != state[k] || (got == nil) != errors.Is(err, store.ErrNotFound) {
		t.Errorf("Get(%v) = %p, %v, but the snapshot has %p", k, got, err, state[k])
	}
}

func TestReadsAndWritesFillTheCache(t *testing.T) {
	s := newStore(ample, puts(0, 0, 1))
	for range 2 {
		s.commit(puts(1, 1, 1))
		view, state := s.snapshot()
		for i := range 3 { // the first key is only read, the second is written, and the third is absent
			checkRead(t, view, state, key(i))
		}
	}
	if got := s.Stats(); got.Hits != 4 || got.Misses != 2 {
		t.Errorf("Stats() = %+v, want 4 hits, and misses only for the first reads of the unwritten keys", got)
	}
}

func TestBulkCommitOnlyUpdatesCachedKeys(t *testing.T) {
	const most = 256
	s := newStore(ample, entries{})
	s.commit(puts(1, most, 1))
	bulk := puts(most, 2*most, 1)
	s.commit(bulk)
	for i, cached := range map[int]bool{1: true, most: true, most + 1: false} {
		if got := s.View().Peek(key(i)); (got != nil) != cached || (got != nil && got != (*s.state.Load())[key(i)]) {
			t.Errorf("Peek of key %d = %v, want its latest entry: %t", i, got, cached)
		}
	}
}

func TestFailedCommitIsNotRead(t *testing.T) {
	s := newStore(ample, puts(0, 0, 1))
	if err := s.Commit(puts(0, 0, 2), func() error { return io.ErrShortWrite }); !errors.Is(err, io.ErrShortWrite) {
		t.Fatalf("Commit() = %v, want the error of the store", err)
	}
	view, state := s.snapshot()
	checkRead(t, view, state, key(0))
}

func TestSizeIsBounded(t *testing.T) {
	const maxBytes, keys = 1 << 20, 5000
	for _, tt := range []struct {
		name        string
		stored      int // the number of keys that exist
		valueBytes  int
		least, most int64 // the size of the cache after all keys were read, and again after writes
	}{
		{name: "absent keys", least: maxBytes * 3 / 4, most: maxBytes},
		{name: "small values", stored: keys, valueBytes: 256, least: maxBytes * 3 / 4, most: maxBytes},
		{name: "values larger than a shard are not cached", stored: keys, valueBytes: maxBytes / 32},
	} {
		s := newStore(maxBytes, puts(1, tt.stored, tt.valueBytes))
		check := func(after string) {
			if got := s.Stats().Bytes; got < tt.least || got > tt.most {
				t.Errorf("%s: the cache has %d bytes after the %s, want %d to %d", tt.name, got, after, tt.least, tt.most)
			}
		}
		view, state := s.snapshot()
		for i := 1; i <= keys; i++ {
			checkRead(t, view, state, key(i))
		}
		check("reads")
		for last := 200; last <= tt.stored; last += 100 { // each key is written twice
			s.commit(puts(last-199, last, tt.valueBytes))
		}
		check("writes")
	}
}

func TestOverwritesDoNotAddToTheSize(t *testing.T) {
	s := newStore(ample, entries{})
	for valueBytes := range 100 {
		s.commit(puts(0, 9, valueBytes))
	}
	for i := range 10 {
		s.commit(entries{key(i): nil})
	}
	if got := s.Stats().Bytes; got != 0 {
		t.Errorf("the cache has %d bytes after all keys were removed, want 0", got)
	}
}

func TestFailedReadIsNotCached(t *testing.T) {
	view := entrycache.New(ample).View()
	for range 2 {
		_, err := view.Get(key(0), func(store.Key) (*store.Entry, error) { return nil, io.ErrUnexpectedEOF })
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("Get() = %v, want the error of the store", err)
		}
	}
}

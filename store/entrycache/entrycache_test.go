package entrycache_test

import (
	"errors"
	"io"
	"math/rand/v2"
	"reflect"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/entrycache"
	"hearsay/store/memstore"
	"hearsay/store/pebblestore"
	"hearsay/store/storetest"
)

const ample = 16 << 20 // a cache of this size evicts nothing in these tests

func TestContract(t *testing.T) {
	storetest.Run(t, func(*testing.T) (store.Store, func() store.Store) {
		s := memstore.New()
		return entrycache.New(s, ample), func() store.Store {
			s.Crash()
			return entrycache.New(s, ample)
		}
	})
}

func key(i int) store.Key { return store.Key{Namespace: "ns", Name: strconv.Itoa(i)} }

func entry(i int, seq uint64, valueBytes int) *store.Entry {
	return &store.Entry{
		Key:     key(i),
		Value:   make([]byte, valueBytes),
		Seq:     seq,
		Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(seq)}},
	}
}

func commit(t *testing.T, s store.Store, fill func(store.Batch) error) {
	t.Helper()
	b := s.NewBatch()
	if err := errors.Join(fill(b), b.Commit(false), b.Close()); err != nil {
		t.Fatal(err)
	}
}

func snapshot(t *testing.T, s store.Store) store.Snapshot {
	t.Helper()
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { snap.Close() })
	return snap
}

// A yielding store lets other goroutines run around each commit, snapshot and read, which is where
// they could interfere with the cache.
type yielding struct{ store.Store }

func (s yielding) NewBatch() store.Batch { return yieldingBatch{s.Store.NewBatch()} }

func (s yielding) Snapshot() (store.Snapshot, error) {
	runtime.Gosched()
	defer runtime.Gosched()
	inner, err := s.Store.Snapshot()
	return yieldingSnapshot{inner}, err
}

type yieldingBatch struct{ store.Batch }

func (b yieldingBatch) Commit(sync bool) error {
	runtime.Gosched()
	defer runtime.Gosched()
	return b.Batch.Commit(sync)
}

type yieldingSnapshot struct{ store.Snapshot }

func (s yieldingSnapshot) Get(key store.Key) (*store.Entry, error) {
	defer runtime.Gosched()
	return s.Snapshot.Get(key)
}

// Readers take snapshots at any moment of a commit, and keep them across later commits. Scan
// bypasses the cache, so it tells what each Get must return.
func TestEveryReadEqualsTheUncachedSnapshot(t *testing.T) {
	const keys, readers, commits = 8, 4, 1500
	opt := pebblestore.DefaultOptions() // memstore is not safe for concurrent use
	opt.FS = vfs.NewMem()
	opt.MemTableBytes = 256 << 10
	disk, err := pebblestore.Open("store", opt)
	if err != nil {
		t.Fatal(err)
	}
	s := entrycache.New(yielding{disk}, ample)
	defer s.Close()

	var done atomic.Bool
	var reading sync.WaitGroup
	for range readers {
		reading.Go(func() {
			for !done.Load() && !t.Failed() {
				compareWithScan(t, s, keys)
			}
		})
	}
	defer reading.Wait()
	defer done.Store(true)

	// On a busy machine, the readers may need further commits to get enough hits.
	const minHits, maxCommits = commits, 1000 * commits
	needsHits := func(seq uint64) bool { return s.Stats().Hits < minHits && seq < maxCommits }
	for seq := uint64(1); seq <= commits || needsHits(seq); seq++ {
		commit(t, s, func(b store.Batch) error {
			e := entry(rand.IntN(keys), seq, 0)
			switch rand.IntN(5) {
			case 0:
				return b.Remove(e.Key)
			case 1:
				_, _, err := b.Collect(e.Version.Timestamp, keys)
				return err
			case 2:
				e.Value = nil
				e.Tombstone = true
			}
			return b.Put(e)
		})
	}
	if stats := s.Stats(); stats.Hits < minHits {
		t.Errorf("too few reads used the cache: %+v", stats)
	}
}

func compareWithScan(t *testing.T, s store.Store, keys int) {
	snap, err := s.Snapshot()
	if err != nil {
		t.Error(err)
		return
	}
	defer snap.Close()
	all, err := snap.Scan(store.Key{}, store.Key{}, keys)
	if err != nil {
		t.Error(err)
	}
	want := make(map[store.Key]*store.Entry)
	for _, e := range all {
		want[e.Key] = e
	}
	for range rand.IntN(4 * keys) {
		k := key(rand.IntN(keys))
		got, err := snap.Get(k)
		if !reflect.DeepEqual(got, want[k]) {
			t.Errorf("Get(%v) = %+v, %v, but the snapshot has %+v", k, got, err, want[k])
		}
		if (got == nil) != errors.Is(err, store.ErrNotFound) {
			t.Errorf("Get(%v) = %+v, %v, want either an entry or ErrNotFound", k, got, err)
		}
	}
}

func TestCommitKeepsOtherKeysCached(t *testing.T) {
	s := entrycache.New(memstore.New(), ample)
	commit(t, s, func(b store.Batch) error { return errors.Join(b.Put(entry(0, 1, 1)), b.Put(entry(1, 2, 1))) })
	for seq := range uint64(2) {
		snap := snapshot(t, s)
		for i := range 3 { // the third key is absent
			_, _ = snap.Get(key(i))
		}
		commit(t, s, func(b store.Batch) error { return b.Put(entry(0, 3+seq, 1)) })
	}
	// The first round misses all three keys, and the second one only the key that has changed.
	if got := s.Stats(); got.Hits != 2 || got.Misses != 4 {
		t.Errorf("Stats() = %+v, want 2 hits and 4 misses", got)
	}
}

func TestSizeIsBounded(t *testing.T) {
	const maxBytes, keys = 1 << 20, 5000
	tests := []struct {
		name        string
		stored      int // the number of keys that exist
		valueBytes  int
		least, most int64 // the size of the cache after all keys were read
	}{
		{name: "absent keys", least: maxBytes * 3 / 4, most: maxBytes},
		{name: "small values", stored: keys, valueBytes: 256, least: maxBytes * 3 / 4, most: maxBytes},
		{name: "values larger than a shard are not cached", stored: keys, valueBytes: maxBytes / 32},
	}
	for _, tt := range tests {
		s := entrycache.New(memstore.New(), maxBytes)
		value := make([]byte, tt.valueBytes) // shared by all entries, to save memory
		commit(t, s, func(b store.Batch) (err error) {
			for i := range tt.stored {
				e := entry(i, uint64(i+1), 0)
				e.Value = value
				err = errors.Join(err, b.Put(e))
			}
			return err
		})
		snap := snapshot(t, s)
		for i := range keys {
			_, _ = snap.Get(key(i))
		}
		if got := s.Stats().Bytes; got < tt.least || got > tt.most {
			t.Errorf("%s: the cache has %d bytes, want %d to %d", tt.name, got, tt.least, tt.most)
		}
	}
}

// An unreadable store has snapshots whose reads fail.
type unreadable struct{ store.Store }

func (unreadable) Snapshot() (store.Snapshot, error) { return unreadableSnapshot{}, nil }

type unreadableSnapshot struct{ store.Snapshot }

func (unreadableSnapshot) Get(store.Key) (*store.Entry, error) { return nil, io.ErrUnexpectedEOF }
func (unreadableSnapshot) Close() error                        { return nil }

func TestFailedReadIsNotCached(t *testing.T) {
	snap := snapshot(t, entrycache.New(unreadable{}, ample))
	for range 2 {
		if _, err := snap.Get(key(0)); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("Get() = %v, want the error of the store", err)
		}
	}
}

// Package entrycache wraps a store.Store with a cache of decoded entries, which all of its
// snapshots share.
//
// A snapshot returns exactly what the wrapped store's snapshot would. Commits are numbered, and
// each snapshot knows the number of a commit that it includes. The cache maintains one invariant:
//
//	A cached key has not changed in any commit after item.since.
//
// Two rules maintain it. A commit removes its keys from the cache before it changes them in the
// store. And a snapshot adds a key only if no later commit has removed keys from the key's shard. A
// snapshot can therefore use every item whose since is not above its own number.
package entrycache

import (
	"errors"
	"hash/maphash"
	"math"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"hearsay/clock"
	"hearsay/store"
)

const (
	// shardCount is the number of parts of the cache. More shards mean less contention for their
	// locks, and let more reads fill the cache during a commit.
	shardCount = 64
	// itemOverhead is the approximate memory that an item takes in addition to store.Entry.Size, in
	// bytes: the rest of the Entry struct, a list element and a slot in a map.
	itemOverhead = 450
)

// A Store is a store.Store whose snapshots cache the results of Get, including ErrNotFound. All
// other reads bypass the cache.
type Store struct {
	store.Store
	commits atomic.Uint64 // the number of completed commits
	seed    maphash.Seed
	shards  [shardCount]shard
}

// New wraps s with a cache of about maxBytes. From then on, every batch must be created through the
// result.
func New(s store.Store, maxBytes int64) *Store {
	c := &Store{Store: s, seed: maphash.MakeSeed()}
	for i := range c.shards {
		c.shards[i].init(maxBytes / shardCount)
	}
	return c
}

func (c *Store) shardOf(key store.Key) *shard {
	return &c.shards[maphash.Comparable(c.seed, key)%shardCount]
}

// Stats describes the size of a cache, and the reads that it has served.
type Stats struct {
	Bytes        int64
	Hits, Misses uint64
}

// Stats returns the current statistics.
func (c *Store) Stats() (total Stats) {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		total.Bytes += s.Bytes
		total.Hits += s.Hits
		total.Misses += s.Misses
		s.mu.Unlock()
	}
	return total
}

// Snapshot implements store.Store.
func (c *Store) Snapshot() (store.Snapshot, error) {
	// The number is read first, so a concurrent commit can only make it too low. That is safe,
	// because the snapshot then uses and adds only keys that this commit did not change.
	commit := c.commits.Load()
	inner, err := c.Store.Snapshot()
	if err != nil {
		return nil, err
	}
	return &snapshot{Snapshot: inner, cache: c, commit: commit}, nil
}

type snapshot struct {
	store.Snapshot
	cache  *Store
	commit uint64 // the snapshot includes the commits up to this one
	closed atomic.Bool
}

func (s *snapshot) Get(key store.Key) (*store.Entry, error) {
	if s.closed.Load() {
		return nil, store.ErrClosed
	}
	shard := s.cache.shardOf(key)
	switch e, cached := shard.get(key, s.commit); {
	case e != nil:
		return e, nil
	case cached:
		return nil, store.ErrNotFound
	}
	// The key is copied, so that neither the cache nor the entry retains the buffer of a request.
	key = store.Key{Namespace: strings.Clone(key.Namespace), Name: strings.Clone(key.Name)}
	e, err := s.Snapshot.Get(key)
	if err == nil || errors.Is(err, store.ErrNotFound) {
		shard.add(key, item{entry: e, since: s.commit})
	}
	return e, err
}

func (s *snapshot) Close() error {
	s.closed.Store(true)
	return s.Snapshot.Close()
}

// NewBatch implements store.Store.
func (c *Store) NewBatch() store.Batch { return &batch{Batch: c.Store.NewBatch(), cache: c} }

// A batch overrides every method that changes an entry, in order to record the key.
type batch struct {
	store.Batch
	cache   *Store
	changed []store.Key
}

func (b *batch) Put(e *store.Entry) error {
	b.changed = append(b.changed, e.Key)
	return b.Batch.Put(e)
}

func (b *batch) Remove(key store.Key) error {
	b.changed = append(b.changed, key)
	return b.Batch.Remove(key)
}

func (b *batch) Collect(stable clock.Timestamp, limit int) (removed []*store.Entry, more bool, err error) {
	removed, more, err = b.Batch.Collect(stable, limit)
	for _, e := range removed {
		b.changed = append(b.changed, e.Key)
	}
	return removed, more, err
}

func (b *batch) Commit(sync bool) error {
	commit := b.cache.commits.Load() + 1 // a store has only one batch at a time
	for _, key := range b.changed {
		b.cache.shardOf(key).invalidate(key, commit)
	}
	b.changed = nil
	if err := b.Batch.Commit(sync); err != nil {
		return err
	}
	b.cache.commits.Store(commit)
	return nil
}

// An item is the cached state of a key.
type item struct {
	entry *store.Entry // nil if the key has no entry
	since uint64       // the number of the snapshot that read the key
}

func (it item) size(key store.Key) int64 {
	if it.entry == nil {
		return int64(itemOverhead + len(key.Namespace) + len(key.Name))
	}
	return int64(itemOverhead + it.entry.Size())
}

// A shard caches the keys with one remainder of their hash, and evicts the least recently used.
type shard struct {
	maxBytes int64

	mu          sync.Mutex
	items       *simplelru.LRU[store.Key, item]
	invalidated uint64 // the last commit that changed a key of this shard; it may still be running
	Stats
}

func (s *shard) init(maxBytes int64) {
	s.maxBytes = maxBytes
	// The library limits the number of items, and fails only if that limit is not positive.
	s.items, _ = simplelru.NewLRU(math.MaxInt, func(key store.Key, it item) { s.Bytes -= it.size(key) })
}

// get returns the entry of key as of the given commit, if that is cached.
func (s *shard) get(key store.Key, commit uint64) (e *store.Entry, cached bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if it, ok := s.items.Get(key); ok && it.since <= commit {
		s.Hits++
		return it.entry, true
	}
	s.Misses++
	return nil, false
}

// add caches an item, unless it is too large or a later commit may have changed its key.
func (s *shard) add(key store.Key, it item) {
	size := it.size(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	if size > s.maxBytes || s.invalidated > it.since || s.items.Contains(key) {
		return
	}
	s.items.Add(key, it)
	s.Bytes += size
	for s.Bytes > s.maxBytes {
		s.items.RemoveOldest()
	}
}

// invalidate removes key, which the given commit is about to change.
func (s *shard) invalidate(key store.Key, commit uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items.Remove(key)
	s.invalidated = commit
}

// Package entrycache keeps a store's recently read and written entries in decoded form. The store's
// snapshots and its batch share the cache.
//
// A read returns exactly what it would without the cache. Commits are numbered, and each reader
// knows the number of a commit that its data includes. The cache maintains one invariant:
//
//	A cached item is the state of its key in commit item.since, and in all that have begun later.
//
// Two rules maintain it. A commit replaces the items of its keys before it changes them in the
// store. And a reader adds a key only if no later commit has changed the key's shard. A reader can
// therefore use every item whose since is not above its own number.
package entrycache

import (
	"errors"
	"hash/maphash"
	"math"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"hearsay/store"
)

const (
	// shardCount is the number of parts of the cache. More shards mean less contention for their
	// locks, and let more reads fill the cache during a commit.
	shardCount = 64
	// itemOverhead is the approximate memory that an item takes in addition to store.Entry.Size, in
	// bytes: the rest of the Entry struct, a list element and a slot in a map.
	itemOverhead = 450
	// maxFilling is the most keys that a commit adds to the cache. A larger commit belongs to a
	// bulk load or a snapshot, which would evict everything else, and spend a tenth of its time on
	// that.
	maxFilling = 256
)

// A Cache is safe for concurrent use, but commits must not overlap.
type Cache struct {
	commits atomic.Uint64 // the number of completed commits
	seed    maphash.Seed
	shards  [shardCount]shard
}

// New returns an empty cache of about maxBytes.
func New(maxBytes int64) *Cache {
	c := &Cache{seed: maphash.MakeSeed()}
	for i := range c.shards {
		c.shards[i].init(maxBytes / shardCount)
	}
	return c
}

func (c *Cache) shardOf(key store.Key) *shard {
	return &c.shards[maphash.Comparable(c.seed, key)%shardCount]
}

// Stats describes the size of a cache, and the calls of View.Get.
type Stats struct {
	Bytes        int64
	Hits, Misses uint64
}

// Stats returns the current statistics.
func (c *Cache) Stats() (total Stats) {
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

// Commit calls write, which must change no keys but those in entries. That map has their entries
// after the commit, or nil for a key that has none. If write fails, no later commit may follow.
func (c *Cache) Commit(entries map[store.Key]*store.Entry, write func() error) error {
	commit := c.commits.Load() + 1
	for key, e := range entries {
		c.shardOf(key).replace(key, item{entry: e, since: commit}, len(entries) <= maxFilling)
	}
	if err := write(); err != nil {
		return err
	}
	c.commits.Store(commit)
	return nil
}

// A View is the cache as of one commit.
type View struct {
	cache  *Cache
	commit uint64
}

// View returns the view for a snapshot that is taken after this call. A commit in between makes the
// view older than the snapshot. That is safe, because the view then uses and adds only keys that
// this commit did not change.
func (c *Cache) View() View { return View{cache: c, commit: c.commits.Load()} }

// Get returns the entry of key, or store.ErrNotFound. If neither is cached, it caches the result of
// read.
func (v View) Get(key store.Key, read func(store.Key) (*store.Entry, error)) (*store.Entry, error) {
	shard := v.cache.shardOf(key)
	switch e, cached := shard.get(key, v.commit); {
	case e != nil:
		return e, nil
	case cached:
		return nil, store.ErrNotFound
	}
	// The key is copied, so that neither the cache nor the entry retains the buffer of a request.
	key = store.Key{Namespace: strings.Clone(key.Namespace), Name: strings.Clone(key.Name)}
	e, err := read(key)
	if err == nil || errors.Is(err, store.ErrNotFound) {
		shard.fill(key, item{entry: e, since: v.commit})
	}
	return e, err
}

// Peek returns the entry of key if that is cached, and otherwise nil. It changes nothing, so a peer
// that catches up on old writes does not evict the entries of clients.
func (v View) Peek(key store.Key) *store.Entry {
	s := v.cache.shardOf(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	if it, ok := s.items.Peek(key); ok && it.since <= v.commit {
		return it.entry
	}
	return nil
}

// An item is the cached state of a key.
type item struct {
	entry *store.Entry // nil if the key has no entry
	since uint64       // the number of the commit or the view that cached it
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

	mu      sync.Mutex
	items   *simplelru.LRU[store.Key, item]
	changed uint64 // the last commit that changed a key of this shard; it may still be running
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

// fill caches an item that was read, unless a later commit may have changed its key.
func (s *shard) fill(key store.Key, it item) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed <= it.since && !s.items.Contains(key) {
		s.add(key, it)
	}
}

// replace caches an item that the commit it.since is about to write. Unless fill is set, it does so
// only if the key is cached already.
func (s *shard) replace(key store.Key, it item, fill bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed = it.since
	if !fill && !s.items.Contains(key) {
		return
	}
	if it.entry == nil || !s.add(key, it) {
		s.items.Remove(key)
	}
}

// add caches an item in place of the key's old one, unless it is too large.
func (s *shard) add(key store.Key, it item) (added bool) {
	size := it.size(key)
	if size > s.maxBytes {
		return false
	}
	if old, ok := s.items.Peek(key); ok { // Add does not report it as evicted
		s.Bytes -= old.size(key)
	}
	s.items.Add(key, it)
	s.Bytes += size
	for s.Bytes > s.maxBytes {
		s.items.RemoveOldest()
	}
	return true
}

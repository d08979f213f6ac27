package server

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"

	"hearsay/store"
)

// maxSystemKeys bounds a systemCache, because clients choose the titles.
const maxSystemKeys = 1024

// A systemCache is a snapshot that reads each system key once. Every request looks up its
// namespace, which takes three reads for a title. A snapshot never changes, so nothing expires.
type systemCache struct {
	store.Snapshot
	results sync.Map // of getResult by store.Key
	misses  atomic.Int64
}

type getResult struct {
	entry *store.Entry
	err   error
}

func (c *systemCache) Get(key store.Key) (*store.Entry, error) {
	if !strings.HasPrefix(key.Namespace, store.SystemPrefix) {
		return c.Snapshot.Get(key)
	}
	if r, ok := c.results.Load(key); ok {
		return r.(getResult).entry, r.(getResult).err
	}
	e, err := c.Snapshot.Get(key)
	if (err == nil || errors.Is(err, store.ErrNotFound)) && c.misses.Add(1) <= maxSystemKeys {
		key.Name = strings.Clone(key.Name) // it may be part of a long request
		c.results.Store(key, getResult{e, err})
	}
	return e, err
}

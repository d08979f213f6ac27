package server

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"

	"hearsay/store"
)

// maxSystemKeys is the capacity of a systemCache. It needs a limit because
// clients can look up arbitrary titles.
const maxSystemKeys = 1024

// A systemCache wraps a store.Snapshot and caches its reads of system keys,
// such as the records of namespaces. Every request looks up its namespace,
// which takes three reads if it is given by title. The snapshot is immutable,
// so the cache needs no invalidation.
type systemCache struct {
	store.Snapshot
	results sync.Map // maps store.Key to getResult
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
		key.Name = strings.Clone(key.Name) // so that the cache does not retain the request's buffer
		c.results.Store(key, getResult{e, err})
	}
	return e, err
}

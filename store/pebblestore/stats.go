package pebblestore

import (
	"github.com/cockroachdb/pebble/v2"

	"hearsay/store/entrycache"
)

// Stats describes the contents of a Store and the work that Pebble has done.
type Stats struct {
	// Entries is the number of entries, including tombstones and expired entries that have not been
	// collected yet.
	Entries uint64
	Pebble  *pebble.Metrics
}

// Stats returns the current statistics. It reads nothing from disk, but it can block while the disk
// is stalled, because Pebble waits for its manifest.
func (s *Store) Stats() (Stats, error) {
	return s.read(func() (Stats, error) {
		stats := Stats{Pebble: s.db.Metrics()}
		s.mu.Lock()
		defer s.mu.Unlock()
		stats.Entries = s.digest.Entries()
		return stats, nil
	})
}

// CacheStats returns the statistics of the cache of decoded entries. It never blocks for the disk.
func (s *Store) CacheStats() entrycache.Stats { return s.cache.Stats() }

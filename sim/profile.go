package sim

import (
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/store"
)

// An Answer is what a profile shows a client under one key.
type Answer struct {
	Key store.Key
	Now clock.Reading
	// Entry may be deleted or expired, and is nil for none. Live says that the client gets its value.
	Entry *store.Entry
	Live  bool
	// Claims has the staleness and the consistency that the answer states.
	Claims *node.ReadView
	// CacheStatus is HIT or MISS for a get under profile.WorkersKV with that CacheTTL, else empty.
	CacheStatus string
	CacheTTL    time.Duration
	List        bool
}

// ProfileConfig returns the profiles of all nodes. Own writes are unpromised in a quarter of the seeds
// with random clients.
func (cfg *Config) ProfileConfig() profile.Config {
	c := profile.Config{Default: cfg.Profile, Seed: cfg.Seed}
	if cfg.Workloads == nil && Happens(Rand(cfg.Seed, "own writes"), 250) {
		c.OwnWrites = profile.Unpromised
	}
	return c
}

// CacheTTL turns a draw into the cache TTL of a get. Random clients take short ones, so that runs of
// seconds see them end. Cfg is complete.
func (cfg *Config) CacheTTL(random uint64) time.Duration {
	if cfg.Workloads != nil {
		return profile.DefaultCacheTTL
	}
	return Between(random, cfg.PropagationBound/4, 2*cfg.PropagationBound)
}

// ReadBound returns how soon every read shows a write while nothing is wrong. Cfg is complete.
func (cfg *Config) ReadBound() time.Duration {
	if cfg.Profile == profile.WorkersKV {
		return cfg.PropagationBound + profile.DefaultCacheTTL
	}
	return cfg.PropagationBound
}

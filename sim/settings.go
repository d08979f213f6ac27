package sim

import (
	"cmp"
	"math"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/kv/profile"
)

// This file derives the settings of the nodes and of their profiles from a Config.

// NodeConfig returns node.DefaultConfig with those of its settings that cfg sets. The engine adds
// the Strategy and, under Mixed, decides at each start whether a node batches. cfg must be
// complete.
func (cfg *Config) NodeConfig() node.Config {
	c := node.DefaultConfig()
	c.MaxSkew = cfg.MaxSkew
	c.PropagationBound = cfg.PropagationBound
	if cfg.Propagation != Immediate {
		c.Propagation = node.Batched
	}
	if cfg.SyncInterval > SyncAlways {
		c.SyncInterval = cfg.SyncInterval
	}
	if cfg.Profile != profile.Fast {
		// Keep overwritten large values for as long as the profile may show them, and as long again
		// for the download, unless Tuning says how long. Otherwise reads of large values would be
		// fresher than reads of small ones.
		c.MaxSupersededBytes = math.MaxInt64
		c.KeepSuperseded = max(c.KeepSuperseded, 2*cfg.ReadBound())
	}

	g := &c.Gossip
	t := &cfg.Tuning
	override(&g.StatusInterval, cfg.StatusInterval)
	override(&g.GCMinAge, cfg.GCMinAge)
	override(&g.MaxRows, cfg.MaxLogRows)
	override(&g.MaxBatchRows, cfg.MaxBatchRows)
	override(&g.GCStep, t.GCStep)
	override(&g.CompareInterval, t.CompareInterval)
	override(&g.Membership.Silence, t.Silence)
	override(&c.KeepSuperseded, t.KeepSuperseded)
	override(&g.KeepOffered, t.KeepOffered)
	override(&g.FetchTimeout, t.FetchTimeout)
	override(&g.FetchPatience, t.FetchPatience)
	override(&g.OfferPatience, t.OfferPatience)
	override(&g.Sweep, t.Sweep)
	override(&g.Scrub, t.Scrub)
	override(&g.MaxBatchBytes, t.MaxBatchBytes)
	override(&g.MaxWindow, t.MaxWindow)
	override(&g.RingSalt, t.RingSalt)
	override(&g.AlignRounds, t.AlignTimers)
	return c
}

// override replaces a setting by value, unless value is zero.
func override[T comparable](setting *T, value T) { *setting = cmp.Or(value, *setting) }

// BoundWarning returns the result of node.Config.BoundWarning for the nodes of the run. cfg must be
// complete.
func (cfg *Config) BoundWarning() string {
	c := cfg.NodeConfig()
	return c.BoundWarning(cfg.Layout())
}

// ExchangeInterval returns the longest time between two statuses from one node to another. cfg must
// be complete.
func (cfg *Config) ExchangeInterval() time.Duration {
	c := cfg.NodeConfig()
	return max(c.Gossip.StatusInterval, c.ExchangeInterval())
}

// Layout summarizes the topology and the network. cfg must be complete.
func (cfg *Config) Layout() gossip.Layout {
	layout := gossip.Layout{Regions: cfg.Regions}
	for region, paths := range cfg.Network.Paths {
		layout.RegionSize = max(layout.RegionSize, len(cfg.Topology.Machines(region)))
		for _, p := range paths {
			layout.Latency = max(layout.Latency, p.Least)
		}
	}
	return layout
}

// ProfileConfig returns the profile settings of all nodes.
func (cfg *Config) ProfileConfig() profile.Config {
	c := profile.Config{Default: cfg.Profile, Seed: cfg.Seed, Unlimited: true}
	if cfg.Tuning.UnpromisedOwnWrites {
		c.OwnWrites = profile.Unpromised
	}
	return c
}

// CacheTTL converts a result of Rand to the cache TTL of a get, unless its workload has one. Random
// clients use short TTLs, so that they expire during a short run. cfg must be complete.
func (cfg *Config) CacheTTL(random uint64) time.Duration {
	if !cfg.HasRandomClients() {
		return profile.DefaultCacheTTL
	}
	return Between(random, cfg.PropagationBound/4, 2*cfg.PropagationBound)
}

// MaxReplicationDelay is how long, under profile.WorkersKV, a cache miss may fail to show a write
// that its machine already stores.
const MaxReplicationDelay = profile.MaxReplicationDelay

// HidesWrites reports whether a read can return an older entry than its machine has.
func (cfg *Config) HidesWrites() bool { return cfg.Profile != profile.Fast }

// ReadBound returns the time within which every read must show a write if there are no faults. cfg
// must be complete.
func (cfg *Config) ReadBound() time.Duration {
	if cfg.Profile != profile.WorkersKV {
		return cfg.PropagationBound
	}
	var longestTTL time.Duration
	for _, w := range cfg.Workloads {
		if !w.Preload {
			longestTTL = max(longestTTL, cmp.Or(w.CacheTTL, profile.DefaultCacheTTL))
		}
	}
	return cfg.PropagationBound + cmp.Or(longestTTL, profile.DefaultCacheTTL)
}

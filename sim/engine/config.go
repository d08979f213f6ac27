package engine

import (
	"math"
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/store"
)

// A config is a complete sim.Config, with methods for the values that the engine derives from it.
type config struct{ sim.Config }

// enableJitter turns Config.NoJitter off for the rest of the run.
func (cfg *config) enableJitter() { cfg.NoJitter = false }

func (cfg *config) regionOf(machine int) int { return cfg.Topology.Home[machine] }

func (cfg *config) inCore(machine int) bool {
	_, found := slices.BinarySearch(cfg.Core, machine)
	return cfg.Core == nil || found
}

func (cfg *config) isAbsent(machine int) bool {
	_, found := slices.BinarySearch(cfg.Absent, machine)
	return found
}

// includes reports whether an operation remains in a run that Config.Only reduces.
func (cfg *config) includes(client int, ordinal uint64) bool {
	if cfg.Only == nil {
		return true
	}
	_, found := slices.BinarySearchFunc(cfg.Only, sim.OperationID{Client: client, Ordinal: ordinal}, sim.OperationID.Compare)
	return found
}

// remainingFaults removes the machines in Config.Absent from the faults in plan, and drops the
// faults that then lack a target.
func (cfg *config) remainingFaults(plan []sim.Fault) []sim.Fault {
	if len(cfg.Absent) == 0 {
		return plan
	}
	var left []sim.Fault
	for _, f := range plan {
		remains := true
		f.Groups = slices.Clone(f.Groups)
		for _, machines := range f.Targets() {
			if len(*machines) > 0 {
				*machines = slices.DeleteFunc(slices.Clone(*machines), cfg.isAbsent)
				remains = remains && len(*machines) > 0
			}
		}
		if remains {
			left = append(left, f)
		}
	}
	return left
}

// limitConfig applies Config.MaxLogRows and Config.MaxBatchRows. Smaller limits let a failure that
// depends on them shrink to fewer operations.
func (cfg *config) limitConfig(c *gossip.Config) {
	if cfg.MaxLogRows > 0 {
		c.MaxRows = cfg.MaxLogRows
	}
	if cfg.MaxBatchRows > 0 {
		c.MaxBatchRows = cfg.MaxBatchRows
	}
}

// These settings of garbage collection are much smaller than those of real nodes.
const (
	gcStep       = time.Second // lets the stable timestamp pass most writes even in a short run
	sweepEntries = 64          // in place of gossip.Config.Sweep
	// shortLogRows is how many rows a short log keeps for each machine at shortLogPace. Faster
	// clients get more.
	shortLogRows = 24
	shortLogPace = 150 * time.Millisecond
)

// gcConfig configures garbage collection. In half of the runs with sim.ShortGCAge, logs are so
// short that a node needs a snapshot after a few seconds of absence.
func (cfg *config) gcConfig(c *gossip.Config) {
	c.GCStep = gcStep
	if cfg.NoNoise {
		return
	}
	c.Sweep = sweepEntries
	if cfg.GCMinAge <= sim.ShortGCAge && sim.Happens(sim.Rand(cfg.Seed, "short logs"), 500) {
		c.MaxRows = shortLogRows * cfg.Nodes * int(max(1, shortLogPace/cfg.Pace))
	}
}

// Simulated nodes compare and scrub their disks (reread them to find damaged entries) far more
// often than real ones, so that short runs exercise both. Runs with RareComparisons keep the real
// settings, because their traffic is measured.
const (
	compareInterval = time.Second
	scrubBuckets    = 8 // in each comparison
)

// Random clients write small values, so their runs scale large values down in order to have many of
// them.
const (
	scaledInline = 4 << 10 // in place of store.MaxInline
	scaledChunk  = 3 << 10 // in place of store.ChunkBytes
)

// scalesValues reports whether the run scales large values down. Runs with workloads use the sizes
// of real nodes.
func (cfg *config) scalesValues() bool { return cfg.Workloads == nil }

// valueLimits returns the size of the largest value that is stored inside its entry, and the size
// of the chunks of larger ones.
func (cfg *config) valueLimits() (inline int, chunk int64) {
	if cfg.scalesValues() {
		return scaledInline, scaledChunk
	}
	return store.MaxInline, store.ChunkBytes
}

// largeConfig shortens the life of large values, unless the run has the settings of real nodes.
func (cfg *config) largeConfig(c *node.Config) {
	if cfg.RealDefaults {
		cfg.keepStaleValues(c)
		return
	}
	c.KeepSuperseded = time.Second
	c.Gossip.KeepOffered = 2 * time.Second
	if cfg.scalesValues() {
		c.Gossip.FetchTimeout = 400 * time.Millisecond
		c.Gossip.FetchPatience = 2 * time.Second
		c.Gossip.OfferPatience = 300 * time.Millisecond
	}
}

// keepStaleValues makes a node keep overwritten large values for as long as the profile may show
// them. Otherwise reads of large values would be fresher than those of small ones.
func (cfg *config) keepStaleValues(c *node.Config) {
	if cfg.Profile == profile.Fast {
		return
	}
	c.MaxSupersededBytes = math.MaxInt64
	c.KeepSuperseded = max(c.KeepSuperseded, 2*cfg.ReadBound()) // a profile leaves the second half for the download
}

// replaceAfterSilence is how long a member must be unreachable before another node may take its
// name.
const replaceAfterSilence = time.Second

// batchConfig makes log batches and snapshot pages small in half of the seeds, so that a node that
// is behind needs several of them. With a single large one, a catch-up would rarely be interrupted.
func (cfg *config) batchConfig(c *gossip.Config) {
	if cfg.RealDefaults || cfg.RareComparisons || cfg.Workloads != nil {
		return
	}
	if sim.Happens(sim.Rand(cfg.Seed, "small frames"), 500) {
		c.MaxBatchBytes = 4 << 10
		c.MaxBatchRows = 8
		if sim.Happens(sim.Rand(cfg.Seed, "small window"), 500) {
			c.MaxWindow = 4 * c.MaxBatchBytes // a snapshot takes many round trips
		}
	}
}

// alignmentSalt is arbitrary, but the seeds that regression tests, mutants and documents name
// depend on it.
const alignmentSalt = 162635873

// timerConfig aligns the periodic timers in four seeds in ten, as real nodes do. The other seeds
// try every phase. Runs that choose their own settings or measure traffic are left as they are.
func (cfg *config) timerConfig(c *gossip.Config) {
	if !cfg.HasOwnSettings() && !cfg.RareComparisons && sim.Happens(sim.Rand(cfg.Seed, "aligned timers", alignmentSalt), 400) {
		c.AlignRounds = true
		c.Lease.AlignTimers = true
	}
}

// ringConfig lets the seed choose who is whose relay, as the random IDs of real nodes do.
// Scenarios, and other runs that choose their own settings or measure traffic, keep the relays that
// follow from the names of their nodes.
func (cfg *config) ringConfig(c *gossip.Config) {
	if !cfg.HasOwnSettings() && !cfg.RareComparisons {
		c.RingSalt = sim.Rand(cfg.Seed, "ring salt")
	}
}

// restoreClient returns the client number of the operator who restores backups, which follows those
// of the machines and the sessions.
func (cfg *config) restoreClient() int { return cfg.Nodes + cfg.Sessions }

const namespace = sim.Namespace

const million = 1_000_000

// bootCause is the number from which the random choices for a machine's first start are derived.
// Later starts use the ID of a fault instead.
const bootCause = 1 << 63

// Package generate draws the runs with which the simulator looks for bugs. [Random] varies the
// settings and injects many faults, and [Churn] overlaps a few changes of membership. A seed always
// gives the same run:
//
//	result := engine.Run(generate.Random(sim.Config{Seed: 7}), invariant.All())
package generate

// This file lists what a random run varies. Only its faults are drawn elsewhere, in swarm.go and
// situation.go.
//
// To vary another setting, add a field to sim.Tuning, apply it in sim.Config.NodeConfig, and draw
// it in drawSettings with a new purpose and no salt. The other draws then stay as they are; see
// sim.Rand. Renaming a purpose changes the seeds that tests, mutants and documents name.

import (
	"cmp"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/strategy"
)

// Random returns a complete run that looks for bugs. It keeps the fields of given that are not
// zero, and fills in the others: with random clients and faults, with settings so small that a
// short run reaches their limits, and with the choices of given.Seed. It always overwrites Noise
// and CautiousForget. For a run without faults, set Faults to an empty slice. To turn another
// choice off, clear its field in the result. given must be valid.
//
// The choices depend on the fields that are set, so set those first. The command that replays a run
// passes only the fields that [sim.Config.Flags] lists, so tests that loop over seeds should set no
// others.
func Random(given sim.Config) sim.Config {
	cfg := run{given}
	hasDefaultNetwork := cfg.Network == nil
	cfg.Noise = true
	cfg.drawCluster()
	cfg.shortenIntervals()
	cfg.drawSettings()
	if cfg.Workloads == nil && cfg.Script == nil {
		cfg.addRandomClients()
		cfg.drawReplication()
	}

	cfg.Config = cfg.Complete()
	if hasDefaultNetwork && cfg.Pace >= randomPace { // thin links are sized for such random clients
		cfg.drawBandwidth()
	}
	cfg.CautiousForget = !cfg.splitsRegion()
	if cfg.Faults == nil {
		cfg.Faults = cfg.drawFaults()
	}
	return cfg.Config
}

// A run is a Config while it is being drawn.
type run struct{ sim.Config }

func setDefault[T comparable](field *T, value T) { *field = cmp.Or(*field, value) }

// The values of Config.GCMinAge that a seed chooses from.
const (
	// ShortGCAge lets nodes collect most garbage within a short run.
	ShortGCAge = 500 * time.Millisecond
	// RealGCAge is the default of real nodes. It outlasts most runs, so a node that is far behind
	// catches up from logs.
	RealGCAge = 10 * time.Minute
)

// These salts are arbitrary, but recorded seeds depend on them.
const (
	alignmentSalt   = 162635873
	propagationSalt = 266240
)

const randomPace = 150 * time.Millisecond

// chooses reports whether the seed is among the given number in a thousand, for one purpose.
func (cfg *run) chooses(purpose string, permille int, salts ...uint64) bool {
	return sim.Happens(sim.Rand(cfg.Seed, purpose, salts...), permille)
}

// drawCluster chooses from one to five regions, and whether links keep the order of messages.
func (cfg *run) drawCluster() {
	complete := cfg.Complete()
	cfg.Nodes = complete.Nodes
	if cfg.Topology != nil {
		cfg.Regions = complete.Regions
	}
	regions := 1 + int(sim.Below(sim.Rand(cfg.Seed, "regions"), uint64(sim.MaxDefaultRegions)))
	setDefault(&cfg.Regions, min(cfg.Nodes, regions))
	setDefault(&cfg.Links, sim.OneOf(sim.Rand(cfg.Seed, "links"), sim.Datagrams, sim.Streams))
}

// shortenIntervals makes nodes do within seconds what real nodes do much more slowly. It is the
// same for every seed.
func (cfg *run) shortenIntervals() {
	t := &cfg.Tuning
	setDefault(&cfg.PropagationBound, 4*time.Second)
	setDefault(&t.Silence, time.Second)
	setDefault(&t.CompareInterval, time.Second)
	setDefault(&t.Scrub, 8)
	setDefault(&t.GCStep, time.Second) // lets the stable timestamp pass most writes
	setDefault(&t.Sweep, 64)
	setDefault(&t.KeepSuperseded, time.Second)
	setDefault(&t.KeepOffered, 2*time.Second)
}

// drawSettings chooses the settings that suit any clients.
func (cfg *run) drawSettings() {
	t := &cfg.Tuning

	// The seed chooses who is whose relay, as the random IDs of real nodes do.
	setDefault(&t.RingSalt, sim.Rand(cfg.Seed, "ring salt"))

	// Real nodes align their timers. The other seeds try every phase.
	setDefault(&t.AlignTimers, cfg.chooses("aligned timers", 400, alignmentSalt))

	if !cfg.NoJitter && !cfg.chooses("sync always", 600) {
		interval := sim.Between(sim.Rand(cfg.Seed, "sync every"), time.Millisecond, node.MaxSyncInterval)
		setDefault(&cfg.SyncInterval, interval)
	}

	setDefault(&cfg.GCMinAge, sim.OneOf(sim.Rand(cfg.Seed, "collection"), RealGCAge, ShortGCAge))
	if cfg.GCMinAge <= ShortGCAge && cfg.chooses("short logs", 500) {
		// A few seconds of absence then need a snapshot. Faster clients get more rows.
		const rowsPerMachine = 24
		speed := max(1, randomPace/cmp.Or(cfg.Pace, randomPace))
		setDefault(&cfg.MaxLogRows, rowsPerMachine*cfg.Nodes*int(speed))
	}
}

// addRandomClients adds the random clients. Their values are small, so it scales down what counts
// as a large value, in order to have many of them.
func (cfg *run) addRandomClients() {
	setDefault(&cfg.Pace, randomPace)
	setDefault(&cfg.Sessions, 6)
	setDefault(&cfg.MaxValue, 64<<10)

	t := &cfg.Tuning
	setDefault(&t.MaxInline, 4<<10)
	setDefault(&t.ChunkBytes, 3<<10)
	setDefault(&t.FetchTimeout, 400*time.Millisecond)
	setDefault(&t.FetchPatience, 2*time.Second)
	setDefault(&t.OfferPatience, 300*time.Millisecond)
}

// drawReplication chooses how the writes of the random clients travel, and when they are seen.
func (cfg *run) drawReplication() {
	t := &cfg.Tuning

	// With a single large batch or snapshot page, a catch-up would rarely be interrupted.
	if cfg.chooses("small frames", 500) {
		setDefault(&cfg.MaxBatchRows, 8)
		setDefault(&t.MaxBatchBytes, 4<<10)
		if cfg.chooses("small window", 500) {
			setDefault(&t.MaxWindow, 4*t.MaxBatchBytes) // a snapshot takes many round trips
		}
	}

	if cfg.CanBatch() {
		switch sim.Below(sim.Rand(cfg.Seed, "propagation", propagationSalt), 10) {
		case 0, 1:
			setDefault(&cfg.Propagation, sim.Batched)
		case 2:
			setDefault(&cfg.Propagation, sim.Mixed)
		}
	}

	setDefault(&t.UnpromisedOwnWrites, cfg.chooses("own writes", 250))
}

// drawBandwidth gives one seed in eight thin links between its regions. Their queues hold between a
// quarter of a second and four seconds. cfg must be complete.
func (cfg *run) drawBandwidth() {
	if cfg.Regions == 1 || !cfg.chooses("thin links", 125) {
		return
	}
	regionSize := int64(len(cfg.Topology.Machines(0)))                      // the first region is the largest
	rateFactor := int64(1) << sim.Below(sim.Rand(cfg.Seed, "link rate"), 3) // 1, 2 or 4
	rate := cfg.thinRate() * regionSize * rateFactor
	if !cfg.Strategy.IsRelay() {
		rate *= regionSize // a write may cross once for each receiver
	}
	quarterSeconds := int64(1) << sim.Below(sim.Rand(cfg.Seed, "link queue"), 5) // 1 to 16
	cfg.Network.Rate = rate
	cfg.Network.Queue = rate / 4 * quarterSeconds
}

// thinRate returns the least bandwidth of a random link for each machine of a region, in bytes per
// second. It is about twice what a machine sends to another region at randomPace, so queues
// build up after faults and large values, but always drain again.
//
// A node that batches sends full statuses while it flushes, which it does for most of a short run.
// They bypass the congestion window and grow with the cluster. With 36 nodes they take 9 kB/s of
// each machine without a fault, and over 13 kB/s with faults, which leaves nothing of 16 kB/s.
func (cfg *run) thinRate() int64 {
	const (
		least        = 16_000
		withoutFlush = 5_000 // what a machine that batches sends besides its full statuses
		flushPerNode = 260   // five rounds a second of 1.5 statuses, with 35 bytes for each node
	)
	if cfg.Propagation == sim.Immediate {
		return least
	}
	return max(least, 2*(withoutFlush+flushPerNode*int64(cfg.Nodes)))
}

// Strategy draws the strategy with which a search for failures runs a seed. Three seeds in
// four get relay, because real nodes use it. The list is fixed, so that a new strategy does not
// change any seed. [Random] does not call it, because most tests are about relay.
func Strategy(seed uint64) strategy.Spec {
	if sim.Pick([]int{3, 1}, sim.Rand(seed, "strategy")) == 0 {
		return ""
	}
	others := []strategy.Spec{"broadcast", "epidemic fanout=1", "epidemic", "pull", "demers", "serf", "push-pull", "plumtree"}
	return sim.OneOf(sim.Rand(seed, "other strategy"), others...)
}

package engine

import (
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store/memstore"
)

func (cfg *config) regionOf(machine int) int { return cfg.Topology.Home[machine] }

func (cfg *config) inCore(machine int) bool {
	_, found := slices.BinarySearch(cfg.Core, machine)
	return cfg.Core == nil || found
}

func (cfg *config) isAbsent(machine int) bool {
	_, found := slices.BinarySearch(cfg.Absent, machine)
	return found
}

func (cfg *config) includes(client int, ordinal uint64) bool {
	if cfg.Only == nil {
		return true
	}
	_, found := slices.BinarySearchFunc(cfg.Only, sim.OperationID{Client: client, Ordinal: ordinal}, sim.OperationID.Compare)
	return found
}

// remainingFaults returns the faults of machines that are part of the run, in the order of plan.
func (cfg *config) remainingFaults(plan []sim.Fault) []sim.Fault {
	if len(cfg.Absent) == 0 {
		return plan
	}
	var left []sim.Fault
	for _, f := range plan {
		remains := true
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

func (cfg *config) newDisk() sim.Disk {
	if cfg.Disk != nil {
		return cfg.Disk()
	}
	return memstore.New()
}

// batchConfig makes batches and pages small in every other seed, so that a node that is behind
// needs several. A single large one is seldom lost halfway.
func (w *World) batchConfig(c *gossip.Config) {
	if !w.cfg.RareRepair && w.cfg.Workloads == nil && sim.Happens(w.rand("small frames"), 500) {
		c.MaxBatchBytes, c.MaxBatchRows = 4<<10, 8
		if sim.Happens(w.rand("small credit"), 500) {
			c.Credit = c.MaxBatchBytes // a snapshot takes many round trips
		}
	}
}

// limitConfig sets the bounds that the config names. The smaller a log and a batch, the fewer
// operations a failure needs that depends on them.
func (cfg *config) limitConfig(c *gossip.Config) {
	if cfg.MaxLogRows > 0 {
		c.MaxRows = cfg.MaxLogRows
	}
	if cfg.MaxBatchRows > 0 {
		c.MaxBatchRows = cfg.MaxBatchRows
	}
}

// The stable timestamp moves every second here, so that a run of some seconds sees it pass most
// writes.
const (
	stableAge  = 500 * time.Millisecond
	stableStep = time.Second
)

// gcConfig sets how a node collects. In every other seed logs are so short that a node that was
// away for some seconds needs a snapshot.
func (cfg *config) gcConfig(c *gossip.Config) {
	c.GCMinAge, c.GCStep = stableAge, stableStep
	c.Sweep = 0
	if cfg.Collection != sim.Collect {
		return
	}
	c.Sweep = 64
	if sim.Happens(sim.Rand(cfg.Seed, "short logs"), 500) {
		c.MaxRows = 24 * cfg.Nodes * int(max(1, 150*time.Millisecond/cfg.Pace))
	}
}

// Nodes compare their content and scrub their disks far more often than real ones, so that runs of
// seconds see it. Runs with RareRepair do not, because their traffic is measured.
const (
	repairInterval = time.Second
	scrub          = 8
)

const (
	// largeValue is the longest value that its entry holds itself.
	largeValue = 4 << 10
	chunkBytes = 3 << 10
	// fetchWindow lets some 100 KB a second through over the longest links. With a quarter of that,
	// large values that had waited for a fault took longer than the propagation bound.
	fetchWindow = 8 * chunkBytes
)

func largeConfig(cfg *node.Config) {
	cfg.KeepSuperseded = time.Second
	cfg.Gossip.FetchWindow = fetchWindow
	cfg.Gossip.FetchTimeout = 400 * time.Millisecond
	cfg.Gossip.FetchPatience = 2 * time.Second
	cfg.Gossip.OfferPatience = 300 * time.Millisecond
	cfg.Gossip.KeepOffered = 2 * time.Second
}

// shortHorizon is after how long silent members are removed, in runs that do so.
const shortHorizon = 4 * time.Second

// replaceAfterSilence is how long a machine has to be silent until another takes its place.
const replaceAfterSilence = time.Second

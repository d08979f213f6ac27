// Package sim says what a simulated run is, and what came out of it. A run is a whole cluster in one
// goroutine under virtual time. The nodes are the real code. Machines, disks, clocks, networks, clients
// and faults are drawn from a seed.
//
// A seed gives the same run, to the last bit, on every platform. So a failure that was seen once can be
// seen again.
//
//	result := engine.Run(sim.Config{Seed: 7}, invariant.All())
//
// Package engine runs a Config, and package invariant judges the run: neither knows the other. They
// meet in Observer. engine/DESIGN.md says how faithful the simulation is.
package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/store"
)

// Config says what to simulate. The zero value of a field other than Seed stands for its default.
// Seed, Nodes, For and Profile make up the command that replays a run, so tests vary nothing else
// between seeds.
type Config struct {
	Seed    uint64
	Nodes   int // default 6
	Regions int // default by the seed, 1 to 5, no more than Nodes
	// Topology and Network replace the default machines and what is between them, unless nil. Nodes
	// and Regions are then those of Topology.
	Topology *Topology
	Network  *Network
	For      time.Duration // how long faults last and clients ask, default 20 s
	// Warmup is the first part of For, in which the cluster forms. Times in reports count from its
	// end, and so do Stats.ByClass and Stats.ByRegions. The default is 0.
	Warmup time.Duration
	// Settle bounds how long the replicas may take to become equal once all is healed. Default 30
	// s, and 2 s for each machine above 12: members are replaced one after the other. A node that
	// starts on a new disk within that time has at least 5 s.
	Settle time.Duration
	// Pace is the mean time between two operations on one machine. Default 150 ms.
	Pace time.Duration
	// MaxValue bounds the values, in bytes after the head that names the write. Default 64 KiB.
	// Values above 4 KiB are large, and travel in chunks.
	MaxValue int
	// Keys is how many keys the clients use. Half of all operations touch the first HotKeys.
	// Default 64.
	Keys int
	// Sessions is how many clients roam, each with a bookmark. Default 6.
	Sessions int
	// Workloads replace the clients of all machines and the sessions, unless nil. Pace and Keys
	// then mean nothing, and Sessions is the sum of theirs.
	Workloads []Workload
	// Script replaces Workloads by single operations at exact times, unless nil.
	Script []Action
	// MaxSkew is that of the nodes. The clocks of the machines keep to it. Default 500 ms.
	MaxSkew time.Duration
	// PropagationBound is that of the nodes. Default 4 s, short for runs as short as these.
	PropagationBound time.Duration
	// Profile is that of the cluster. Default profile.Fast.
	Profile profile.Profile
	// Links is how messages travel. Default by the seed.
	Links Links
	// Start is what the machines are to each other at first. Default StartByJoining, or
	// StartAsMembers for more than 128 machines.
	Start StartMode
	// Collection says whether nodes collect what is below the stable timestamp. Default by the
	// seed.
	Collection Collection
	// SyncInterval is how long machines put syncs off, SyncAlways for not at all. Default by the
	// seed.
	SyncInterval time.Duration
	// MaxLogRows and MaxBatchRows bound the rows of a log, and those of a batch or a page. Default
	// by the seed.
	MaxLogRows, MaxBatchRows int
	// CommitTimes is how long machines take to commit a step, in nanoseconds. Default those of an
	// SSD, with its tail.
	CommitTimes Distribution
	// NoJitter leaves out what varies: links take their median delays, and every commit takes half
	// a millisecond.
	NoJitter bool
	// Faults replaces those that Plan draws, unless nil.
	Faults []Fault
	// RareRepair makes nodes compare what they hold as rarely as real ones do. It does not follow
	// from Faults, because taking out the last fault must change nothing else.
	RareRepair bool
	// Absent are machines, sorted, that are taken out of the run, with all their faults. Only,
	// unless nil, are the operations, sorted, that are left in it.
	Absent []int
	Only   []OperationID
	// Disk returns an empty disk. Nil stands for disks in memory, as memstore.Store.
	Disk func() Disk
	// NoiseSeed is the seed for what neither clients nor faults decide: delays, losses, disks, the
	// order at one moment, what nodes choose. Default Seed.
	NoiseSeed uint64
	// Reseed, unless nil, changes NoiseSeed during the run: what else could have come of the same
	// beginning.
	Reseed *Reseed
	// Core, unless nil, are the machines, sorted, that are healed in the end and must become equal.
	// The faults of others then last for good.
	Core []int
	// Tune, unless nil, changes what each node is started with, except its identity.
	Tune func(*node.Config)
	// Record, unless nil, is called for every operation that has ended.
	Record func(Record)
	// Applied, unless nil, is called when a machine has come to cover a write.
	Applied func(machine int, key store.Key, v store.Version, at time.Duration)
	// Trace, unless nil, is called for every event and effect, in order.
	Trace func(Step)
}

// Links says whether messages between two machines keep their order.
type Links uint8

const (
	// Datagrams travel each by itself: harsher than any real link.
	Datagrams Links = 1 + iota
	// Streams keep the order in which messages left, as TCP connections do. A message that a fault
	// loses is lost all the same.
	Streams
)

// Collection says whether nodes collect.
type Collection uint8

const (
	// KeepAll is not at all: a node that is far behind, or new, catches up by logs.
	KeepAll Collection = 1 + iota
	// Collect is up to the stable timestamp. In some seeds logs are short, too.
	Collect
)

// The bounds of a run.
const (
	MinNodes    = 3
	MaxNodes    = 1000
	MaxSessions = 1 << 20
	MaxFor      = 24 * time.Hour
)

// Complete returns cfg with its defaults filled in.
func (cfg Config) Complete() Config {
	if t := cfg.Topology; t != nil {
		cfg.Nodes, cfg.Regions = len(t.Home), len(t.Regions)
	}
	setDefault(&cfg.Nodes, 6)
	setDefault(&cfg.NoiseSeed, cfg.Seed)
	setDefault(&cfg.Regions, min(cfg.Nodes, 1+int(Below(Rand(cfg.Seed, "regions"), 5))))
	setDefault(&cfg.For, 20*time.Second)
	setDefault(&cfg.Settle, 30*time.Second+time.Duration(max(cfg.Nodes-12, 0))*2*time.Second)
	setDefault(&cfg.Pace, 150*time.Millisecond)
	setDefault(&cfg.MaxValue, 64<<10)
	setDefault(&cfg.Keys, 64)
	switch {
	case cfg.Script != nil:
		cfg.Workloads, cfg.Sessions = []Workload{}, 1
		for _, a := range cfg.Script {
			cfg.Sessions = max(cfg.Sessions, a.Session+1)
		}
	case cfg.Workloads != nil:
		cfg.Sessions = 0
		for i := range cfg.Workloads {
			cfg.Sessions += cfg.Workloads[i].Sessions
		}
	default:
		setDefault(&cfg.Sessions, 6)
	}
	setDefault(&cfg.Links, Datagrams+Links(Below(Rand(cfg.Seed, "links"), 2)))
	if cfg.Nodes <= maxStartByJoining {
		setDefault(&cfg.Start, StartByJoining)
	}
	setDefault(&cfg.Start, StartAsMembers)
	setDefault(&cfg.Collection, KeepAll+Collection(Below(Rand(cfg.Seed, "collection"), 2)))
	setDefault(&cfg.SyncInterval, cfg.randomSyncInterval())
	if cfg.CommitTimes == nil {
		cfg.CommitTimes = syncTime
	}
	setDefault(&cfg.MaxSkew, 500*time.Millisecond)
	setDefault(&cfg.PropagationBound, 4*time.Second)
	if cfg.Topology == nil && cfg.Network == nil && cfg.Nodes > 0 && cfg.Regions > 0 && cfg.Regions <= len(regionNames) {
		cfg.Topology, cfg.Network = defaultTopology(cfg.Nodes, cfg.Regions), defaultNetwork(cfg.Regions)
	}
	return cfg
}

// SyncAlways is a Config.SyncInterval by which every step is synced.
const SyncAlways time.Duration = 1

func (cfg Config) randomSyncInterval() time.Duration {
	if cfg.NoJitter || Happens(Rand(cfg.Seed, "sync always"), 600) {
		return SyncAlways
	}
	return Between(Rand(cfg.Seed, "sync every"), time.Millisecond, node.MaxSyncInterval)
}

func setDefault[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// Validate returns an error that names the first field that is out of its range.
func (cfg Config) Validate() error {
	cfg = cfg.Complete()
	regions := MaxNodes
	if cfg.Topology == nil {
		regions = len(regionNames)
	}
	if err := cmp.Or(
		checkRange("Nodes", cfg.Nodes, MinNodes, MaxNodes),
		checkRange("Regions", cfg.Regions, 1, min(cfg.Nodes, regions)),
		checkRange("For", cfg.For, time.Millisecond, MaxFor),
		checkRange("Settle", cfg.Settle, time.Millisecond, MaxFor),
		checkRange("Pace", cfg.Pace, time.Microsecond, MaxFor),
		checkRange("MaxValue", cfg.MaxValue, 1, 64<<10),
		checkRange("Keys", cfg.Keys, HotKeys, 1<<30),
		checkRange("Sessions", cfg.Sessions, 1, MaxSessions),
		checkRange("Profile", int(cfg.Profile), 0, len(profile.Names())-1),
		checkRange("Links", cfg.Links, Datagrams, Streams),
		checkRange("Start", cfg.Start, StartByJoining, StartAsMembers),
		checkRange("Collection", cfg.Collection, KeepAll, Collect),
		checkRange("SyncInterval", cfg.SyncInterval, SyncAlways, node.MaxSyncInterval),
		checkRange("MaxLogRows", cfg.MaxLogRows, 0, 1<<30),
		checkRange("MaxBatchRows", cfg.MaxBatchRows, 0, 1<<16),
		checkRange("PropagationBound", cfg.PropagationBound, node.MinPropagationBound, MaxFor),
		checkRange("MaxSkew", cfg.MaxSkew, time.Millisecond, time.Minute),
		cfg.validateScript(),
	); err != nil {
		return err
	}
	if cfg.Topology == nil || cfg.Network == nil {
		return errors.New("sim: one of Topology and Network is given, give both or none")
	}
	if err := cfg.Network.validate(); err != nil {
		return err
	}
	for _, set := range []struct {
		name     string
		machines []int
	}{{"Absent", cfg.Absent}, {"Core", cfg.Core}} {
		for i, machine := range set.machines {
			if machine < 0 || machine >= cfg.Nodes || i > 0 && machine <= set.machines[i-1] {
				return fmt.Errorf("sim: %s is %v, must be sorted machines below %d", set.name, set.machines, cfg.Nodes)
			}
		}
	}
	if len(cfg.Absent) == cfg.Nodes {
		return errors.New("sim: Absent names all machines, must leave one")
	}
	if !slices.IsSortedFunc(cfg.Only, OperationID.Compare) {
		return errors.New("sim: Only is not sorted")
	}
	for i := range cfg.Faults {
		if err := cfg.Faults[i].validate(cfg.Nodes); err != nil {
			return err
		}
	}
	return nil
}

func checkRange[T cmp.Ordered](name string, value, least, most T) error {
	if value < least || value > most {
		return fmt.Errorf("sim: %s is %v, must be from %v to %v", name, value, least, most)
	}
	return nil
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

// MaxReplicationDelay is the longest time for which a cache miss under profile.WorkersKV may lack a write
// that its machine holds.
const MaxReplicationDelay = profile.MaxReplicationDelay

// ReadBound returns how soon every read shows a write while nothing is wrong. Cfg is complete.
func (cfg *Config) ReadBound() time.Duration {
	if cfg.Profile == profile.WorkersKV {
		return cfg.PropagationBound + profile.DefaultCacheTTL
	}
	return cfg.PropagationBound
}

// An OperationID names one operation of one client. Machines are the first clients, sessions the
// next.
type OperationID struct {
	Client  int
	Ordinal uint64
}

// Compare orders ids by client, then ordinal.
func (id OperationID) Compare(other OperationID) int {
	return cmp.Or(cmp.Compare(id.Client, other.Client), cmp.Compare(id.Ordinal, other.Ordinal))
}

// UnmarshalYAML reads client/ordinal.
func (id *OperationID) UnmarshalYAML(decode func(any) error) error {
	var text string
	if err := decode(&text); err != nil {
		return err
	}
	if _, err := fmt.Sscanf(text, "%d/%d", &id.Client, &id.Ordinal); err != nil {
		return fmt.Errorf("operation %q: want client/ordinal, for example 3/17", text)
	}
	return nil
}

// RunStart is the true wall time at which every run begins, in nanoseconds: 2026-01-01 UTC.
const RunStart = 1767225600 * int64(time.Second)

// StartMode is what the machines are to each other at first.
type StartMode uint8

const (
	// StartByJoining makes the first machine bootstrap a cluster, which the others join.
	StartByJoining StartMode = 1 + iota
	// StartAsMembers makes all machines initial members, with streams to all others at once. A
	// thousand machines that join one by one take a minute of work.
	StartAsMembers
)

// maxStartByJoining is how many machines start by joining by default.
const maxStartByJoining = 128

// A Reseed replaces NoiseSeed after From, and ends NoJitter. What clients ask for and which faults
// strike stays.
type Reseed struct {
	From time.Duration
	Seed uint64
}

// HotKeys is how many keys half of all operations touch, so that concurrent writes meet.
const HotKeys = 4

// NodeIDs returns the ids with which the nodes of all machines begin.
func (cfg Config) NodeIDs() []string {
	cfg = cfg.Complete()
	ids := make([]string, cfg.Nodes)
	for i := range ids {
		ids[i] = string(cfg.Topology.NodeID(i))
	}
	return ids
}

// syncTime is how long the commit of a step takes by default, in nanoseconds.
var syncTime = Distribution{{0, 100_000}, {32768, 500_000}, {64881, 5_000_000}, {65470, 20_000_000}, {65536, 80_000_000}}

// CommitTime turns a draw into the time that a machine takes to commit a step. It is never 0, which
// keeps virtual time moving. Cfg is complete.
func (cfg *Config) CommitTime(random uint64) time.Duration {
	return max(time.Duration(cfg.CommitTimes.Sample(random)), time.Microsecond)
}

// RemovesSilentMembers reports whether members that are silent for seconds are removed in this run,
// from a region that goes on. Its only fault is a split of a region.
func (cfg Config) RemovesSilentMembers() bool {
	// Most of a region has to be less than half of the cluster.
	return cfg.Tune == nil && cfg.Regions > 1 && cfg.Nodes >= 3*cfg.Regions && Happens(Rand(cfg.Seed, "short horizon"), 300)
}

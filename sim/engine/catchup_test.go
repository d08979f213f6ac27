package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// The partitioned region has to fetch 8 MB from each of two writers.
const (
	catchUpRate   = 2_000_000 // bytes per second between two regions
	catchUpWrites = 2000      // of each writer
	catchUpValue  = 4000      // bytes

	// catchUpTransfer is how long a link needs for the writes of one writer.
	catchUpTransfer = catchUpWrites * catchUpValue * time.Second / catchUpRate
	// The partition is long enough for all nodes to notice it, and for the writers to finish.
	catchUpBegin, catchUpEnd = 2 * time.Second, 10 * time.Second
)

// catchUp returns a run in which clients write in us-east and ap-northeast while eu-central is partitioned. After
// the partition, a third client writes small values in us-east. home has the region of each machine.
func catchUp(home []int) sim.Config {
	workload := func(region int, begin, interval time.Duration, size int64) sim.Workload {
		w := sim.Workload{
			Sessions: 1, Begin: begin, Weights: make([]int, 3), Interval: always(int64(interval)), Keys: 1 << 20,
			Mix: sim.OperationMix{Put: 1000}, Size: always(size),
		}
		w.Weights[region] = 1
		return w
	}
	network := newDefaultNetwork(3)
	network.Rate = catchUpRate
	cfg := sim.Config{
		Seed: 1, Topology: &sim.Topology{Regions: []string{"us-east", "eu-central", "ap-northeast"}, Home: home}, Network: network,
		NoJitter: true, Links: sim.Streams, GCMinAge: sim.RealGCAge, For: catchUpEnd + 8*time.Second,
		Workloads: []sim.Workload{
			workload(0, catchUpBegin, 3*time.Millisecond, catchUpValue),
			workload(2, catchUpBegin, 3*time.Millisecond, catchUpValue),
			workload(0, catchUpEnd, 20*time.Millisecond, 16),
		},
		Faults: []sim.Fault{{ID: 1, Spec: fault.NetIsolate{}, At: catchUpBegin, For: catchUpEnd - catchUpBegin}},
	}
	for machine, region := range home {
		if region == 1 {
			cfg.Faults[0].On = append(cfg.Faults[0].On, machine)
		}
	}
	for workload := range cfg.Workloads {
		for i := range uint64(catchUpWrites) {
			cfg.Only = append(cfg.Only, sim.OperationID{Client: len(home) + workload, Ordinal: i})
		}
	}
	return cfg
}

// A region that was partitioned fetches what it has missed as fast as the links allow. Meanwhile, each of its
// nodes shows new writes without much delay.
func TestNewWritesOvertakeCatchUp(t *testing.T) {
	for _, tt := range []struct {
		name    string
		home    []int
		logRows int           // the limit of the logs, or 0 for none
		fresh   time.Duration // the longest time until a new write is visible
	}{
		{"one node", []int{0, 1, 2}, 0, 500 * time.Millisecond},
		{"two nodes, which share the links", []int{0, 1, 2, 1}, 0, time.Second},
		{"by snapshot", []int{0, 1, 2}, 2500, 700 * time.Millisecond},
	} {
		cfg := catchUp(tt.home)
		if tt.logRows > 0 {
			cfg.GCMinAge = sim.ShortGCAge
			cfg.MaxLogRows = tt.logRows
		}
		var fresh []consistency.Op // the writes since the reconnection that are not visible everywhere yet
		var hooks sim.Hooks
		hooks.Record = func(r consistency.Op) {
			if r.Session == 2 && r.Returned > catchUpEnd+discoveryMax {
				fresh = append(fresh, r)
			}
		}
		w := newWorldWith(cfg, hooks)
		for w.now < catchUpEnd && w.Step() {
		}

		joinSnapshots := w.stats.Count("snapshot_installed")
		all := w.fleet.machines[0].node.VersionVector().Clone()
		for _, dot := range w.fleet.machines[2].node.VersionVector() {
			all.Set(dot.Origin, dot.Seq)
		}
		everywhere := func(holds func(*machine) bool) bool {
			return !slices.ContainsFunc(cfg.Faults[0].On, func(i int) bool { return !holds(w.fleet.machines[i]) })
		}
		caughtUp := func(m *machine) bool { return m.node.VersionVector().Covers(all) }
		seen := 0
		worst := time.Duration(0)
		for !everywhere(caughtUp) && w.Step() {
			fresh = slices.DeleteFunc(fresh, func(r consistency.Op) bool {
				visible := everywhere(func(m *machine) bool {
					e, err := m.disk.Get(store.Key{Namespace: namespace, Name: r.Key})
					return err == nil && e.Version.Compare(r.Version) >= 0
				})
				if visible {
					seen++
					worst = max(worst, w.now-r.Returned)
				}
				return visible
			})
		}

		took := w.now - catchUpEnd
		if v := w.Result().Violation; v != nil {
			t.Fatal(v)
		}
		// At worst, all writes come from the nearest region, at 80% of the link's rate.
		if limit := discoveryMax + 2*catchUpTransfer*10/8; took > limit || took < catchUpTransfer {
			t.Errorf("%s: caught up %v after the partition, want %v to %v", tt.name, took, catchUpTransfer, limit)
		}
		if worst > tt.fresh || seen < 100 {
			t.Errorf("%s: the slowest of %d new writes took %v, want at least 100 writes within %v", tt.name, seen, worst, tt.fresh)
		}
		if snapshot := w.Result().Stats.Count("snapshot_installed") > joinSnapshots; snapshot != (tt.logRows > 0) {
			t.Errorf("%s: a snapshot was taken after the partition: %v, want %v", tt.name, snapshot, !snapshot)
		}
		t.Logf("%s: caught up %v after the partition; the slowest of %d new writes took %v", tt.name, took, seen, worst)
	}
}

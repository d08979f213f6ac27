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

// Two megabytes a second between regions, and eight to fetch for each of the two writers.
const (
	catchUpRate   = 2_000_000
	catchUpWrites = 2000
	catchUpValue  = 4000

	catchUpTransfer = catchUpWrites * catchUpValue * time.Second / catchUpRate
	// The cut is long enough for all nodes to notice it, and to write all of that.
	catchUpBegin, catchUpEnd = 2 * time.Second, 10 * time.Second
)

// catchUp has clients write in us-east and ap-northeast while eu-central is cut off, and
// small values in us-east from the end of the cut on.
func catchUp(home []int) sim.Config {
	always := func(v int64) sim.Distribution {
		return sim.Distribution{{Below: 0, Value: v}, {Below: 65536, Value: v}}
	}
	workload := func(region int, begin, interval time.Duration, size int64) sim.Workload {
		l := sim.Workload{
			Sessions: 1, Begin: begin, Weights: make([]int, 3), Interval: always(int64(interval)), Keys: 1 << 20,
			Mix: sim.OperationMix{Put: 1000}, Size: always(size),
		}
		l.Weights[region] = 1
		return l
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

// A region that was cut off fetches what it missed as fast as the link lets it, and sees
// what is written meanwhile soon, at each of its nodes.
func TestNewWritesOvertakeCatchUp(t *testing.T) {
	for _, tt := range []struct {
		name     string
		home     []int
		logs     int           // rows that they hold, 0 for all
		transfer time.Duration // of all from the nearest; half from each takes catchUpTransfer
		fresh    time.Duration
	}{
		{"one node", []int{0, 1, 2}, 0, 2 * catchUpTransfer, 500 * time.Millisecond},
		{"two nodes, which share the links", []int{0, 1, 2, 1}, 0, 2 * catchUpTransfer, time.Second},
		{"by snapshot", []int{0, 1, 2}, 2500, 2 * catchUpTransfer, 700 * time.Millisecond},
	} {
		cfg := catchUp(tt.home)
		if tt.logs > 0 {
			cfg.GCMinAge = sim.ShortGCAge
			cfg.MaxLogRows = tt.logs
		}
		var fresh []consistency.Op // since the streams are there again, not shown everywhere yet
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
		for _, m := range w.fleet.machines[2].node.VersionVector() {
			all.Set(m.Origin, m.Seq)
		}
		everywhere := func(there func(*machine) bool) bool {
			for _, i := range cfg.Faults[0].On {
				if !there(w.fleet.machines[i]) {
					return false
				}
			}
			return true
		}
		seen := 0
		worst := time.Duration(0)
		for !everywhere(func(m *machine) bool { return m.node.VersionVector().Covers(all) }) && w.Step() {
			fresh = slices.DeleteFunc(fresh, func(r consistency.Op) bool {
				if !everywhere(func(m *machine) bool {
					e, err := m.disk.Get(store.Key{Namespace: namespace, Name: r.Key})
					return err == nil && e.Version.Compare(r.Version) >= 0
				}) {
					return false
				}
				seen = seen + 1
				worst = max(worst, w.now-r.Returned)
				return true
			})
		}
		whole := w.now - catchUpEnd
		if v := w.Result().Violation; v != nil {
			t.Fatal(v)
		}
		if limit := discoveryMax + tt.transfer*10/8; whole > limit || whole < catchUpTransfer {
			t.Errorf("%s: whole %v after the cut, want %v at least, as the links have it, and %v at most: 80 %% of that", tt.name, whole, catchUpTransfer, limit)
		}
		if worst > tt.fresh || seen < 100 {
			t.Errorf("%s: of %d fresh writes the slowest showed after %v, want %v at most", tt.name, seen, worst, tt.fresh)
		}
		if snapshot := w.Result().Stats.Count("snapshot_installed") > joinSnapshots; snapshot != (tt.logs > 0) {
			t.Errorf("%s: a snapshot was taken after the cut: %v", tt.name, snapshot)
		}
		t.Logf("%s: whole %v after the cut; of %d fresh writes the slowest showed after %v", tt.name, whole, seen, worst)
	}
}

package engine

import (
	"slices"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/generate"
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

// The regions of a catch-up, by number.
const (
	usEast = iota
	euCentral
	apNortheast
)

// lateWriter is the session that begins to write when the partition ends.
const lateWriter = 2

// catchUp returns a run in which clients write in us-east and ap-northeast while eu-central is
// partitioned. After the partition, a third client writes small values in us-east. home has the
// region of each machine.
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
		NoJitter: true, Links: sim.Streams, GCMinAge: generate.RealGCAge, For: catchUpEnd + 8*time.Second,
		Workloads: []sim.Workload{
			workload(usEast, catchUpBegin, 3*time.Millisecond, catchUpValue),
			workload(apNortheast, catchUpBegin, 3*time.Millisecond, catchUpValue),
			workload(usEast, catchUpEnd, 20*time.Millisecond, 16),
		},
		Faults: []sim.Fault{{ID: 1, Spec: fault.NetIsolate{}, At: catchUpBegin, For: catchUpEnd - catchUpBegin}},
	}
	for machine, region := range home {
		if region == euCentral {
			cfg.Faults[0].On = append(cfg.Faults[0].On, machine)
		}
	}
	for session := range cfg.Workloads { // each workload has one session, which stops after catchUpWrites
		for i := range uint64(catchUpWrites) {
			cfg.Only = append(cfg.Only, sim.OperationID{Client: len(home) + session, Ordinal: i})
		}
	}
	return cfg
}

// A catchUpResult describes the time from the end of the partition until the partitioned region had
// all earlier writes.
type catchUpResult struct {
	took       time.Duration
	bySnapshot bool
	newWrites  int           // the writes of lateWriter that became visible in the region meanwhile
	slowest    time.Duration // the longest time that one of those took
}

// measureCatchUp runs cfg, which comes from catchUp, until the partitioned region has caught up.
func measureCatchUp(t *testing.T, cfg sim.Config) (result catchUpResult) {
	t.Helper()
	var pending []consistency.Op // the writes since the reconnection that are not visible in the region yet
	w := newWorldWith(cfg, sim.Hooks{Record: func(op consistency.Op) {
		if op.Session == lateWriter && op.Returned > catchUpEnd+discoveryMax {
			pending = append(pending, op)
		}
	}})
	advance(w, catchUpEnd)

	joinSnapshots := w.stats.Count("snapshot_installed")
	var missed store.VersionVector
	for _, region := range []int{usEast, apNortheast} {
		writer := w.fleet.machines[cfg.Topology.Machines(region)[0]]
		for _, dot := range writer.node.VersionVector() {
			missed.Set(dot.Origin, dot.Seq)
		}
	}
	partitioned := cfg.Topology.Machines(euCentral)
	isBehind := func(i int) bool { return !w.fleet.machines[i].node.VersionVector().Covers(missed) }
	isVisible := func(op consistency.Op) bool {
		for _, i := range partitioned {
			e, err := w.fleet.machines[i].disk.Get(store.Key{Namespace: namespace, Name: op.Key})
			if err != nil || e.Version.Compare(op.Version) < 0 {
				return false
			}
		}
		return true
	}
	for slices.ContainsFunc(partitioned, isBehind) && w.Step() {
		stillPending := pending[:0]
		for _, op := range pending {
			if isVisible(op) {
				result.newWrites++
				result.slowest = max(result.slowest, w.now-op.Returned)
			} else {
				stillPending = append(stillPending, op)
			}
		}
		pending = stillPending
	}

	if v := w.Result().Violation; v != nil {
		t.Fatal(v)
	}
	result.took = w.now - catchUpEnd
	result.bySnapshot = w.stats.Count("snapshot_installed") > joinSnapshots
	return result
}

// A region that was partitioned fetches what it has missed as fast as the links allow. Meanwhile,
// each of its nodes shows new writes without much delay.
func TestNewWritesOvertakeCatchUp(t *testing.T) {
	for _, tt := range []struct {
		name     string
		home     []int
		logRows  int           // the limit of the logs, or 0 for none
		maxDelay time.Duration // until a new write is visible
	}{
		{"one node", []int{usEast, euCentral, apNortheast}, 0, 500 * time.Millisecond},
		{"two nodes, which share the links", []int{usEast, euCentral, apNortheast, euCentral}, 0, time.Second},
		{"by snapshot", []int{usEast, euCentral, apNortheast}, 2500, 700 * time.Millisecond},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cfg := catchUp(tt.home)
			shortLogs := tt.logRows > 0
			if shortLogs {
				cfg.GCMinAge = generate.ShortGCAge
				cfg.MaxLogRows = tt.logRows
			}
			got := measureCatchUp(t, cfg)
			t.Logf("caught up %v after the partition; the slowest of %d new writes took %v", got.took, got.newWrites, got.slowest)

			// At worst, all writes come from the nearest region, at 80% of the link's rate.
			const limit = discoveryMax + 2*catchUpTransfer*10/8
			if got.took < catchUpTransfer || got.took > limit {
				t.Errorf("caught up %v after the partition, want %v to %v", got.took, catchUpTransfer, limit)
			}
			if got.newWrites < 100 {
				t.Errorf("%d new writes became visible during the catch-up, want at least 100", got.newWrites)
			}
			if got.slowest > tt.maxDelay {
				t.Errorf("the slowest new write took %v, want at most %v", got.slowest, tt.maxDelay)
			}
			if got.bySnapshot != shortLogs {
				t.Errorf("a snapshot was installed after the partition: %v, want %v", got.bySnapshot, shortLogs)
			}
		})
	}
}

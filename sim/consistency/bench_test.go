package consistency_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// A workload generates the history of a store without faults. Each region sees the writes of the
// others after less than 100 ms.
type workload struct {
	operations, sessions, keys int
	writes                     int  // percent of the operations
	roam                       bool // each operation goes to a random node
}

const (
	workloadRegions = 5
	workloadNodes   = 2 * workloadRegions
	workloadStep    = 20 * time.Microsecond // between operations
)

// A workloadWrite is a write and the time when each region sees it.
type workloadWrite struct {
	version   store.Version
	visibleAt [workloadRegions]int64
	deleted   bool
}

func (l workload) history() *consistency.History {
	rng := rand.New(rand.NewPCG(1, uint64(l.operations)))
	popular := rand.NewZipf(rng, 1.1, 8, uint64(l.keys-1))
	h := &consistency.History{}
	var nodes [workloadNodes]uint32
	for i := range nodes {
		nodes[i] = h.Node(fmt.Sprint("node-", i), fmt.Sprint("region-", i%workloadRegions))
	}
	keys := make([][]workloadWrite, l.keys)
	for i := range keys {
		h.Key(fmt.Sprint("key-", i))
	}

	free := make([]int64, l.sessions)
	var now int64
	var applies []applied
	for i := range l.operations {
		now += int64(workloadStep)
		session := rng.IntN(l.sessions)
		at := session % workloadNodes
		if l.roam {
			at = rng.IntN(workloadNodes)
		}
		region := at % workloadRegions
		key := popular.Uint64()
		op := consistency.Op{Session: session, Node: nodes[at], Key: h.KeyName(uint32(key))}
		op.Invoked = time.Duration(max(now, free[session]+1))
		op.Returned = op.Invoked + 1 + time.Duration(rng.Int64N(int64(2*time.Millisecond)))
		free[session] = int64(op.Returned)
		if rng.IntN(100) < l.writes {
			op.Version = store.Version{
				Timestamp: clock.Timestamp{Wall: clock.Time(int64(op.Invoked) + rng.Int64N(int64(time.Millisecond))), Logical: uint32(i)},
				Origin:    store.Origin{Node: store.NodeID(fmt.Sprint("node-", at))},
			}
			op.Hash = uint64(i)
			if rng.IntN(10) == 0 {
				op.Kind = consistency.Delete
			}
			w := workloadWrite{version: op.Version, deleted: op.Kind == consistency.Delete}
			for r := range w.visibleAt {
				w.visibleAt[r] = int64(op.Returned)
				if r != region {
					w.visibleAt[r] += rng.Int64N(int64(time.Duration(20+10*(r+region)) * time.Millisecond))
				}
			}
			for node, number := range nodes {
				visibleAt := w.visibleAt[node%workloadRegions]
				applies = append(applies, applied{node: number, key: op.Key, version: op.Version, at: visibleAt})
			}
			keys[key] = append(keys[key], w)
		} else {
			op.Kind = consistency.Get
			const candidates = 21 // how many of the latest writes the read considers
			written := keys[key]
			for _, w := range written[max(len(written)-candidates, 0):] {
				if w.visibleAt[region] <= int64(op.Invoked) && w.version.Compare(op.Version) > 0 {
					op.Version = w.version
					op.Tombstone = w.deleted
					op.Hash = uint64(w.version.Timestamp.Logical)
				}
			}
		}
		h.Add(op)
	}

	slices.SortFunc(applies, func(a, b applied) int { return cmp.Compare(a.at, b.at) })
	for _, a := range applies {
		h.AddApplied(a.node, h.Key(a.key), a.version, a.at)
	}
	for _, node := range nodes {
		h.AddFinalNode(node, clock.Timestamp{})
		for key, written := range keys {
			var held workloadWrite
			for _, w := range written {
				if w.version.Compare(held.version) > 0 {
					held = w
				}
			}
			if len(written) > 0 {
				h.AddFinalVersion(node, uint32(key), held.version, held.deleted, uint64(held.version.Timestamp.Logical))
			}
		}
	}
	return h
}

// BenchmarkCheck runs every check on one history.
func BenchmarkCheck(b *testing.B) {
	for _, l := range []workload{
		{operations: 1_000_000, sessions: 200, keys: 20_000, writes: 10},
		{operations: 1_000_000, sessions: 1_000, keys: 200, writes: 50, roam: true},
	} {
		b.Run(fmt.Sprintf("operations=%d/sessions=%d/keys=%d/writes=%d%%", l.operations, l.sessions, l.keys, l.writes), func(b *testing.B) {
			h := l.history()
			options := consistency.Options{
				MaxStaleness: time.Second,
				Grace:        time.Second,
				MaxOffset:    500 * time.Millisecond,
				Deadline:     time.Second,
			}
			before := liveBytes()
			b.ReportAllocs()
			b.ResetTimer()
			var r *consistency.Report
			for b.Loop() {
				r = consistency.Check(h, options)
			}
			b.StopTimer()
			b.ReportMetric(float64(l.operations)*float64(b.N)/b.Elapsed().Seconds(), "operations/s")
			b.ReportMetric(float64(before)/float64(l.operations), "history-bytes/operation")
			if !r.Finding(consistency.NoThinAirReads).Holds() || r.Finding(consistency.ReadYourWrites).Checked == 0 {
				b.Errorf("got %+v, want reads that return what was written", r.Finding(consistency.NoThinAirReads))
			}
		})
	}
}

func liveBytes() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

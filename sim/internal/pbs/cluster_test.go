package pbs_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

const fiveSites = `scenario: v1
name: wars
time: {formed: true, warmup: 3s, run: %v}
topology: {regions: [a, b, c, d, e]}
network: {matrix_rtt_ms: {a-b: 70, a-c: 90, a-d: 150, a-e: 120, b-c: 140, b-d: 220, b-e: 180, c-d: 100, c-e: 170, d-e: 260}}
workload: {sessions: 3000, arrival: 100/s, keys: 5, mix: {get: 80%%, put: 20%%}, read: %d, write: %d}
`

// staleReads returns the percentage of the gets among requests that q would answer with a stale
// value. It uses only the time, the place, the kind and the key of each request. A later write has
// the greater version.
func (q quorum) staleReads(requests []consistency.Op) float64 {
	type write struct {
		began, acked time.Duration
		arrived      []time.Duration // counted from began
	}
	const seed = 1
	slices.SortFunc(requests, func(a, b consistency.Op) int { return cmp.Compare(a.Invoked, b.Invoked) })
	writes := map[string][]write{}
	for i, r := range requests {
		if r.Kind.IsWrite() {
			arrived, acked := q.write(seed, uint64(i), int(r.Place()))
			writes[r.Key] = append(writes[r.Key], write{began: r.Invoked, acked: r.Invoked + acked, arrived: arrived})
		}
	}

	var reads, stale float64
	for i, r := range requests {
		if r.Kind.IsWrite() {
			continue
		}
		reads++
		// The read must see the newest write that was acknowledged before it began, or a later one.
		var seen bool
		for _, w := range slices.Backward(writes[r.Key]) {
			if w.began < r.Invoked+time.Second {
				saw, _ := q.read(seed, uint64(i), int(r.Place()), w.arrived, r.Invoked-w.began)
				seen = seen || saw
			}
			if w.acked < r.Invoked {
				if !seen {
					stale++
				}
				break
			}
		}
	}
	return 100 * stale / reads
}

// hearsay's client waits for replication, while the coordinator of the model hands a write to each
// replica. On a healthy network, the two must give the same requests the same share of stale reads.
func TestQuorumClientMatchesTheModel(t *testing.T) {
	length := 20 * time.Second
	if testenv.Long() {
		length = 2 * time.Minute
	}
	for _, sizes := range []struct{ read, write int }{{1, 1}, {2, 1}, {3, 1}, {1, 2}, {2, 2}, {1, 3}, {3, 3}} {
		f := sim.Must(scenario.Parse(fmt.Appendf(nil, fiveSites, length, sizes.read, sizes.write)))
		run := sim.Must(sim.Must(f.Case(f.Variants[0], 1)).Run(nil))
		measured := 100 * float64(run.Report.Staleness.StaleReads().Value) / million

		model := quorum{Replicas: 5, Read: sizes.read, Write: sizes.write, Sites: run.Result.Config.Network}
		predicted := model.staleReads(run.History.Ops())
		t.Logf("| %d | %d | %.2f %% | %.2f %% |", sizes.read, sizes.write, predicted, measured)
		// The model has no disks, which delay a write and its acknowledgement by 0.5 ms each.
		if math.Abs(measured-predicted) > 0.1+predicted/50 {
			t.Errorf("R = %d, W = %d: %.2f %% of the reads are stale, want %.2f %%", sizes.read, sizes.write, measured, predicted)
		}
	}
}

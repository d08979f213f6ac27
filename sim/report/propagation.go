package report

import (
	"slices"
	"time"

	"hearsay/sim/consistency"
)

// Propagation describes how quickly writes spread to the nodes.
type Propagation struct {
	Writes uint64 `json:"writes"`
	Nodes  int    `json:"nodes"`
	// Each element of Points says how many nodes the writes had reached at one time.
	Points [][5]float64 `json:"points"`
	// Pairs has the propagation latency for each pair of regions, or is empty if there are too many.
	Pairs []PropagationLatency `json:"pairs"`
}

// Indexes into an element of Propagation.Points.
const (
	PointAfter = iota // the time since a write was sent
	PointP50          // the number of nodes that 50 % of the writes had reached by then
	PointP90          // the same for 90 %
	PointP99          // the same for 99 %
	PointAll          // the same for all writes
)

// A PropagationLatency is the time that writes made in region From took to reach all nodes in region
// To. The Missing writes never did, and rank above all others.
type PropagationLatency struct {
	From    string  `json:"from"`
	To      string  `json:"to"`
	Cases   uint64  `json:"cases"`
	Missing uint64  `json:"missing"`
	P50     float64 `json:"p50"`
	P99     float64 `json:"p99"`
	Max     float64 `json:"max"`
}

func (r *analyzedRun) propagation() *Propagation {
	writes, points := r.Index.PropagationCurve()
	if points == nil {
		return nil
	}
	s := &Propagation{Writes: writes, Nodes: len(r.History.Nodes()), Pairs: []PropagationLatency{}}
	for _, p := range points {
		s.Points = append(s.Points, [5]float64{
			PointAfter: seconds(time.Duration(p.After)),
			PointP50:   float64(p.P50),
			PointP90:   float64(p.P90),
			PointP99:   float64(p.P99),
			PointAll:   float64(p.All),
		})
	}
	if pairs := r.Index.PropagationByRegions(); len(pairs) <= maxPairs {
		for _, p := range pairs {
			s.Pairs = append(s.Pairs, PropagationLatency{
				From:    p.From,
				To:      p.To,
				Cases:   p.Times.Count(),
				Missing: p.Times.Missing(),
				P50:     quantile(&p.Times, 500_000),
				P99:     quantile(&p.Times, 990_000),
				Max:     quantile(&p.Times, consistency.Million),
			})
		}
	}
	return s
}

// A Latency describes the operations of one kind in one region, or in all regions if
// Region is empty.
type Latency struct {
	Kind   string `json:"kind"`
	Region string `json:"region,omitempty"`
	Count  uint64 `json:"count"`
	Failed uint64 `json:"failed"` // they rank above all others, at the clients' timeout
	// Times has the latency at each of latencyQuantiles, in seconds.
	Times []float64 `json:"times"`
}

// latencyQuantiles returns the quantiles that a Latency reports, in millionths.
func latencyQuantiles() []int64 {
	return []int64{
		0, 250_000, 500_000, 750_000, 900_000, 950_000, 980_000, 990_000,
		995_000, 998_000, 999_000, 999_500, 999_800, 999_900, consistency.Million,
	}
}

// quantile returns quantile q of durations, in seconds. q is in millionths.
func quantile(times *consistency.Samples, q int64) float64 {
	return seconds(time.Duration(times.Quantile(q).Value))
}

// maxRegions is the number of regions up to which each has a Latency of its own.
const maxRegions = 12

func (r *analyzedRun) latencies() []Latency {
	nodes := map[string][]uint32{} // by region
	for node := range uint32(len(r.History.Nodes())) {
		region := r.History.Region(node)
		nodes[region] = append(nodes[region], node)
	}
	regions := []string{""}
	if all := r.Result.Config.Topology.Regions; len(all) <= maxRegions {
		regions = append(regions, slices.Sorted(slices.Values(all))...)
	}

	latencies := []Latency{}
	for kind := consistency.Put; kind <= consistency.List; kind++ {
		for _, region := range regions {
			times := r.Index.Within(consistency.Scope{Nodes: nodes[region]}).Latency(kind.String())
			if times.Count() == 0 {
				continue
			}
			l := Latency{Kind: kind.String(), Region: region, Count: times.Count(), Failed: times.Missing()}
			for _, q := range latencyQuantiles() {
				l.Times = append(l.Times, quantile(times, q))
			}
			latencies = append(latencies, l)
		}
	}
	return latencies
}

// Package pbs predicts how fresh reads are from the delays of links and disks alone. Curve has the
// prediction beside what was measured.
//
// The tests calibrate the measurements. The published delays of real stores go through the
// simulator's links and the checks of package consistency. The result must match the published
// staleness (Bailis et al., "Probabilistically Bounded Staleness for Practical Partial Quorums",
// VLDB 2012).
package pbs

import (
	"maps"
	"math"
	"math/bits"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// A CurvePoint compares measured and predicted freshness for reads of a similar age. The prediction
// uses only the delays of links and disks.
type CurvePoint struct {
	After        int64 // the minimum, in nanoseconds
	Reads, Fresh uint64
	Predicted    int64 // millionths of the reads
}

// Curve returns the combined curve for pairs of regions. cfg must be complete. The prediction
// ignores faults, but counts reads of newer writes as fresh. Within a region every acknowledged
// write is visible.
func Curve(cfg sim.Config, pairs []consistency.Visibility) []CurvePoint {
	trials := max(min(mostTrials, allTrials/max(len(pairs), 1)), leastTrials)
	curve := map[int64]*CurvePoint{}
	for i := range pairs {
		from, to := slices.Index(cfg.Topology.Regions, pairs[i].From), slices.Index(cfg.Topology.Regions, pairs[i].To)
		var lags []time.Duration
		if from != to {
			lags = propagationLags(cfg, from, to, trials)
		}
		for _, p := range pairs[i].Curve() {
			m := curve[p.After]
			if m == nil {
				m = &CurvePoint{After: p.After}
				curve[p.After] = m
			}
			m.Reads += p.Reads
			m.Fresh += p.Fresh
			if from == to {
				m.Predicted += int64(p.Reads) * million
			} else {
				m.Predicted += int64(p.Newer)*million + int64(p.Reads-p.Newer)*predicted(lags, p.After)
			}
		}
	}
	var points []CurvePoint
	for _, after := range slices.Sorted(maps.Keys(curve)) {
		m := *curve[after]
		m.Predicted /= int64(m.Reads)
		points = append(points, m)
	}
	return points
}

// PredictionError returns the difference between the measured and the predicted share of fresh
// reads, and the number of reads. It is the root mean square in millionths, weighted by reads. Only
// reads of another region's write count. cfg must be complete and without faults.
func PredictionError(cfg sim.Config, pairs []consistency.Visibility) (millionths int64, of uint64) {
	away := slices.DeleteFunc(slices.Clone(pairs), func(v consistency.Visibility) bool { return v.From == v.To })
	var squares int64
	for _, m := range Curve(cfg, away) {
		off := int64(m.Fresh)*million/int64(m.Reads) - m.Predicted
		squares += off * off / million * int64(m.Reads)
		of += m.Reads
	}
	if of == 0 {
		return 0, 0
	}
	return int64(math.Sqrt(float64(squares / int64(of) * million))), of
}

const (
	million = 1_000_000

	leastTrials, mostTrials = 500, 10_000 // for each pair of regions
	allTrials               = 500_000     // for all pairs, unless leastTrials needs more
)

// predicted returns the share of lags that have passed, in millionths, for the part of a curve
// from after. The width of a part is a quarter of its power of two.
func predicted(lags []time.Duration, after int64) int64 {
	const parts = 16
	width := int64(1) << bits.Len64(uint64(after)) / 8
	var passed int64
	for i := range int64(parts) {
		n, _ := slices.BinarySearch(lags, time.Duration(after+width*(2*i+1)/(2*parts)+1))
		passed += int64(n)
	}
	return passed * million / int64(parts*len(lags))
}

// propagationLags returns how long after its acknowledgement a write of one region appears at machines of
// another, sorted. It uses only the delays of links and disks. The write is durable at its origin,
// then in its region, which acknowledges it. It reaches one machine of the other region, which
// forwards it. cfg must be complete, with Topology and Network, and without faults.
func propagationLags(cfg sim.Config, from, to, trials int) []time.Duration {
	s := writeTrial{cfg: cfg, sizes: make([]int, len(cfg.Topology.Regions))}
	for _, region := range cfg.Topology.Home {
		s.sizes[region]++
	}
	lags := make([]time.Duration, trials)
	for i := range lags {
		s.trial, s.randCount = uint64(i), 0
		lags[i] = s.visibleAfter(from, to) - s.ackedAfter(from)
	}
	slices.Sort(lags)
	return lags
}

// A writeTrial draws the delays of one write, from its durability at the origin.
type writeTrial struct {
	cfg              sim.Config
	sizes            []int // machines in each region
	trial, randCount uint64
}

func (s *writeTrial) rand() uint64 {
	s.randCount++
	return sim.Rand(s.cfg.Seed, "spread", s.trial, s.randCount)
}

// hop returns the delay to a machine, including its disk.
func (s *writeTrial) hop(from, to int) time.Duration {
	return s.cfg.Network.Paths[from][to].Delay(s.rand()) + s.cfg.CommitTime(s.rand())
}

func (s *writeTrial) ackedAfter(region int) time.Duration {
	var last time.Duration
	for range s.sizes[region] - 1 {
		last = max(last, s.hop(region, region)+s.hop(region, region)) // there and back
	}
	return last
}

func (s *writeTrial) visibleAfter(from, to int) time.Duration {
	at := s.hop(from, to)
	if s.rand()%uint64(s.sizes[to]) != 0 { // not the machine that received it first
		at += s.hop(to, to)
	}
	return at
}

package pbs_test

import (
	"math"
	"math/bits"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// predictionError returns the difference between the measured and the predicted fraction of fresh
// reads, and the number of reads on which it is based. The difference is the root mean square over
// the curve, weighted by reads, in millionths. Only reads of a write from another region count, and a
// read that returned a newer write is fresh. cfg must be complete, and must have no faults.
func predictionError(cfg sim.Config, pairs []consistency.Visibility) (millionths int64, reads uint64) {
	type point struct {
		reads  int64
		excess int64 // the fresh reads beyond the prediction, in millionths of a read
	}
	curve := map[int64]point{} // by the time since the acknowledgement
	for _, pair := range pairs {
		if pair.From == pair.To {
			continue
		}
		regions := cfg.Topology.Regions
		lags := propagationLags(cfg, slices.Index(regions, pair.From), slices.Index(regions, pair.To))
		for _, p := range pair.Curve() {
			sum := curve[p.After]
			sum.reads += int64(p.Reads)
			sum.excess += int64(p.Fresh-p.Newer)*million - int64(p.Reads-p.Newer)*predicted(lags, p.After)
			curve[p.After] = sum
		}
	}
	var squares int64
	for _, p := range curve {
		off := p.excess / p.reads
		squares += off * off / million * p.reads
		reads += uint64(p.reads)
	}
	if reads == 0 {
		return 0, 0
	}
	return int64(math.Sqrt(float64(squares / int64(reads) * million))), reads
}

const (
	million = 1_000_000
	trials  = 10_000 // for each pair of regions
)

// predicted returns the expected fraction of fresh reads, in millionths, for the interval of the
// curve that starts at after. A read is fresh if the write has already arrived, so this is the
// fraction of the sorted lags that are no longer than the time of the read, averaged over the
// interval. There are four intervals for each power of two.
func predicted(lags []time.Duration, after int64) int64 {
	const parts = 16                                        // the points of the interval at which the fraction is taken
	powerOfTwo := int64(1) << bits.Len64(uint64(after)) / 2 // the greatest that does not exceed after
	width := powerOfTwo / 4
	var passed int64
	for i := range int64(parts) {
		midpoint := after + width*(2*i+1)/(2*parts)
		n, _ := slices.BinarySearch(lags, time.Duration(midpoint+1))
		passed += int64(n)
	}
	return passed * million / int64(parts*len(lags))
}

// propagationLags samples how long after its acknowledgement a write from one region becomes
// visible on a machine in another, and returns the sorted samples. It models only the delays of
// links and disks. The write is acknowledged once the other machines in its region have confirmed
// it. Meanwhile it travels to one machine in the other region, which forwards it to its neighbors.
func propagationLags(cfg sim.Config, from, to int) []time.Duration {
	s := writeTrial{cfg: cfg, sizes: make([]int, len(cfg.Topology.Regions))}
	for _, region := range cfg.Topology.Home {
		s.sizes[region]++
	}
	lags := make([]time.Duration, trials)
	for i := range lags {
		s.trial = uint64(i)
		s.randCount = 0
		lags[i] = s.visibleAfter(from, to) - s.ackedAfter(from)
	}
	slices.Sort(lags)
	return lags
}

// A writeTrial draws the random delays of one write, measured from when it is durable at its
// origin.
type writeTrial struct {
	cfg              sim.Config
	sizes            []int // the number of machines in each region
	trial, randCount uint64
}

func (s *writeTrial) rand() uint64 {
	s.randCount++
	return sim.Rand(s.cfg.Seed, "spread", s.trial, s.randCount)
}

// hop returns the time to send a message to a machine and commit it there.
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
	if s.rand()%uint64(s.sizes[to]) != 0 { // the reader is not the relay, so the write takes one more hop
		at += s.hop(to, to)
	}
	return at
}

package pbs_test

import (
	"math"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// predictionError returns the difference between the measured and the predicted fraction of fresh
// reads, and the number of reads on which it is based. The difference is the root mean square over
// the curve, weighted by reads, in millionths. Only reads of a write from another region count, and
// a read that returned a newer write is fresh. cfg must be complete, and must have no faults.
func predictionError(cfg sim.Config, pairs []consistency.Visibility) (millionths int64, reads uint64) {
	type point struct {
		reads  int64
		excess int64 // the fresh reads beyond the prediction, in millionths of a read
	}
	curve := map[int]point{} // by the logarithm of the time since the acknowledgement
	for _, pair := range pairs {
		if pair.From == pair.To {
			continue
		}
		regions := cfg.Topology.Regions
		lags := propagationLags(cfg, slices.Index(regions, pair.From), slices.Index(regions, pair.To))
		for _, p := range pair.Probes {
			const binsPerDoubling = 4
			bin := int(binsPerDoubling * math.Log2(float64(p.Age)))
			sum := curve[bin]
			sum.reads++
			switch {
			case p.Newer:
			case p.Fresh:
				sum.excess += million - predicted(lags, p.Age)
			default:
				sum.excess -= predicted(lags, p.Age)
			}
			curve[bin] = sum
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

// predicted returns the probability, in millionths, that a read of the given age is fresh. A read
// is fresh if the write has already arrived, so this is the fraction of the sorted lags that are no
// longer than its age.
func predicted(lags []time.Duration, age int64) int64 {
	passed, _ := slices.BinarySearch(lags, time.Duration(age+1))
	return int64(passed) * million / int64(len(lags))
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

package consistency

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
)

// Staleness summarizes how out of date the reads of a history were.
type Staleness struct {
	// Reads counts the successful reads, and Stale those that missed a write which was acknowledged
	// before they began. Failed counts the other reads, which have no staleness. A list is one read,
	// and is as stale as the stalest key in its range.
	Reads, Stale, Failed uint64
	// For each stale read, Time records how long its version had been superseded, in nanoseconds,
	// and Missed records how many acknowledged writes it missed.
	Time, Missed Samples
	// Pairs has one Visibility for each pair of regions in which a read followed a write.
	Pairs []Visibility
}

// StaleReads returns the fraction of the successful reads that were stale.
func (s *Staleness) StaleReads() Statistic {
	value := Fraction(s.Stale, s.Reads).Value
	worst := Fraction(s.Stale+s.Failed, s.Reads+s.Failed).Value
	return s.statistic(value, worst)
}

// Quantile returns a quantile of the staleness of the successful reads, which is 0 for a fresh read.
func (s *Staleness) Quantile(q int64) Statistic {
	fresh := int(s.Reads - s.Stale)
	value := s.Time.ranked(rank(s.Reads, q) - fresh).Value
	worst := s.Time.ranked(rank(s.Reads+s.Failed, q) - fresh).Worst
	return s.statistic(value, worst)
}

// statistic returns a Statistic whose samples are the reads.
func (s *Staleness) statistic(value, worst int64) Statistic {
	if s.Reads == 0 {
		return Statistic{}
	}
	return Statistic{Value: value, Of: s.Reads + s.Failed, Missing: s.Failed, Worst: worst}
}

// A Visibility gives the probability that a read in region To sees the latest write, made in region
// From, as a function of the time since that write was acknowledged.
type Visibility struct {
	From, To string
	cells    [visibilityCells]cell
	probes   []probe
}

// A cell counts the reads that began within one interval of time after a write was acknowledged. Of
// those reads, fresh saw that write or a newer one, and newer saw a newer one.
type cell struct{ reads, fresh, newer uint64 }

// The time since an acknowledgement is divided into intervals, called cells, on a logarithmic
// scale: four for each power of two, starting at 2^15 ns. The first cell also includes all shorter
// times.
const (
	firstPower      = 15
	visibilityCells = 104
)

// visibilityCell returns the cell for a time in nanoseconds.
func visibilityCell(after int64) int {
	power := bits.Len64(uint64(after)) - 1
	if power < firstPower {
		return 0
	}
	quarter := int(after>>(power-2)) - 4 // the two bits after the leading one
	return min(4*(power-firstPower)+quarter, visibilityCells-1)
}

// cellStart returns the lower bound of a cell other than the first, in nanoseconds.
func cellStart(cell int) int64 { return int64(4+cell%4) << (firstPower + cell/4 - 2) }

// A Point summarizes the reads that began at least After nanoseconds after a write was
// acknowledged, but before the After of the next point. Fresh counts the reads that saw the write
// or a newer one, and Newer counts those that saw a newer one. Low and High are the 95 % confidence
// interval for the fraction of fresh reads, in millionths (Wilson, 1927).
type Point struct {
	After               int64
	Reads, Fresh, Newer uint64
	Low, High           uint64
}

// Curve returns the points that have any reads, in order of time.
func (v *Visibility) Curve() []Point {
	var points []Point
	for i, c := range v.cells {
		if c.reads == 0 {
			continue
		}
		p := Point{Reads: c.reads, Fresh: c.fresh, Newer: c.newer}
		if i > 0 {
			p.After = cellStart(i)
		}
		p.Low, p.High = wilson(c.fresh, c.reads)
		points = append(points, p)
	}
	return points
}

// Overall returns the visibility over all pairs of regions.
func (s *Staleness) Overall() *Visibility {
	all := &Visibility{}
	for i := range s.Pairs {
		for k, c := range s.Pairs[i].cells {
			all.cells[k].reads += c.reads
			all.cells[k].fresh += c.fresh
			all.cells[k].newer += c.newer
		}
	}
	return all
}

// wilson returns the 95 % confidence interval for k successes in n trials, in millionths. The
// explicit float64 conversions prevent fused multiply-add, so the result is identical on all
// platforms.
func wilson(k, n uint64) (low, high uint64) {
	const z2 = 1.96 * 1.96 // the square of the 97.5th percentile of the standard normal distribution
	successes, trials := float64(k), float64(n)
	middle := successes + z2/2
	whole := trials + z2
	variance := float64(successes*(trials-successes)) / trials
	spread := math.Sqrt(float64(z2 * (variance + z2/4)))
	low = uint64(max(middle-spread, 0) / whole * Million)
	high = uint64(min((middle+spread)/whole, 1) * Million)
	return low, high
}

// IsStale reports whether the request that begins with the given operation is a successful read that missed a
// write which was acknowledged before the read began. A list is stale if any of its keys is.
func (x *Index) IsStale(request uint32) bool {
	ops := x.h.ops
	for op := request; op == request || (int(op) < len(ops) && ops[op].Continues); op++ {
		slot := x.slot[op]
		if !ops[op].Kind.IsWrite() && slot != none && x.ackedAt(x.supersededBy[slot]) < ops[op].Invoked {
			return true
		}
	}
	return false
}

// A lag says for how long the result of a request had been superseded, in nanoseconds, and by how many writes.
type lag struct {
	time   int64
	missed int
}

// Staleness measures stale reads and checks BoundedStaleness.
func (x *Index) Staleness() (Staleness, Finding) {
	h := x.h
	bounded := Finding{Property: BoundedStaleness}
	regions := len(h.regions.values)
	lags := map[uint32]lag{} // of the stale requests, by their first operation
	pairs := make([]*Visibility, regions*regions)
	for key := range uint32(len(h.keys.values)) {
		ended := x.returned[key]
		// acked has the slots of the key's acknowledged versions in ascending order, and latest is
		// the slot of the version that was acknowledged last.
		acked := []uint32{}
		latest := uint32(none)
		for _, op := range x.invoked[key] {
			began := h.ops[op].Invoked
			slot := x.slot[op]
			if h.ops[op].Kind.IsWrite() {
				continue
			}
			for ; len(ended) > 0 && h.ops[ended[0]].Returned < began; ended = ended[1:] {
				if w := ended[0]; h.ops[w].Kind.IsWrite() && h.ops[w].Returned == x.acked[x.slot[w]] {
					latest = x.slot[w]
					if i, known := slices.BinarySearch(acked, latest); !known {
						acked = slices.Insert(acked, i, latest)
					}
				}
			}
			if !x.inScope(op) {
				continue
			}

			stale := began - x.ackedAt(x.supersededBy[slot])
			older, _ := slices.BinarySearch(acked, slot+1)
			missed := len(acked) - older
			x.checkBound(&bounded, op, stale, missed)
			if stale > 0 {
				request := x.requestOf(op)
				lags[request] = lag{time: max(lags[request].time, stale), missed: lags[request].missed + missed}
			}
			if latest != none {
				from := h.regionOf[h.ops[x.writer[latest]].Node]
				to := h.regionOf[h.ops[op].Node]
				pair := int(from)*regions + int(to)
				if pairs[pair] == nil {
					pairs[pair] = &Visibility{From: h.regions.values[from], To: h.regions.values[to]}
				}
				pairs[pair].add(began-x.acked[latest], slot, latest)
			}
		}
	}

	result := x.countReads(lags)
	for _, pair := range pairs {
		if pair != nil {
			result.Pairs = append(result.Pairs, *pair)
		}
	}
	return result, bounded
}

// requestOf returns the first operation of the list to which op belongs, or op itself if that is not part of a list.
func (x *Index) requestOf(op uint32) uint32 {
	for op > 0 && x.h.ops[op].Continues {
		op--
	}
	return op
}

// countReads returns a Staleness without Pairs. lags has the stale requests, by their first operation.
func (x *Index) countReads(lags map[uint32]lag) (result Staleness) {
	for i, op := range x.requests {
		switch {
		case op.Kind.IsWrite():
		case op.Outcome != OK:
			result.Failed++
		case x.slot[i] != none:
			result.Reads++
		}
		if l, stale := lags[i]; stale {
			result.Stale++
			result.Time.Add(l.time)
			result.Missed.Add(int64(l.missed))
		}
	}
	return result
}

// checkBound checks BoundedStaleness for a read that was stale by the given time.
func (x *Index) checkBound(f *Finding, op uint32, stale int64, missed int) {
	if x.o.MaxStaleness == 0 {
		return
	}
	f.Checked++
	if stale > int64(x.o.MaxStaleness) && x.addViolation(f, op, x.supersededBy[x.slot[op]], ackedBefore, nil) {
		f.Message += fmt.Sprintf("; the read is %s stale and misses %d acknowledged writes", formatDuration(stale), missed)
	}
}

// add records a read that began the time age after the version in slot latest was acknowledged, and that
// returned the version in slot read.
func (v *Visibility) add(age int64, read, latest uint32) {
	v.probes = append(v.probes, probe{age: age, fresh: read >= latest})
	c := &v.cells[visibilityCell(age)]
	c.reads++
	if read >= latest {
		c.fresh++
	}
	if read > latest {
		c.newer++
	}
}

package consistency

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
)

// Staleness tells how old reads were.
type Staleness struct {
	// Stale counts reads that missed a write acknowledged before they began.
	Reads, Stale uint64
	// Time is how long a stale read's version had been superseded, in nanoseconds. Missed is the
	// number of acknowledged writes that it missed.
	Time, Missed Histogram
	// Pairs has a curve for each pair of regions, in order.
	Pairs []Visibility
}

// A Visibility tells how likely reads in To saw the latest write, if that was made in From.
type Visibility struct {
	From, To string
	cells    [visibilityCells]cell
}

// A cell counts reads of a similar age since the acknowledgement.
type cell struct{ reads, fresh, newer uint64 }

// Each power of two from 2^15 ns on has four cells. The first cell also has everything below.
const (
	firstPower      = 15
	visibilityCells = 104
)

func visibilityCell(after int64) int {
	power := bits.Len64(uint64(after)) - 1
	if power < firstPower {
		return 0
	}
	quarter := int(after>>(power-2)) - 4
	return min(4*(power-firstPower)+quarter, visibilityCells-1)
}

// cellStart returns the least age in a cell after the first.
func cellStart(cell int) int64 { return int64(4+cell%4) << (firstPower + cell/4 - 2) }

// A Point covers the reads that began at least After nanoseconds after the acknowledgement, and
// before the next point. Fresh ones saw the write or a Newer one. Low and High bound the fresh
// share in millionths, at 95 % confidence (Wilson, 1927).
type Point struct {
	After               int64
	Reads, Fresh, Newer uint64
	Low, High           uint64
}

// Curve returns the points with reads, ascending.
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

// Seen counts the reads that began about this many nanoseconds after the acknowledgement, and the
// fresh ones. later includes all later reads.
func (v *Visibility) Seen(after int64, later bool) (reads, fresh uint64) {
	from := visibilityCell(after)
	to := from + 1
	if later {
		to = visibilityCells
	}
	for _, c := range v.cells[from:to] {
		reads, fresh = reads+c.reads, fresh+c.fresh
	}
	return reads, fresh
}

// Overall combines all pairs of regions.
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

// wilson returns the confidence interval for k of n, in millionths, at 95 %. The conversions of
// products keep it equal on all platforms.
func wilson(k, n uint64) (low, high uint64) {
	const z2 = 1.96 * 1.96
	part, all := float64(k), float64(n)
	middle, whole := part+z2/2, all+z2
	spread := math.Sqrt(float64(z2 * (float64(part*(all-part))/all + z2/4)))
	return uint64(max(middle-spread, 0) / whole * 1e6), uint64(min((middle+spread)/whole, 1) * 1e6)
}

// Staleness measures stale reads and checks BoundedStaleness.
func (x *Index) Staleness() (Staleness, Finding) {
	h := x.h
	var result Staleness
	bounded := Finding{Property: BoundedStaleness}
	regions := len(h.regions.values)
	pairs := make([]*Visibility, regions*regions)
	for key := range uint32(len(h.keys.values)) {
		ended := x.returned[key]
		acked, latest := []uint32{}, uint32(none) // slots, ascending; the last one acknowledged
		for _, op := range x.invoked[key] {
			began, slot := h.ops[op].Invoked, x.slot[op]
			if h.ops[op].Kind.isWrite() {
				continue
			}
			for ; len(ended) > 0 && h.ops[ended[0]].Returned < began; ended = ended[1:] {
				if w := ended[0]; h.ops[w].Kind.isWrite() && h.ops[w].Returned == x.acked[x.slot[w]] {
					latest = x.slot[w]
					if i, known := slices.BinarySearch(acked, latest); !known {
						acked = slices.Insert(acked, i, latest)
					}
				}
			}
			if !x.inScope(op) {
				continue
			}
			result.Reads++
			if latest != none {
				from, to := h.regionOf[h.ops[x.writer[latest]].Node], h.regionOf[h.ops[op].Node]
				pair := &pairs[int(from)*regions+int(to)]
				if *pair == nil {
					*pair = &Visibility{From: h.regions.values[from], To: h.regions.values[to]}
				}
				c := &(*pair).cells[visibilityCell(began-x.acked[latest])]
				c.reads++
				if slot >= latest {
					c.fresh++
				}
				if slot > latest {
					c.newer++
				}
			}
			if x.o.MaxStaleness > 0 {
				bounded.Checked++
			}
			stale := began - x.ackedAt(x.supersededBy[slot])
			if stale <= 0 {
				continue
			}
			older, _ := slices.BinarySearch(acked, slot+1)
			missed := len(acked) - older
			result.Stale++
			result.Time.Add(stale)
			result.Missed.Add(int64(missed))
			if x.o.MaxStaleness > 0 && stale > int64(x.o.MaxStaleness) && x.addViolation(&bounded, op, x.supersededBy[slot], ackedBefore, nil) {
				bounded.Message += fmt.Sprintf("; the read is %s stale and misses %d acknowledged writes", formatDuration(stale), missed)
			}
		}
	}
	for _, pair := range pairs {
		if pair != nil {
			result.Pairs = append(result.Pairs, *pair)
		}
	}
	return result, bounded
}

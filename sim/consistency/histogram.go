package consistency

import (
	"cmp"
	"math"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// A Histogram counts non-negative values. Its memory grows with the number of different values. The
// zero value is empty.
type Histogram struct {
	// Digits is the number of significant digits, 2 if zero. It counts when the first value is added.
	Digits int
	packed *hdrhistogram.PackedHistogram
}

// Add counts a value.
func (h *Histogram) Add(v int64) { h.addTimes(max(v, 0), 1) }

func (h *Histogram) addTimes(v, n int64) {
	if h.packed == nil {
		h.packed = hdrhistogram.NewPacked(1, math.MaxInt64, cmp.Or(h.Digits, 2))
	}
	_ = h.packed.RecordValues(v, n) // the range has room for every value
}

// buckets yields the least value and the count of each bucket that is not empty.
func (h *Histogram) buckets(yield func(least, n int64) bool) {
	if h.packed != nil {
		h.packed.ForEachBucket(yield)
	}
}

// Merge adds the values of o.
func (h *Histogram) Merge(o *Histogram) {
	for least, n := range o.buckets {
		h.addTimes(least, n)
	}
}

// Count returns the number of values.
func (h *Histogram) Count() uint64 { return h.Above(-1) }

// Above returns the number of values above the bucket of v.
func (h *Histogram) Above(v int64) (count uint64) {
	for least, n := range h.buckets {
		if least > v {
			count += uint64(n)
		}
	}
	return count
}

// Quantile returns an upper bound for permille of the values, or 0 if there are none.
func (h *Histogram) Quantile(permille uint64) int64 {
	n := h.Count()
	if n == 0 {
		return 0
	}
	// The library rounds a float to the nearest rank. A whole rank gives the same on every platform.
	rank := max((n*permille+999)/1000, 1)
	return h.packed.ValueAtPercentile(100 * float64(rank) / float64(n))
}

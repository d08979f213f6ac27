package consistency

import (
	"cmp"
	"math"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// A Histogram is an HDR histogram of non-negative values. Its memory use grows with the number of
// buckets in use. The zero value is an empty histogram.
type Histogram struct {
	// Digits is the number of significant decimal digits. The default is 2. It must be set before
	// the first value is added.
	Digits int
	packed *hdrhistogram.PackedHistogram
}

// Add records v. A negative value is recorded as 0.
func (h *Histogram) Add(v int64) { h.addTimes(max(v, 0), 1) }

func (h *Histogram) addTimes(v, n int64) {
	if h.packed == nil {
		h.packed = hdrhistogram.NewPacked(1, math.MaxInt64, cmp.Or(h.Digits, 2))
	}
	_ = h.packed.RecordValues(v, n) // cannot fail, because the range covers every value
}

// buckets yields the lower bound and the count of each non-empty bucket.
func (h *Histogram) buckets(yield func(least, n int64) bool) {
	if h.packed != nil {
		h.packed.ForEachBucket(yield)
	}
}

// Merge adds all values of o to h.
func (h *Histogram) Merge(o *Histogram) {
	for least, n := range o.buckets {
		h.addTimes(least, n)
	}
}

// Count returns the number of values.
func (h *Histogram) Count() uint64 { return h.Above(-1) }

// Above returns the number of values in buckets above the one that contains v.
func (h *Histogram) Above(v int64) (count uint64) {
	for least, n := range h.buckets {
		if least > v {
			count += uint64(n)
		}
	}
	return count
}

// Quantile returns an upper bound for the given quantile, expressed in thousandths: 990 is the 99th
// percentile. It returns 0 if the histogram is empty.
func (h *Histogram) Quantile(permille uint64) int64 {
	n := h.Count()
	if n == 0 {
		return 0
	}
	// The library rounds a floating-point percentile to the nearest rank. Computing the rank in
	// integers first makes the result identical on every platform.
	rank := max((n*permille+999)/1000, 1)
	return h.packed.ValueAtPercentile(100 * float64(rank) / float64(n))
}

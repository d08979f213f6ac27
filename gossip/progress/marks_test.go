package progress

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hearsay/clock"
)

// marks must behave like a plain slice of timestamps. The timestamps are drawn from a narrow range, so
// that many share a unit or lie exactly on one.
func TestMarksAreASliceOfTimestamps(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		n := 1 + random.IntN(7)
		m := newMarks(n)
		plain := make([]clock.Timestamp, n)
		for round := range int64(50) {
			c := clock.Timestamp{Wall: (round/4+random.Int64N(3))*lagUnit + random.Int64N(3), Logical: random.Uint32N(2)}
			before := marks{units: slices.Clone(m.units), exact: slices.Clone(m.exact)}
			want := slices.Clone(plain)
			var rose bool
			if from := random.IntN(n); random.IntN(2) == 0 {
				rose = m.raise(from, c)
				want[from] = clock.Later(want[from], c)
			} else {
				r := Report{Closed: c, Lags: make([]byte, LagBytes(n))}
				for i := range r.Lags {
					r.Lags[i] = byte(random.Uint32()) & 0x3f // the second lag in each byte stays short
				}
				to := from + random.IntN(n-from+1)
				units := r.units()
				for i := from; i < to; i++ {
					want[i] = clock.Later(want[i], clock.Timestamp{Wall: units[lag(r.Lags, i)] * lagUnit})
				}
				rose = m.raiseToLags(from, to, r.Lags, &units)
			}
			if same := slices.Equal(plain, want); rose == same || m.equal(&before) != same {
				t.Fatalf("seed %d: from %v to %v: rose = %v, equal = %v", seed, plain, want, rose, m.equal(&before))
			}
			plain = want

			for i := range plain {
				if m.at(i) != plain[i] {
					t.Fatalf("seed %d: at(%d) = %v, want %v", seed, i, m.at(i), plain[i])
				}
			}
			sorted := slices.SortedFunc(slices.Values(plain), clock.Timestamp.Compare)
			below, _ := slices.BinarySearchFunc(sorted, c, clock.Timestamp.Compare)
			if m.least() != sorted[0] || m.countBelow(c) != below || !slices.Equal(m.sorted(), sorted) {
				t.Fatalf("seed %d: of %v: least = %v, countBelow(%v) = %d, sorted = %v",
					seed, plain, m.least(), c, m.countBelow(c), m.sorted())
			}
		}
	}
}

package progress

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hearsay/clock"
)

// marks must behave like a plain slice of timestamps. The timestamps are drawn from a narrow range,
// so that many share a unit or lie exactly on one.
func TestMarksAreASliceOfTimestamps(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		n := 1 + random.IntN(7)
		m := newMarks(n)
		plain := make([]clock.Timestamp, n)
		for round := range int64(50) {
			unit := round/4 + random.Int64N(3) // time advances slowly, and not always forwards
			c := clock.Timestamp{Wall: clock.Time(unit)*lagUnit + clock.Time(random.Int64N(3)), Logical: random.Uint32N(2)}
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
			changed := !slices.Equal(plain, want)
			if rose != changed {
				t.Fatalf("seed %d, round %d: from %v to %v: rose = %v", seed, round, plain, want, rose)
			}
			if equal := m.equal(&before); equal == changed {
				t.Fatalf("seed %d, round %d: from %v to %v: equal = %v", seed, round, plain, want, equal)
			}
			plain = want

			for i := range plain {
				if m.at(i) != plain[i] {
					t.Fatalf("seed %d, round %d: at(%d) = %v, want %v", seed, round, i, m.at(i), plain[i])
				}
			}
			sorted := slices.SortedFunc(slices.Values(plain), clock.Timestamp.Compare)
			below, _ := slices.BinarySearchFunc(sorted, c, clock.Timestamp.Compare)
			if got := m.least(); got != sorted[0] {
				t.Fatalf("seed %d, round %d: least of %v = %v, want %v", seed, round, plain, got, sorted[0])
			}
			if got := m.countBelow(c); got != below {
				t.Fatalf("seed %d, round %d: countBelow(%v) of %v = %d, want %d", seed, round, c, plain, got, below)
			}
			if got := m.sorted(); !slices.Equal(got, sorted) {
				t.Fatalf("seed %d, round %d: sorted = %v, want %v", seed, round, got, sorted)
			}
		}
	}
}

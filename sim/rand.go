package sim

import (
	"encoding/binary"
	"math/bits"
	"time"

	"hearsay/store"
)

// Rand returns 64 random bits for a purpose and for the IDs of its subject, such as a link, a
// message or a fault. The simulator calls such a result a draw. It depends only on the arguments
// and not on earlier calls, so removing a fault from a run leaves all other draws unchanged.
func Rand(seed uint64, purpose string, ids ...uint64) uint64 {
	h := HashText(Mix(seed), purpose)
	for _, id := range ids {
		h = Mix(h ^ id)
	}
	return h
}

// fnvPrime spreads a byte over 64 bits (Fowler, Noll and Vo).
const fnvPrime = 1099511628211

// Mix is the output function of SplitMix64 (Steele, Lea and Flood, "Fast splittable pseudorandom
// number generators", 2014).
func Mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// HashBytes folds b into h, eight bytes at a time.
func HashBytes(h uint64, b []byte) uint64 {
	h = Mix(h ^ uint64(len(b)))
	for len(b) >= 8 {
		h = Mix(h ^ binary.LittleEndian.Uint64(b))
		b = b[8:]
	}
	for _, c := range b {
		h = (h ^ uint64(c)) * fnvPrime
	}
	return Mix(h)
}

// HashText folds s into h.
func HashText(h uint64, s string) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * fnvPrime
	}
	return Mix(h)
}

// Pick converts a result of Rand to an index into weights, choosing each index with a probability
// proportional to its weight. It returns -1 if all weights are 0.
func Pick(weights []int, random uint64) int {
	sum := 0
	for _, weight := range weights {
		sum += weight
	}
	at := int(Below(random, uint64(sum)))
	for i, weight := range weights {
		if at < weight {
			return i
		}
		at -= weight
	}
	return -1
}

// Below converts a result of Rand to a uniform number in [0, n).
func Below(random, n uint64) uint64 {
	hi, _ := bits.Mul64(random, n)
	return hi
}

// OneOf converts a result of Rand to one of the choices, which are equally likely.
func OneOf[T any](random uint64, choices ...T) T { return choices[Below(random, uint64(len(choices)))] }

// Happens converts a result of Rand to a boolean that is true with a probability of permille/1000.
func Happens(random uint64, permille int) bool { return Below(random, 1000) < uint64(permille) }

// Between converts a result of Rand to a uniform duration in [least, most].
func Between(random uint64, least, most time.Duration) time.Duration {
	return least + time.Duration(Below(random, uint64(most-least)+1))
}

// A Distribution is a table of quantiles. It uses integers because the last bit of a floating-point
// result can differ between processors.
type Distribution []Quantile

// Min returns the least outcome of t, which must not be empty.
func (t Distribution) Min() int64 { return t[0].Value }

// Mean returns the mean outcome of t, which is linear between its quantiles.
func (t Distribution) Mean() (mean int64) {
	for i := 1; i < len(t); i++ {
		middle := t[i-1].Value/2 + t[i].Value/2
		mean += middle / Certain * int64(t[i].Below-t[i-1].Below)
	}
	return mean
}

// valid reports whether t is absent, or a complete table without negative values.
func (t Distribution) valid() bool {
	for i, q := range t {
		if q.Value < 0 || (i > 0 && q.Below < t[i-1].Below) {
			return false
		}
	}
	return t == nil || (len(t) > 1 && t[0].Below == 0 && t[len(t)-1].Below == Certain)
}

// wantTable says what valid requires.
const wantTable = "a table from below: 0 to below: 65536, without negative values"

// Certain is the probability 1 in the unit of Quantile.Below.
const Certain = 1 << quantileBits

// quantileBits is how many bits of a draw select the outcome of a Distribution.
const quantileBits = 16

// Percentiles in the unit of Quantile.Below.
const (
	median = Certain / 2
	p90    = 58982
	p95    = 62259
	p99    = 64881
	p999   = 65470
)

// A Quantile says that the fraction Below/Certain of all outcomes is less than Value. A table
// starts with the minimum at 0, and ends with the maximum at Certain.
type Quantile struct {
	Below uint64
	Value int64
}

// Sample converts a result of Rand to an outcome, interpolating linearly between quantiles. An
// empty table always gives 0.
func (t Distribution) Sample(random uint64) int64 {
	if len(t) == 0 {
		return 0
	}
	rank := random >> (64 - quantileBits)
	for i := 1; i < len(t); i++ {
		lo, hi := t[i-1], t[i]
		if rank < hi.Below {
			return lo.Value + (hi.Value-lo.Value)*int64(rank-lo.Below)/int64(hi.Below-lo.Below)
		}
	}
	return t[len(t)-1].Value
}

// HashOrigin returns a hash of o.
func HashOrigin(o store.Origin) uint64 {
	h := HashText(0, string(o.Node))
	h = Mix(h ^ uint64(o.Incarnation.Start.Wall))
	return Mix(h ^ uint64(o.Incarnation.Start.Logical)<<32 ^ uint64(o.Incarnation.Nonce))
}

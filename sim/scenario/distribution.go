package scenario

import (
	"slices"
	"strings"
	"sync"

	"hearsay/sim"
	"hearsay/sim/internal/portablemath"
)

// drawShift converts between a random 64-bit number and a probability below sim.Certain, which is
// in its top 16 bits.
const drawShift = 48

// table samples a quantile function, which maps a probability u to a value. The steps are even at
// first, and get smaller towards the tail.
func table(value func(u float64) float64) sim.Distribution {
	const (
		step   = 1024
		margin = 0.5 / sim.Certain // keeps u away from 0 and 1, where a quantile may be infinite
	)
	var t sim.Distribution
	add := func(below uint64, u float64) {
		t = append(t, sim.Quantile{Below: below, Value: int64(min(value(u), unbounded))})
	}
	for below := uint64(0); below < sim.Certain; {
		add(below, max(float64(below)/sim.Certain, margin))
		if left := sim.Certain - below; left > step {
			below += step
		} else {
			below += max(left/4, 1)
		}
	}
	add(sim.Certain, 1-margin)
	return t
}

func constant(v int64) sim.Distribution {
	return sim.Distribution{{Below: 0, Value: v}, {Below: sim.Certain, Value: v}}
}

// exponential returns the distribution of the time between independent events.
func exponential(mean int64) sim.Distribution {
	return table(func(u float64) float64 { return -float64(float64(mean) * portablemath.Log(1-u)) })
}

// lognormal returns a log-normal distribution with the given median. sigma is the standard
// deviation of the logarithm, in thousandths.
func lognormal(median, sigma int64) sim.Distribution {
	return table(func(u float64) float64 {
		return float64(float64(median) * portablemath.Exp(float64(float64(sigma)/thousand*portablemath.NormalQuantile(u))))
	})
}

// maxSigma is the largest sigma of a log-normal distribution, in thousandths. At this limit, the
// largest values are already a billion times the median.
const maxSigma = 5000

// distribution reads a field like 5ms, uniform(1ms..5ms), exp(50ms) or lognormal(200, 1.0). The
// argument most limits the numbers that are written in the field, but samples from the tail of the
// distribution may exceed it.
func (r *reader) distribution(n distribution, u unit, most int64, otherwise sim.Distribution) sim.Distribution {
	if n == nil {
		return otherwise
	}
	text := r.text(n)
	number := func(text string) int64 { return r.parse(n, strings.TrimSpace(text), u, 0, most) }
	if of, ok := call(text, "uniform"); ok {
		from, to, _ := strings.Cut(of, "..")
		low, high := number(from), number(to)
		if low > high {
			r.reject(n, "is %s, want the smaller value first", text)
		}
		return sim.Distribution{{Below: 0, Value: low}, {Below: sim.Certain, Value: high}}
	}
	if of, ok := call(text, "exp"); ok {
		return exponential(number(of))
	}
	if median, sigma, ok := strings.Cut(text, ","); ok && strings.HasPrefix(text, "lognormal(") {
		spread := r.parse(n, strings.TrimSpace(strings.TrimSuffix(sigma, ")")), thousandths, 0, unbounded)
		if spread > maxSigma {
			r.reject(n, "has the sigma %s, want %s: sigma is the standard deviation of the logarithm, and 1 is typical",
				thousandths.write(spread), thousandths.bounds(0, maxSigma))
			return otherwise
		}
		return lognormal(number(strings.TrimPrefix(median, "lognormal(")), spread)
	}
	if _, err := u.read(text); err != nil && !strings.HasPrefix(text, "swarm(") {
		r.reject(n, "is %q, want %s, uniform(a..b), exp(mean) or \"lognormal(median, sigma)\" in quotes", text, u.want)
	}
	return constant(number(text))
}

// maxZipfExponent is the largest exponent of a Zipf distribution, in thousandths.
const maxZipfExponent = 5000

// popularity reads how often each of some keys is used: uniform, or zipf(s) with weight i^-s for
// the i-th key. It returns cumulative weights, nil for uniform.
func (r *reader) popularity(n distribution, keys int) []uint64 {
	text := r.text(n)
	if n == nil || text == "uniform" {
		return nil
	}
	exponent, ok := call(text, "zipf")
	if !ok {
		r.reject(n, "is %q, want uniform or zipf(0.99)", text)
	}
	if strings.Contains(exponent, "..") {
		exponent = "swarm(" + exponent + ")"
	}
	return zipfTables.get(keys, r.parse(n, exponent, thousandths, 0, maxZipfExponent))
}

// zipfTables is shared by all runs, because the table for a million keys takes longer than a short
// run. Nobody modifies a table.
var zipfTables zipfCache

// A zipfCache has the latest results of zipf, oldest first.
type zipfCache struct {
	mu     sync.Mutex
	tables []zipfTable
}

type zipfTable struct {
	exponent int64
	sums     []uint64
}

// maxZipfTables bounds a zipfCache to 64 MB.
const maxZipfTables = 8

// get is like zipf. The table for fewer ranks is the beginning of that for more.
func (c *zipfCache) get(n int, exponent int64) []uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range c.tables {
		if t.exponent == exponent && len(t.sums) >= n {
			return t.sums[:n:n]
		}
	}
	if len(c.tables) == maxZipfTables {
		c.tables = slices.Delete(c.tables, 0, 1)
	}
	sums := zipf(n, exponent)
	c.tables = append(c.tables, zipfTable{exponent: exponent, sums: sums})
	return sums
}

// zipf returns the cumulative weights of n ranks. The exponent is in thousandths.
func zipf(n int, exponent int64) []uint64 {
	const firstWeight = 1 << 32
	s := float64(exponent) / thousand
	sums := make([]uint64, n)
	sum := uint64(0)
	for i := range sums {
		weight := portablemath.Exp(-float64(s * portablemath.Log(float64(i+1))))
		sum += 1 + uint64(float64(firstWeight*weight))
		sums[i] = sum
	}
	return sums
}

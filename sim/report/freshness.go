package report

import (
	"time"

	"hearsay/sim/consistency"
)

// Freshness is the fraction of reads that saw the latest acknowledged write, as a function of the
// time since that write was acknowledged. This is the t-visibility of Bailis et al.,
// "Probabilistically Bounded Staleness", 2012.
type Freshness struct {
	Overall Curve `json:"overall"`
	// Pairs has one curve for each pair of regions, or none if there are too many.
	Pairs []Curve `json:"pairs"`
}

// A Curve is the freshness of all reads, or of the reads in region To of writes made in region From.
type Curve struct {
	From   string           `json:"from,omitempty"`
	To     string           `json:"to,omitempty"`
	Reads  uint64           `json:"reads"`
	Points []FreshnessPoint `json:"points,omitempty"` // omitted for pairs if there are many
	// P90, P99 and P999 are the times after which, according to Fit, 90, 99 and 99.9 % of reads see
	// the write. A value is nil if it is never reached or if there are too few reads to tell.
	P90  *float64 `json:"p90"`
	P99  *float64 `json:"p99"`
	P999 *float64 `json:"p999"`
}

// A FreshnessPoint summarizes the reads that began at least After seconds after a write was
// acknowledged, but before the After of the next point.
type FreshnessPoint struct {
	After float64 `json:"after"`
	Reads uint64  `json:"reads"`
	Fresh uint64  `json:"fresh"`
	Low   float64 `json:"low"` // Low and High bound the 95 % confidence interval of Fresh/Reads
	High  float64 `json:"high"`
	// Fit is the fraction of fresh reads according to the most likely curve that never decreases.
	Fit float64 `json:"fit"`
}

const (
	maxPairs  = 900 // thirty regions
	maxCurves = 36  // with more pairs than this, the points of each pair are omitted
)

func (r *analyzedRun) freshness() *Freshness {
	s := &r.Report.Staleness
	f := &Freshness{Overall: curve(s.Overall()), Pairs: []Curve{}}
	if len(s.Pairs) <= maxPairs {
		for i := range s.Pairs {
			c := curve(&s.Pairs[i])
			if len(s.Pairs) > maxCurves {
				c.Points = nil
			}
			f.Pairs = append(f.Pairs, c)
		}
	}
	return f
}

func curve(v *consistency.Visibility) Curve {
	c := Curve{From: v.From, To: v.To, Points: []FreshnessPoint{}}
	var fresh, reads []float64
	for _, p := range v.Curve() {
		c.Reads += p.Reads
		fresh = append(fresh, float64(p.Fresh))
		reads = append(reads, float64(p.Reads))
		c.Points = append(c.Points, FreshnessPoint{
			After: seconds(time.Duration(p.After)),
			Reads: p.Reads,
			Fresh: p.Fresh,
			Low:   float64(p.Low) / consistency.Million,
			High:  float64(p.High) / consistency.Million,
		})
	}
	for i, fraction := range isotonic(fresh, reads) {
		c.Points[i].Fit = fraction
	}
	c.P90 = c.timeToFresh(900)
	c.P99 = c.timeToFresh(990)
	c.P999 = c.timeToFresh(999)
	return c
}

// isotonic returns the most likely nondecreasing sequence for the fractions parts[i]/all[i]. It
// pools adjacent fractions wherever they would decrease (Ayer et al., "An empirical distribution
// function for sampling with incomplete information", 1955).
func isotonic(parts, all []float64) []float64 {
	type pool struct {
		part, all float64
		points    int
	}
	var pools []pool
	for i := range parts {
		last := pool{part: parts[i], all: all[i], points: 1}
		for len(pools) > 0 {
			before := pools[len(pools)-1]
			if before.part*last.all < last.part*before.all {
				break
			}
			last = pool{part: before.part + last.part, all: before.all + last.all, points: before.points + last.points}
			pools = pools[:len(pools)-1]
		}
		pools = append(pools, last)
	}
	fractions := make([]float64, 0, len(parts))
	for _, p := range pools {
		for range p.points {
			fractions = append(fractions, p.part/p.all)
		}
	}
	return fractions
}

// timeToFresh returns the time after which permille of the reads are fresh. It returns nil if that
// never happens, or if one stale read could change the result.
func (c *Curve) timeToFresh(permille uint64) *float64 {
	for i, p := range c.Points {
		if p.Fit*1000 < float64(permille) {
			continue
		}
		reads := uint64(0)
		for _, q := range c.Points[i:] {
			reads += q.Reads
		}
		if reads*(1000-permille) < 1000 { // the quantile allows less than one stale read
			return nil
		}
		if i == 0 {
			return new(float64) // even the earliest reads were fresh
		}
		return &p.After
	}
	return nil
}

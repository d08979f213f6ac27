package consistency

import (
	"cmp"
	"slices"
	"sort"
)

// A Visibility has the reads in region To of keys whose latest write was made in region From.
type Visibility struct {
	From, To string
	Probes   []Probe
}

// A Probe is a read that began Age nanoseconds after the latest write to its key was acknowledged.
type Probe struct {
	Age   int64
	Fresh bool // it saw that write or a newer one
	Newer bool // it saw a newer one
}

// MinProbes is how many reads VisibilityAt needs on each side of the time t.
const MinProbes = 20

// VisibilityAt estimates t-visibility: the probability that a read sees the latest write to its
// key, if it begins the time t after that write was acknowledged (Bailis et al., "Probabilistically
// Bounded Staleness for Practical Partial Quorums", 2012). Unless from is empty, only the writes of
// that region count.
//
// No read begins at exactly that time, and fixed bins would blur the steps that link delays cause.
// The estimate is therefore the non-decreasing curve that fits the reads best, which is found by
// pooling adjacent violators (Ayer et al., "An Empirical Distribution Function for Sampling with
// Incomplete Information", 1955). Only the reads between t/2 and 3t/2 take part, because faults can
// make the true curve fall.
func (s *Staleness) VisibilityAt(t int64, from string) Statistic {
	var probes []Probe
	for _, pair := range s.Pairs {
		if from != "" && pair.From != from {
			continue
		}
		for _, p := range pair.Probes {
			if t/2 <= p.Age && p.Age <= t+t/2 {
				probes = append(probes, p)
			}
		}
	}
	slices.SortFunc(probes, func(a, b Probe) int { return cmp.Compare(a.Age, b.Age) })
	earlier := sort.Search(len(probes), func(i int) bool { return probes[i].Age > t })
	if earlier < MinProbes || len(probes)-earlier < MinProbes {
		return Statistic{}
	}

	pools := poolViolators(probes)
	next := sort.Search(len(pools), func(i int) bool { return pools[i].from > t })
	at := pools[next-1]
	value := Fraction(at.fresh, at.reads).Value
	worst := value * int64(s.Reads) / int64(s.Reads+s.Failed)
	return s.statistic(value, worst)
}

// A pool is a run of consecutive probes, the first of which has the age from.
type pool struct {
	from         int64
	reads, fresh uint64
}

// poolViolators divides probes, which are sorted by age, into pools with rising fractions of fresh
// reads.
func poolViolators(probes []Probe) (pools []pool) {
	for len(probes) > 0 {
		next := pool{from: probes[0].Age}
		for ; len(probes) > 0 && probes[0].Age == next.from; probes = probes[1:] {
			next.reads++
			if probes[0].Fresh {
				next.fresh++
			}
		}
		for len(pools) > 0 {
			last := pools[len(pools)-1]
			if last.fresh*next.reads < next.fresh*last.reads {
				break
			}
			next = pool{from: last.from, reads: last.reads + next.reads, fresh: last.fresh + next.fresh}
			pools = pools[:len(pools)-1]
		}
		pools = append(pools, next)
	}
	return pools
}

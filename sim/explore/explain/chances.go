package explain

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/sim"
	"hearsay/sim/internal/parallel"
	"hearsay/sim/scenario"
)

// A FailureChance says how often a case still fails in the same way when its random delays are
// redrawn from the time From on. Network, disk and processing delays are redrawn; the workload and
// the faults stay the same.
type FailureChance struct {
	From         time.Duration
	Failed, Runs int
}

func (c FailureChance) percent() int { return 100 * c.Failed / c.Runs }

// Options control how much work FailureChances does.
type Options struct {
	Runs    int // the number of runs for each moment
	Moments int // the maximum number of moments to examine, at least 2
	Jobs    int // the number of concurrent runs
	// Stop, if set, is polled during the search. Once it returns true, the search ends and discards
	// the unfinished moment.
	Stop func() bool
}

func (o *Options) stopped() bool { return o.Stop != nil && o.Stop() }

// FailureChances estimates the probability of the failure at several moments, and returns the
// estimates in order of time. The first is for the start of the run and the last for the failure
// itself. The others bisect the steepest rise, because that is where the cause lies. Times are
// relative to the start of the workload. The result is nil if the search is stopped before it has
// the first two estimates.
//
// The idea of rewinding a run to measure the probability of a failure comes from Antithesis.
func FailureChances(c *scenario.Case, e *Explanation, o Options) []FailureChance {
	chances := []FailureChance{e.estimate(c, 0, o), e.estimate(c, e.At, o)}
	if o.stopped() {
		return nil
	}
	for len(chances) < o.Moments {
		i := steepest(chances)
		middle, ok := e.momentBetween(chances[i-1].From, chances[i].From)
		if !ok || rise(chances, i) <= o.Runs/noiseDivisor {
			break
		}
		chance := e.estimate(c, middle, o)
		if o.stopped() {
			break
		}
		chances = slices.Insert(chances, i, chance)
	}
	for i := range chances {
		chances[i].From -= e.workloadStart
	}
	return chances
}

// noiseDivisor determines when the difference between two estimates is significant: the number of
// failed runs must rise by more than Runs/noiseDivisor. For 50 runs, that is about two standard
// deviations.
const noiseDivisor = 8

// rise returns how many more runs fail in estimate i than in its predecessor.
func rise(chances []FailureChance, i int) int { return chances[i].Failed - chances[i-1].Failed }

// steepest returns the index of the estimate that rises most over its predecessor.
func steepest(chances []FailureChance) int {
	most := 1
	for i := 2; i < len(chances); i++ {
		if rise(chances, i) > rise(chances, most) {
			most = i
		}
	}
	return most
}

// momentBetween returns a time between from and to, preferring one that appears in the diagram. It
// reports false if the interval is too short to split.
func (e *Explanation) momentBetween(from, to time.Duration) (time.Duration, bool) {
	var inside []time.Duration
	for _, at := range e.moments {
		if from < at && at < to {
			inside = append(inside, at)
		}
	}
	if len(inside) > 0 {
		return inside[len(inside)/2], true
	}
	return from + (to-from)/2, to-from > time.Millisecond
}

// estimate runs c o.Runs times, each time with different random delays after from.
func (e *Explanation) estimate(c *scenario.Case, from time.Duration, o Options) FailureChance {
	part := *c
	part.Stop = o.Stop
	var failed atomic.Int64
	parallel.Do(o.Jobs, uint64(o.Runs), func(i uint64) bool {
		cfg := c.Config
		cfg.Reseed = &sim.Reseed{From: from, Seed: sim.Rand(cfg.Seed, "reseed", i)}
		if failure, _ := part.Fails(cfg); failure == e.Failure {
			failed.Add(1)
		}
		return !o.stopped()
	})
	return FailureChance{From: from, Failed: int(failed.Load()), Runs: o.Runs}
}

// TurningPoint returns a sentence that says when the failure became unavoidable.
func TurningPoint(chances []FailureChance) string {
	first, last := chances[0], chances[len(chances)-1]
	if last.Failed-first.Failed <= first.Runs/noiseDivisor {
		return fmt.Sprintf("The failure was unavoidable from the start: with other random delays, "+
			"%d of %d runs fail too, so the cause is the workload, the faults or the code.", first.Failed, first.Runs)
	}
	i := steepest(chances)
	if 4*rise(chances, i) < first.Runs { // no step is as large as a quarter of the runs
		return fmt.Sprintf("No single moment made the failure unavoidable: with other random delays from the start, "+
			"%d %% of the runs fail. That probability rises slowly over time.", first.percent())
	}
	from, to := chances[i-1], chances[i]
	when := fmt.Sprintf("between %s and %s", seconds(from.From), seconds(to.From))
	switch {
	case seconds(from.From) == seconds(to.From):
		when = "at " + seconds(to.From)
	case i == 1: // the first estimate is for the start of the run, which may precede the workload
		when = "before " + seconds(to.From)
	}
	return fmt.Sprintf("The failure became unavoidable %s. With other random delays before that, "+
		"%d %% of the runs fail; after that, %d %%.", when, from.percent(), to.percent())
}

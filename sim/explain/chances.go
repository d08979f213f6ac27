package explain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/sim"
	"hearsay/sim/internal/parallel"
	"hearsay/sim/scenario"
)

// A FailureChance tells how often a case fails in the same way with new random delays after From.
// The delays are those of the network, disks and nodes. The workload and the faults stay the same.
type FailureChance struct {
	From         time.Duration
	Failed, Runs int
}

// MarshalJSON writes the moment in seconds.
func (c FailureChance) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"from_seconds": c.From.Seconds(), "failed": c.Failed, "runs": c.Runs})
}

func (c FailureChance) percent() int { return 100 * c.Failed / c.Runs }

// Options limit the work of FailureChances.
type Options struct {
	Runs    int // for each moment
	Moments int // at least 2
	Jobs    int // concurrent runs
	// Progress may be nil. It receives the number of finished moments.
	Progress func(moments int)
	// Stop may be nil. If it returns true, the work ends early, without the current moment.
	Stop func() bool
}

func (o *Options) stopped() bool { return o.Stop != nil && o.Stop() }

// FailureChances returns the chances of the failure, in order of time. The first is for the start
// of the run, the last for the failure itself. It examines the steepest rise most closely, because
// the cause is there. If stopped too early, it returns nil. From counts from the start of the
// workload.
//
// Antithesis had the idea to go back in time and measure the chance of a failure.
func FailureChances(c *scenario.Case, s *Explanation, o Options) []FailureChance {
	chances := []FailureChance{s.estimate(c, 0, o), s.estimate(c, s.At, o)}
	if o.stopped() {
		return nil
	}
	for len(chances) < o.Moments {
		if o.Progress != nil {
			o.Progress(len(chances))
		}
		i := steepest(chances)
		middle, ok := s.momentBetween(chances[i-1].From, chances[i].From)
		if !ok || rise(chances, i) <= o.Runs/noise {
			break
		}
		chance := s.estimate(c, middle, o)
		if o.stopped() {
			break
		}
		chances = slices.Insert(chances, i, chance)
	}
	for i := range chances {
		chances[i].From -= s.workloadStart
	}
	return chances
}

// noise is the share of runs that a rise must exceed. It is about two standard deviations for 50
// tosses of a coin.
const noise = 8

func rise(chances []FailureChance, i int) int { return chances[i].Failed - chances[i-1].Failed }

// steepest returns the end of the largest rise.
func steepest(chances []FailureChance) int {
	most := 1
	for i := 2; i < len(chances); i++ {
		if rise(chances, i) > rise(chances, most) {
			most = i
		}
	}
	return most
}

// momentBetween returns a moment between two, if possible one of the story.
func (s *Explanation) momentBetween(from, to time.Duration) (time.Duration, bool) {
	var inside []time.Duration
	for _, at := range s.moments {
		if from < at && at < to {
			inside = append(inside, at)
		}
	}
	if len(inside) > 0 {
		return inside[len(inside)/2], true
	}
	return from + (to-from)/2, to-from > time.Millisecond
}

// estimate runs c o.Runs times with different delays after from.
func (s *Explanation) estimate(c *scenario.Case, from time.Duration, o Options) FailureChance {
	part := *c
	part.Stop = o.Stop
	var failed atomic.Int64
	parallel.Do(o.Jobs, uint64(o.Runs), func(i uint64) bool {
		cfg := c.Config
		cfg.Reseed = &sim.Reseed{From: from, Seed: sim.Rand(cfg.Seed, "reseed", i)}
		if failure, _ := part.Fails(cfg); failure == s.Failure {
			failed.Add(1)
		}
		return !o.stopped()
	})
	return FailureChance{From: from, Failed: int(failed.Load()), Runs: o.Runs}
}

// TurningPoint describes the moment after which the failure was unavoidable.
func TurningPoint(chances []FailureChance) string {
	first, last := chances[0], chances[len(chances)-1]
	if last.Failed-first.Failed <= first.Runs/noise {
		return fmt.Sprintf("The failure was unavoidable from the start: with other random delays, %d of %d runs fail too. So the cause is the workload, the faults or the code.", first.Failed, first.Runs)
	}
	i := steepest(chances)
	if 4*rise(chances, i) < first.Runs {
		return fmt.Sprintf("No single moment made the failure unavoidable: with other random delays from the start, %d %% of the runs fail. The share rises slowly with time.", first.percent())
	}
	from, to := chances[i-1], chances[i]
	when := fmt.Sprintf("between %s and %s", seconds(from.From), seconds(to.From))
	switch {
	case seconds(from.From) == seconds(to.From):
		when = "at " + seconds(to.From)
	case i == 1: // from the start of the run, which may precede the workload
		when = "before " + seconds(to.From)
	}
	return fmt.Sprintf("The failure became unavoidable %s. With other random delays before that, %d %% of the runs fail; after that, %d %%.", when, from.percent(), to.percent())
}

// PlotChances draws chances as text.
func PlotChances(chances []FailureChance) string {
	var b strings.Builder
	const width = 25
	for _, c := range chances {
		filled := width * c.Failed / c.Runs
		fmt.Fprintf(&b, "%10s  %s%s %3d %%\n", seconds(c.From), strings.Repeat("█", filled), strings.Repeat("·", width-filled), c.percent())
	}
	return b.String()
}

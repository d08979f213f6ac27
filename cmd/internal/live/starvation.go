package live

import (
	"context"
	"time"

	"hearsay/sim"
)

// timerSlack is how late something may happen in a run without distorting its results.
const timerSlack = 20 * time.Millisecond

// A starvation measures how long this process waits for a processor, by how late it wakes from
// short sleeps.
type starvation struct {
	elapsed, overslept time.Duration
}

// maxStall is how long this process may stand still. Faults end by the nodes' own timers, so during
// a stall they meet no requests, and those that are due begin late or never. A request would time
// out within this time. A busy machine causes far shorter stalls: on two cores, the runs of the
// tests were never more than 30 ms late beside the other tests.
const maxStall = sim.Timeout

// measure returns when ctx ends. It calls stalled after each stall of more than maxStall.
func (s *starvation) measure(ctx context.Context, stalled func(length time.Duration)) {
	for last := time.Now(); ctx.Err() == nil; {
		select {
		case <-time.After(watchInterval):
		case <-ctx.Done():
		}
		now := time.Now()
		took := now.Sub(last)
		if stall, tooLong := s.add(took); tooLong {
			stalled(stall)
		}
		last = now
	}
}

// add records how long a sleep of at most watchInterval took. It returns by how much the sleep was
// late, and whether that exceeds maxStall.
func (s *starvation) add(took time.Duration) (late time.Duration, tooLong bool) {
	s.elapsed += took
	late = took - watchInterval
	if late > timerSlack {
		s.overslept += late
	}
	return late, late > maxStall
}

// share returns scenario.Observation.Starved.
func (s *starvation) share() float64 { return float64(s.overslept) / float64(max(s.elapsed, 1)) }

package live

import (
	"context"
	"time"
)

// timerSlack is how late something may happen in a run without distorting its results.
const timerSlack = 20 * time.Millisecond

// A starvation measures how long this process waits for a processor, by how late it wakes from
// short sleeps.
type starvation struct {
	elapsed, overslept time.Duration
}

// measure returns when ctx ends.
func (s *starvation) measure(ctx context.Context) {
	for last := time.Now(); ctx.Err() == nil; {
		select {
		case <-time.After(watchInterval):
		case <-ctx.Done():
		}
		now := time.Now()
		s.add(now.Sub(last))
		last = now
	}
}

// add records how long a sleep of at most watchInterval took.
func (s *starvation) add(took time.Duration) {
	s.elapsed += took
	if late := took - watchInterval; late > timerSlack {
		s.overslept += late
	}
}

// share returns scenario.Observation.Starved.
func (s *starvation) share() float64 { return float64(s.overslept) / float64(max(s.elapsed, 1)) }

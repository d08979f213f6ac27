package congestion

import "time"

// pauseInterval is the time between two regular pauses. They start at its multiples on the wall
// clock, because a queue drains only if all senders that share it pause together.
const pauseInterval = 10 * time.Second

// maxPause limits a pause, because the round trips that determine its length can include an outage.
const maxPause = 3 * time.Second

// pausePings is the number of marks that measure the base delay in a pause. Two show whether the
// queue has drained.
const pausePings = 2

// A pause is a time in which a busy window sends no data, so that the queue drains and the base
// delay can be measured again. Otherwise a path that has become longer would look congested
// forever.
type pause struct {
	from, until time.Duration
	pings       int    // how many of its two marks are yet to be sent
	first       sample // the sample of the first mark, or zero
}

func (p *pause) covers(now time.Duration) bool { return p.from <= now && now < p.until }

// step returns the time between the two marks, the second of which ends the pause.
func (p *pause) step() time.Duration { return (p.until - p.from) / 4 }

// pingDue returns when the next mark is due, or never.
func (p *pause) pingDue() time.Duration {
	if p.pings == 0 {
		return never
	}
	return p.until - p.step()*time.Duration(p.pings-1)
}

// measure takes the sample of one of the marks. After the second it returns the base delay, unless
// the queue was still draining.
func (p *pause) measure(s sample) (base sample, ok bool) {
	if p.first == (sample{}) {
		p.first = s
		return sample{}, false
	}
	drained := s.roundTrip > p.first.roundTrip-p.step()/2
	return s.least(p.first), drained
}

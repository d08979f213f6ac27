package congestion

import (
	"cmp"
	"slices"
	"time"
)

// A sample is the travel time of one mark.
type sample struct {
	oneWay    time.Duration // includes the unknown offset between the two clocks
	roundTrip time.Duration
}

func (s sample) least(t sample) sample {
	return sample{oneWay: min(s.oneWay, t.oneWay), roundTrip: min(s.roundTrip, t.roundTrip)}
}

// A delayFilter splits travel times into the base delay, which the path has when it is empty, and
// the time spent in queues.
type delayFilter struct {
	base       sample // the minimum since the last pause; zero before the first sample
	last       sample
	recent     [4]time.Duration // the last queueing delays, newest first
	lowestRTT  time.Duration    // the minimum ever, starting from Config.BaseRTT
	onTargetAt time.Duration    // when the queue was last not much longer than the target
}

// lower takes a sample into account for the base delay only.
func (f *delayFilter) lower(s sample) {
	f.base = f.base.least(s)
	f.lowestRTT = min(cmp.Or(f.lowestRTT, s.roundTrip), s.roundTrip)
}

// add takes a sample into account for both the base delay and the queueing delay.
func (f *delayFilter) add(now time.Duration, s sample, target time.Duration) {
	if f.base == (sample{}) {
		// Other senders may have filled the queues already, in either direction.
		excess := max(s.roundTrip-cmp.Or(f.lowestRTT, s.roundTrip), 0)
		f.base = sample{oneWay: s.oneWay - excess/2, roundTrip: s.roundTrip - excess}
		f.onTargetAt = now
	}
	f.lower(s)
	f.last = s

	// Half of the queue on the way back counts too, because it delays the echoes. If each direction
	// looked only at its own queue, the two would take turns at starving each other.
	both := s.roundTrip - f.base.roundTrip
	forward := min(max(s.oneWay-f.base.oneWay, 0), both)
	queued := forward + (both-forward)/2
	copy(f.recent[1:], f.recent[:])
	f.recent[0] = queued
	if queued < target*3/2 {
		f.onTargetAt = now
	}
}

// queued returns the queueing delay. A single late mark, such as one that TCP has retransmitted,
// raises the result to the target at most.
func (f *delayFilter) queued(target time.Duration) time.Duration {
	return max(slices.Min(f.recent[:]), min(f.recent[0], target))
}

// longest returns the longest recent queueing delay.
func (f *delayFilter) longest() time.Duration { return slices.Max(f.recent[:]) }

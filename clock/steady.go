package clock

import "time"

// A Steady is a lower bound on the true time that survives a wall clock which is ahead for a while.
// It advances with the monotonic clock. It follows the wall clock backwards at once, but forwards
// only as far as that clock has stayed ahead for a whole period, which takes one to two periods.
//
// Take a period of ten minutes, and a wall clock that gains an hour at 12:00, in one step or in
// many. If the clock is corrected at 12:09, a Steady has shown the true time throughout. If it is
// not, the Steady has followed it by 12:20.
type Steady struct {
	period time.Duration
	offset int64         // the time that the Steady shows, minus the monotonic clock
	since  time.Duration // the monotonic time at which the current period began
	least  int64         // the least offset of the wall clock in the current period
}

// NewSteady returns a Steady that shows the time passed at now. That time must be known to have
// passed whatever the wall clock says, for example because an earlier Steady has shown it.
func NewSteady(passed int64, now Reading, period time.Duration) *Steady {
	offset := now.Wall - int64(now.Mono)
	return &Steady{period: period, offset: min(passed-int64(now.Mono), offset), since: now.Mono, least: offset}
}

// Observe records a reading of the clocks.
func (s *Steady) Observe(now Reading) {
	offset := now.Wall - int64(now.Mono)
	s.offset = min(s.offset, offset)
	s.least = min(s.least, offset)
	if now.Mono-s.since >= s.period {
		s.offset = s.least
		s.since = now.Mono
		s.least = offset
	}
}

// At returns the time that s shows at the monotonic time mono, in nanoseconds since the Unix epoch.
func (s *Steady) At(mono time.Duration) int64 { return s.offset + int64(mono) }

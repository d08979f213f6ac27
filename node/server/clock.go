package server

import (
	"time"

	"hearsay/clock"
)

// A Clock reads a machine's wall clock and monotonic clock.
type Clock interface {
	Read() clock.Reading
}

// SystemClock is the Clock of the operating system. On Linux its Mono stops while the machine is
// suspended, which the node detects by comparing it with Wall.
type SystemClock struct{ start time.Time }

// NewSystemClock returns a clock whose Mono counts from the last tenth of a second on the wall
// clock. Timers that expire at round times of either clock then share a wake-up.
func NewSystemClock() SystemClock {
	now := time.Now()
	sinceRoundTime := time.Duration(now.UnixNano()) % (100 * time.Millisecond)
	return SystemClock{start: now.Add(-sinceRoundTime)}
}

// Read implements Clock.
func (s SystemClock) Read() clock.Reading {
	now := time.Now()
	return clock.Reading{Wall: now.UnixNano(), Mono: now.Sub(s.start)}
}

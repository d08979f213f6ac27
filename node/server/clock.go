package server

import (
	"sync/atomic"
	"time"

	"hearsay/clock"
)

// A Clock reads a machine's wall clock and monotonic clock.
type Clock interface {
	Read() clock.Reading
}

// SystemClock is the Clock of the operating system. On Linux its Mono stops
// while the machine is suspended, which the node detects by comparing it with
// Wall.
type SystemClock struct{ start time.Time }

// NewSystemClock returns a clock whose Mono counts from the last tenth of a
// second on the wall clock. Timers that expire at round times of either clock
// then share a wake-up.
func NewSystemClock() SystemClock {
	now := time.Now()
	return SystemClock{start: now.Add(-time.Duration(now.UnixNano()) % (100 * time.Millisecond))}
}

// Read implements Clock.
func (s SystemClock) Read() clock.Reading {
	now := time.Now()
	return clock.Reading{Wall: now.UnixNano(), Mono: now.Sub(s.start)}
}

// A latestClock wraps a Clock and sets Reading.Latest to the greatest wall time
// read so far. All reads share it, so that an entry that one read saw as
// expired stays expired if the clock steps back.
type latestClock struct {
	Clock
	latest atomic.Int64 // rounded down to a second, so that it rarely changes
}

// Read implements Clock.
func (c *latestClock) Read() clock.Reading {
	r := c.Clock.Read()
	second := r.Wall - r.Wall%int64(time.Second)
	for r.Latest = c.latest.Load(); r.Latest < second; r.Latest = c.latest.Load() {
		c.latest.CompareAndSwap(r.Latest, second)
	}
	return r
}

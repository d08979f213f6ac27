// Package clock represents time as plain values: readings of a machine's clocks, and the timestamps
// of a hybrid logical clock.
//
// The package never reads the system clock. Instead, every input to a node carries a Reading, which
// is why a simulated run can be replayed exactly.
package clock

import "time"

// A Reading is the state of a machine's clocks at one instant.
type Reading struct {
	// Wall is the wall clock, in nanoseconds since the Unix epoch. It may jump, drift, and disagree
	// with other machines.
	Wall int64
	// Mono is the time since the node started. It never goes backwards, so timeouts use it.
	Mono time.Duration
}

// Ahead returns how far t is ahead of the wall clock. The result is negative if t is in the past. A
// wall clock before 1970 is treated as 1970 to avoid an overflow.
func (r Reading) Ahead(t Timestamp) time.Duration {
	return time.Duration(t.Wall - max(r.Wall, 0))
}

//go:build linux || darwin

package server

import (
	"time"

	"golang.org/x/sys/unix"
)

// sleptSinceBoot returns how long the machine has been suspended in all, or 0 if the system does
// not say. It repeats a measurement during which the thread had to wait for a processor, because
// that wait would distort the difference between the two clocks.
func sleptSinceBoot() time.Duration {
	const attempts = 10
	var before, total, after unix.Timespec
	for range attempts {
		if unix.ClockGettime(awakeClock, &before) != nil || unix.ClockGettime(bootClock, &total) != nil ||
			unix.ClockGettime(awakeClock, &after) != nil {
			return 0
		}
		if time.Duration(after.Nano()-before.Nano()) < sleepResolution {
			break
		}
	}
	return max(0, time.Duration(total.Nano()-after.Nano()))
}

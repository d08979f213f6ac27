package server

import "golang.org/x/sys/unix"

// According to clock_gettime(3), these two clocks differ only in that the second one goes on while
// the machine is asleep. The first one is the monotonic clock of Go.
const (
	awakeClock = unix.CLOCK_UPTIME_RAW
	bootClock  = unix.CLOCK_MONOTONIC_RAW
)

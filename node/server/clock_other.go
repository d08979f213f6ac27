//go:build !linux && !darwin

package server

import "time"

// sleptSinceBoot reports no suspension, so a node takes one for a jump of its wall clock.
func sleptSinceBoot() time.Duration { return 0 }

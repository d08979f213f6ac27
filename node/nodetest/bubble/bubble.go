// Package bubble runs tests in the virtual time of [testing/synctest], and works around a crash of
// the race detector.
//
// In Go 1.26, all timers of a bubble share one context of the race detector, and a timer that is
// already due fires on the thread that sets or reads it. Two threads that do so at once corrupt the
// context, and the process ends with SIGSEGV or "ThreadSanitizer: CHECK failed" (see
// go.dev/issue/78156). Delete this package once its test passes under -race with [synctest.Test].
package bubble

import (
	"runtime"
	"testing"
	"testing/synctest"

	"hearsay/node/nodetest/race"
)

// Test is [synctest.Test], but uses one processor under the race detector. The detector still
// works, because it looks for accesses that are unordered, whether or not they are simultaneous.
//
// The number of processors applies to the whole process, so t must not be a parallel test.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	if race.Enabled() {
		previous := runtime.GOMAXPROCS(1)
		defer runtime.GOMAXPROCS(previous)
	}
	synctest.Test(t, test) //nolint:forbidigo // this is the wrapper that the rule requires
}

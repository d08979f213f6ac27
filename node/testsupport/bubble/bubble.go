// Package bubble runs tests in the virtual time of [testing/synctest], and works around a crash of
// the race detector.
//
// In Go 1.26, all timers of a bubble share one context of the race detector, and a timer that is
// already due fires on the thread that sets or reads it. Two threads that do so at once corrupt the
// context, and the process ends with SIGSEGV or "ThreadSanitizer: CHECK failed" (see
// go.dev/issue/78156). Delete the workaround once its test passes under -race with [synctest.Test].
package bubble

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/node/testsupport/race"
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
	synctest.Test(t, func(t *testing.T) { //nolint:forbidigo // this is the wrapper that the rule requires
		t.Cleanup(awaitLingeringServers) // it runs after all other cleanups
		test(t)
	})
}

// awaitLingeringServers lets net/http finish. Its server sleeps for half a second before it closes
// a connection whose request body has not ended, even after Close, and a bubble panics if it ends
// before its goroutines do.
func awaitLingeringServers() {
	time.Sleep(time.Second) // virtual time
}

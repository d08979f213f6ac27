// Package bubble runs tests in the virtual time of [testing/synctest].
package bubble

import (
	"testing"
	"testing/synctest"
	"time"
)

// Test is [synctest.Test], but lets the HTTP servers of the test finish before the bubble ends.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { //nolint:forbidigo // this is the wrapper that the rule requires
		t.Cleanup(awaitLingeringServers) // it runs after all other cleanups
		test(t)
	})
}

// awaitLingeringServers lets net/http finish. Its server sleeps for half a second before it closes
// a connection whose request body has not ended, even after Close, and a bubble panics if it ends
// before its goroutines do.
func awaitLingeringServers() {
	synctest.Sleep(time.Second)
}

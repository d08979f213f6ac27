package bubble_test

import (
	"runtime"
	"sync"
	"testing"
	"time"

	"hearsay/node/testsupport/bubble"
)

// With synctest.Test, this test crashes under the race detector.
func TestDueTimersFireConcurrently(t *testing.T) {
	processors := runtime.GOMAXPROCS(0)
	bubble.Test(t, func(*testing.T) {
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for range 20_000 {
					<-time.After(0)
				}
			})
		}
		wg.Wait()
	})
	if got := runtime.GOMAXPROCS(0); got != processors {
		t.Errorf("GOMAXPROCS = %d after the bubble, want %d", got, processors)
	}
}

// Package parallel runs many simulations at once. Start at Do.
package parallel

import (
	"sync"
	"sync/atomic"
)

// Do calls f with 0 to n-1, in this order, from up to jobs goroutines. When f returns false, its
// goroutine ends.
func Do(jobs int, n uint64, f func(i uint64) bool) {
	var next atomic.Uint64
	var wg sync.WaitGroup
	for range max(jobs, 1) {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < n && f(i); i = next.Add(1) - 1 {
			}
		})
	}
	wg.Wait()
}

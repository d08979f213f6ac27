// Package parallel runs numbered jobs, such as simulations with different seeds, on a fixed number
// of goroutines.
package parallel

import (
	"sync"
	"sync/atomic"
)

// Do calls f(0) to f(n-1) on up to jobs goroutines, and waits for the calls to return. The numbers
// are handed out in ascending order. If f returns false, the goroutine that called it stops, but
// the others continue.
func Do(jobs int, n uint64, f func(i uint64) bool) {
	var next atomic.Uint64
	var wg sync.WaitGroup
	for range min(uint64(max(jobs, 1)), n) {
		wg.Go(func() {
			for {
				i := next.Add(1) - 1
				if i >= n || !f(i) {
					return
				}
			}
		})
	}
	wg.Wait()
}

package parallel

import (
	"math"
	"slices"
	"testing"
)

// The number of jobs comes from the user, so the largest one must cost no more than the calls do.
func TestDoCallsEachNumberOnce(t *testing.T) {
	for _, jobs := range []int{-1, 0, 1, 2, math.MaxInt} {
		calls := make([]int, 3)
		Do(jobs, uint64(len(calls)), func(i uint64) bool {
			calls[i]++
			return true
		})
		if want := []int{1, 1, 1}; !slices.Equal(calls, want) {
			t.Errorf("with %d jobs, the numbers got %v calls, want %v", jobs, calls, want)
		}
	}
}

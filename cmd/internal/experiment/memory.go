package experiment

import (
	"fmt"
	"runtime"
	"runtime/metrics"
	"time"

	"hearsay/sim/scenario"
)

// A run keeps everything until its end, and its size depends on too much to be estimated from its
// file. So each run of a scenario watches the heap, and gives up if that is too large. runSweep
// then continues with fewer jobs, which changes no result.

// lacksMemory reports whether the live heap exceeds half of r.Memory. The other half is for
// garbage, and for the analysis at the end of a run, which cannot be stopped.
func (r *Runner) lacksMemory() bool {
	limit := r.Memory / 2
	if limit == 0 || liveHeap() <= limit {
		return false
	}
	runtime.GC() // the figure may include runs that have ended
	return liveHeap() > limit
}

// liveHeap returns the number of bytes that the last garbage collection found in use.
func liveHeap() uint64 {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64()
}

// A memoryError says that a run gave up for lack of memory.
type memoryError string

func (e memoryError) Error() string { return string(e) }

// checkMemory returns a memoryError if c, which has reached the time now, must give up.
func (r *Runner) checkMemory(c *scenario.Case, now time.Duration) error {
	if !r.lacksMemory() {
		return nil
	}
	elapsed, length := Progress(c, now)
	when := fmt.Sprintf("after %.0f s of %.0f s", elapsed.Seconds(), length.Seconds())
	advice := "shorten time.run, or use fewer writes, smaller values or fewer nodes"
	if elapsed == 0 {
		when = "during its warmup"
		advice = "use fewer nodes, or preload less"
	}
	return memoryError(fmt.Sprintf("%s outgrew half of the %d MiB of memory %s: %s", RunName(c), r.Memory>>20, when, advice))
}

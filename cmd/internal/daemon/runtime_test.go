package daemon

import (
	"runtime"
	runtimemetrics "runtime/metrics"
	"testing"
	"time"
)

func TestSpareProcessors(t *testing.T) {
	for nodes, want := range map[int]int{1: 2, 6: 7, 7: maxSpareProcessors, 100: maxSpareProcessors} {
		if got := spareProcessors(nodes); got != want {
			t.Errorf("spareProcessors(%d) = %d, want %d", nodes, got, want)
		}
	}
}

func TestGCPercent(t *testing.T) {
	for _, tt := range []struct {
		live uint64
		want int
	}{{0, 1600}, {4 << 20, 1600}, {16 << 20, 400}, {minHeadroom, 100}, {1 << 40, 100}} {
		if got := gcPercent(tt.live, minHeadroom); got != tt.want {
			t.Errorf("gcPercent(%d, minHeadroom) = %d, want %d", tt.live, got, tt.want)
		}
	}
}

// If GOGC kept the value for a small heap, a large heap would grow to many times its live size.
func TestGCPercentFollowsTheLiveHeap(t *testing.T) {
	await := func(what string, done func(percent uint64) bool) {
		t.Helper()
		percent := []runtimemetrics.Sample{{Name: "/gc/gogc:percent"}}
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
			runtime.GC()
			runtimemetrics.Read(percent)
			if done(percent[0].Value.Uint64()) {
				return
			}
		}
		t.Fatalf("GOGC stays at %d with %s", percent[0].Value.Uint64(), what)
	}
	paceCollections(minHeadroom) // unlike startPacing, this ignores GOGC in the environment
	large := make([]byte, minHeadroom)
	await("a large heap", func(percent uint64) bool { return percent == 100 })
	runtime.KeepAlive(large)
	await("a small heap", func(percent uint64) bool { return percent > 100 })
}

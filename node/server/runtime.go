package server

import (
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"sync"
)

// tuneRuntime adapts the Go runtime to the work of a node. The settings apply
// to the whole process.
func tuneRuntime() {
	runtime.GOMAXPROCS(maxProcs)
	startPacing()
}

// maxProcs is the value that Open sets for GOMAXPROCS: two more than the number
// of cores, unless the environment specifies it. A sync occupies a Go processor
// for up to 10 ms, so without the spare processors, two nodes syncing on two
// cores would stall every other goroutine.
var maxProcs = func() int {
	n := runtime.GOMAXPROCS(0)
	if os.Getenv("GOMAXPROCS") == "" {
		n += 2
	}
	return n
}()

// minHeadroom is the least number of bytes that the process may allocate between
// two garbage collections, unless a memory limit requires an earlier one.
//
// By default the headroom equals the live heap, which is only a few megabytes
// in a node with little data. Such a node would collect every few hundred
// writes, and a collection on any node delays the write that is in flight.
const minHeadroom = 64 << 20

// startPacing enforces minHeadroom from now on, unless the environment specifies
// GOGC.
var startPacing = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		paceCollections()
	}
})

// paceCollections sets GOGC for the current live heap, and runs again after each
// collection. The runtime has no setting for a minimum heap size, and a large
// constant GOGC would also multiply Pebble's block cache, which is on the heap.
func paceCollections() {
	live := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	runtimemetrics.Read(live)
	debug.SetGCPercent(gcPercent(live[0].Value.Uint64() + live[1].Value.Uint64() + live[2].Value.Uint64()))
	// The next collection frees this object. It contains a pointer, so that the
	// runtime does not put it into one block with objects that live longer.
	runtime.AddCleanup(new(*byte), func(struct{}) { paceCollections() }, struct{}{})
}

// gcPercent returns the GOGC that leaves minHeadroom above the given number of
// live bytes, or Go's default if that leaves more.
func gcPercent(live uint64) int {
	const smallestHeap = 4 << 20 // the runtime scales this minimum by GOGC too
	return int(max(100, 100*minHeadroom/max(live, smallestHeap)))
}

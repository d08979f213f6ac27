package daemon

import (
	"os"
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"sync"
)

// TuneRuntime adapts the Go runtime to a process that runs the given number of nodes. It sets
// GOMAXPROCS and GOGC, unless the environment specifies them. These apply to the whole process, so
// only commands call it, and a program that imports package nodetest keeps its own settings.
func TuneRuntime(nodes int) {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(cores + spareProcessors(nodes))
	}
	startPacing(minHeadroom)
}

// cores is the initial GOMAXPROCS.
var cores = runtime.GOMAXPROCS(0)

// maxSpareProcessors limits the spare processors, because the threads of the scheduler and the
// garbage collector grow with GOMAXPROCS.
const maxSpareProcessors = 8

// spareProcessors returns one Go processor for the WAL of each node, and one for other disk work.
//
// A goroutine that waits for a sync keeps its processor until the runtime takes it away, which can
// take 10 ms. A write makes all nodes sync at the same time, so without spare processors the nodes
// of one process could occupy all of them, and stall the last node that has yet to apply the write.
func spareProcessors(nodes int) int { return min(nodes+1, maxSpareProcessors) }

// minHeadroom is the least number of bytes that the process may allocate between two garbage
// collections, unless a memory limit requires an earlier one.
//
// By default the headroom equals the live heap, which is only a few megabytes in a node with little
// data. Such a node would collect every few hundred writes, and a collection on any node delays the
// write that is in flight.
const minHeadroom = 64 << 20

// simulatorHeadroom takes the place of minHeadroom in a simulation, which allocates much and often
// keeps only a few megabytes. It is lower so that a small run grows by less than 64 MiB in all.
const simulatorHeadroom = 48 << 20

// TuneForSimulation is like TuneRuntime, for a process that runs simulations.
func TuneForSimulation() { startPacing(simulatorHeadroom) }

var pacing sync.Once

// startPacing enforces a headroom from now on, unless the environment specifies GOGC. Only the
// first call counts.
func startPacing(headroom uint64) {
	if os.Getenv("GOGC") == "" {
		pacing.Do(func() { paceCollections(headroom) })
	}
}

// paceCollections sets GOGC for the current live heap, and runs again after each collection. The
// runtime has no setting for a minimum heap size, and a large constant GOGC would also multiply
// Pebble's block cache, which is on the heap.
func paceCollections(headroom uint64) {
	samples := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}
	runtimemetrics.Read(samples)
	var live uint64
	for _, s := range samples {
		live += s.Value.Uint64()
	}
	debug.SetGCPercent(gcPercent(live, headroom))

	// The next collection frees this object. It contains a pointer, so that the runtime does not
	// put it into one block with objects that live longer.
	runtime.AddCleanup(new(*byte), func(struct{}) { paceCollections(headroom) }, struct{}{})
}

// gcPercent returns the GOGC that leaves headroom above the given number of live bytes, or Go's
// default if that leaves more.
func gcPercent(live, headroom uint64) int {
	const (
		defaultPercent = 100
		smallestHeap   = 4 << 20 // the runtime scales this minimum by GOGC too
	)
	return int(max(defaultPercent, 100*headroom/max(live, smallestHeap)))
}

package daemon

import (
	"math"
	"os"
	"runtime/debug"
	"slices"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"go.uber.org/zap"

	"hearsay/node/server"
)

// limitMemory makes the garbage collector work harder as the heap nears its part of
// cfg.MemoryLimit, instead of letting it double until the kernel kills the process. It never raises
// the limit.
func limitMemory(cfg server.Config, cgo bool) {
	limit := int64(float64(cfg.MemoryLimit) * server.HeapRatio)
	if cgo { // Pebble then keeps its blocks outside the heap
		limit -= cfg.Store.CacheBytes
	}
	limit = min(limit, heapLimit())
	debug.SetMemoryLimit(limit)
	cfg.Log.Info("memory limit set", zap.Int64("mib", cfg.MemoryLimit>>20), zap.Int64("heap_mib", limit>>20))
}

// LimitHeap is like limitMemory, for a process without real nodes. memory is the result of Memory.
func LimitHeap(memory uint64) {
	if memory > 0 {
		debug.SetMemoryLimit(min(int64(float64(memory)*gomemlimitRatio), heapLimit()))
	}
}

// heapLimit returns the current memory limit of the Go runtime, in bytes.
func heapLimit() int64 { return debug.SetMemoryLimit(-1) } // a negative argument changes nothing

// builtWithCgo reports whether this program uses cgo. Releases do not, but a plain go build does.
func builtWithCgo() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "1"})
}

// The default cache takes an eighth of the memory, within these limits. The share is small because
// the cache is part of the Go heap, which grows to twice its live size between collections, and
// because the kernel's page cache has the same files.
const (
	cacheShare    = 8
	minCacheBytes = 64 << 20 // two memtables take half of this
	maxCacheBytes = 1 << 30
)

// Memory returns the number of bytes of memory in this machine, the memory limit of the process's
// cgroup or the one that GOMEMLIMIT implies, whichever is lowest. It returns 0 if it knows none.
func Memory() uint64 { return lowestLimit(memlimit.FromCgroup, memlimit.FromSystem, fromEnvironment) }

// gomemlimitRatio is the fraction of the memory that GOMEMLIMIT is taken to be.
const gomemlimitRatio = 0.8

// fromEnvironment is the memlimit.Provider for the memory that GOMEMLIMIT implies.
func fromEnvironment() (uint64, error) {
	heap := heapLimit()
	if os.Getenv("GOMEMLIMIT") == "" || heap == math.MaxInt64 {
		return 0, memlimit.ErrNoLimit
	}
	return uint64(float64(heap) / gomemlimitRatio), nil
}

// lowestLimit returns the lowest of the limits, or 0 if there is none. It ignores a provider that
// fails, which is how a provider reports that there is no limit.
func lowestLimit(providers ...memlimit.Provider) (lowest uint64) {
	for _, provider := range providers {
		if limit, err := provider(); err == nil && (lowest == 0 || limit < lowest) {
			lowest = limit
		}
	}
	return lowest
}

// DefaultCacheBytes returns the cache size that suits the given result of Memory.
func DefaultCacheBytes(memory uint64) int64 {
	return int64(min(max(memory/cacheShare, minCacheBytes), maxCacheBytes))
}

// MaxCacheBytes returns the largest cache that fits the given result of Memory. A larger cache
// would fill up over time, until the garbage collector ran without a pause or the kernel killed the
// process.
func MaxCacheBytes(memory uint64) int64 {
	const most = 1 << 40 // the limit of pebblestore
	if memory == 0 {
		return most
	}
	return int64(min(float64(memory)*server.HeapRatio, most))
}

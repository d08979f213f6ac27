package daemon

import (
	"errors"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"go.uber.org/zap"

	"hearsay/node/server"
)

// limitMemory makes the garbage collector work harder as the process nears the limit that provider
// reports, instead of letting the heap double until the kernel kills the process. GOMEMLIMIT takes
// precedence.
func limitMemory(log *zap.Logger, provider memlimit.Provider) {
	limit, err := memlimit.Set(memlimit.WithProvider(provider), memlimit.WithRatio(server.HeapRatio))
	switch {
	case errors.Is(err, memlimit.ErrNoCgroup), errors.Is(err, memlimit.ErrCgroupsNotSupported):
	case err != nil:
		log.Warn("cannot read the memory limit of the cgroup; set GOMEMLIMIT if there is one", zap.Error(err))
	case limit < math.MaxInt64:
		log.Info("memory limit set", zap.Int64("mib", limit>>20))
	}
}

// The default cache takes an eighth of the memory, within these limits. The share is small because
// the cache is part of the Go heap, which grows to twice its live size between collections, and because
// the kernel's page cache has the same files.
const (
	cacheShare    = 8
	minCacheBytes = 64 << 20 // two memtables take half of this
	maxCacheBytes = 1 << 30
)

// Memory returns the number of bytes of memory in this machine, the memory limit of the process's
// cgroup or the one that GOMEMLIMIT implies, whichever is lowest. It returns 0 if it knows none.
func Memory() uint64 { return lowestLimit(memlimit.FromCgroup, memlimit.FromSystem, fromEnvironment) }

func fromEnvironment() (uint64, error) {
	heap := debug.SetMemoryLimit(-1)
	if os.Getenv("GOMEMLIMIT") == "" || heap == math.MaxInt64 {
		return 0, memlimit.ErrNoLimit
	}
	return uint64(float64(heap) / server.HeapRatio), nil
}

// lowestLimit returns the lowest of the limits, or 0 if there is none. It ignores a provider that fails,
// which is how a provider reports that there is no limit.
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

// MaxCacheBytes returns the largest cache that fits the given result of Memory. A larger cache would fill
// up over time, until the garbage collector ran without a pause or the kernel killed the process.
func MaxCacheBytes(memory uint64) int64 {
	const most = 1 << 40 // the limit of pebblestore
	if memory == 0 {
		return most
	}
	return int64(min(float64(memory)*server.HeapRatio, most))
}

package daemon

import (
	"errors"
	"math"
	"slices"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"go.uber.org/zap"
)

// memoryRatio is the fraction of a cgroup's memory limit that the Go runtime may use. The rest is for
// socket buffers and the page cache.
const memoryRatio = 0.8

// limitMemory makes the garbage collector work harder as the process nears the limit that provider
// reports, instead of letting the heap double until the kernel kills the process. GOMEMLIMIT takes
// precedence.
func limitMemory(log *zap.Logger, provider memlimit.Provider) {
	limit, err := memlimit.Set(memlimit.WithProvider(provider), memlimit.WithRatio(memoryRatio))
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

// DefaultCacheBytes returns the cache size that suits the memory of this machine, or the
// memory limit of the process's cgroup if that is lower.
func DefaultCacheBytes() int64 { return cacheBytes(memlimit.FromCgroup, memlimit.FromSystem) }

// cacheBytes returns the cache size for the lowest of the limits. It ignores a provider that
// fails, which is how a provider reports that there is no limit.
func cacheBytes(providers ...memlimit.Provider) int64 {
	var limits []uint64
	for _, provider := range providers {
		if limit, err := provider(); err == nil {
			limits = append(limits, limit)
		}
	}
	if len(limits) == 0 {
		return minCacheBytes
	}
	return int64(min(max(slices.Min(limits)/cacheShare, minCacheBytes), maxCacheBytes))
}

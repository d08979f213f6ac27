package daemon

import (
	"errors"
	"math"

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

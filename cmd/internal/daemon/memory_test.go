package daemon

import (
	"runtime/debug"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"go.uber.org/zap"
)

func TestMemoryLimitFollowsTheCgroup(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	limitMemory(zap.NewNop(), memlimit.Limit(10<<30))
	if got := debug.SetMemoryLimit(-1); got != 8<<30 {
		t.Errorf("in a cgroup of 10 GiB the limit is %d bytes, want 8 GiB", got)
	}
}

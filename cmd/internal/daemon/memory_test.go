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

func TestDefaultCacheSize(t *testing.T) {
	unlimited := func() (uint64, error) { return 0, memlimit.ErrNoLimit }
	for _, tt := range []struct {
		name            string
		cgroup, machine memlimit.Provider
		wantMiB         int64
	}{
		{"a container", memlimit.Limit(1 << 30), memlimit.Limit(64 << 30), 128},
		{"a limit above the machine's memory", memlimit.Limit(64 << 30), memlimit.Limit(2 << 30), 256},
		{"no cgroup", unlimited, memlimit.Limit(4 << 30), 512},
		{"a large machine", unlimited, memlimit.Limit(64 << 30), 1024},
		{"a small container", memlimit.Limit(256 << 20), memlimit.Limit(64 << 30), 64},
		{"unknown memory", unlimited, unlimited, 64},
	} {
		if got := DefaultCacheBytes(lowestLimit(tt.cgroup, tt.machine)) >> 20; got != tt.wantMiB {
			t.Errorf("%s: the cache has %d MiB, want %d", tt.name, got, tt.wantMiB)
		}
	}
}

func TestCacheMustFitTheMemory(t *testing.T) {
	for memory, want := range map[uint64]int64{10 << 30: 8 << 30, 0: 1 << 40, 1 << 62: 1 << 40} {
		if got := MaxCacheBytes(memory); got != want {
			t.Errorf("MaxCacheBytes(%d) = %d, want %d", memory, got, want)
		}
	}
}

package daemon

import (
	"math"
	"runtime/debug"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"go.uber.org/zap"

	"hearsay/node/server"
)

func TestHeapLeavesRoomForWhatIsOutsideIt(t *testing.T) {
	defer debug.SetMemoryLimit(heapLimit())
	cfg := server.Config{MemoryLimit: 12 << 30, Log: zap.NewNop()}
	cfg.Store.CacheBytes = 1 << 30
	for _, tt := range []struct {
		name         string
		cgo          bool
		before, want int64
	}{
		{name: "no GOMEMLIMIT", before: math.MaxInt64, want: 8 << 30},
		{name: "GOMEMLIMIT leaves nothing for sockets", before: 12 << 30, want: 8 << 30},
		{name: "a lower limit stays", before: 5 << 30, want: 5 << 30},
		{name: "cgo keeps the cache outside", cgo: true, before: math.MaxInt64, want: 7 << 30},
	} {
		debug.SetMemoryLimit(tt.before)
		limitMemory(cfg, tt.cgo)
		if got := heapLimit(); got != tt.want {
			t.Errorf("%s: the heap may have %d MiB, want %d", tt.name, got>>20, tt.want>>20)
		}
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
	for memory, want := range map[uint64]int64{12 << 30: 8 << 30, 0: 1 << 40, 1 << 62: 1 << 40} {
		if got := MaxCacheBytes(memory); got != want {
			t.Errorf("MaxCacheBytes(%d) = %d, want %d", memory, got, want)
		}
	}
}

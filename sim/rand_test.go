package sim_test

import (
	"testing"
	"time"

	"hearsay/sim"
)

func TestRandIsKeyed(t *testing.T) {
	tests := []struct {
		name    string
		seed    uint64
		purpose string
		ids     []uint64
	}{
		{"the first", 1, "delay", []uint64{1, 2}},
		{"another seed", 2, "delay", []uint64{1, 2}},
		{"another purpose", 1, "lost", []uint64{1, 2}},
		{"ids the other way round", 1, "delay", []uint64{2, 1}},
		{"one id less", 1, "delay", []uint64{1}},
		{"one id more", 1, "delay", []uint64{1, 2, 0}},
		{"no ids", 1, "delay", nil},
	}
	seen := map[uint64]string{}
	for _, tt := range tests {
		x := sim.Rand(tt.seed, tt.purpose, tt.ids...)
		if y := sim.Rand(tt.seed, tt.purpose, tt.ids...); y != x {
			t.Errorf("%s: drawn twice, got %x and %x", tt.name, x, y)
		}
		if other, ok := seen[x]; ok {
			t.Errorf("%s draws the same as %s", tt.name, other)
		}
		seen[x] = tt.name
	}
}

// A seed only gives the same run on every platform if Rand does not change.
func TestRandIsStable(t *testing.T) {
	if got, want := sim.Rand(1, "delay", 2, 3), uint64(0x8b20e83b7e241938); got != want {
		t.Errorf("Rand(1, delay, 2, 3) = %#x, want %#x: every seed now gives a different run", got, want)
	}
}

func TestExtremeDrawsStayInRange(t *testing.T) {
	const most = 1<<64 - 1
	if got := sim.Below(0, 10); got != 0 {
		t.Errorf("sim.Below(0, 10) = %d, want 0", got)
	}
	if got := sim.Below(most, 10); got != 9 {
		t.Errorf("sim.Below(greatest draw, 10) = %d, want 9", got)
	}
	if sim.Happens(0, 0) {
		t.Error("sim.Happens(0, 0) = true, want false")
	}
	if !sim.Happens(most, 1000) {
		t.Error("sim.Happens(greatest draw, 1000) = false, want true")
	}
	if got := sim.Between(most, time.Second, 2*time.Second); got != 2*time.Second {
		t.Errorf("sim.Between(greatest draw, 1 s, 2 s) = %v, want 2 s", got)
	}
}

func TestDistributionInterpolates(t *testing.T) {
	const (
		quarter      = sim.Certain / 4
		drawsPerRank = 1 << 64 / sim.Certain
	)
	table := sim.Distribution{{Below: 0, Value: 10}, {Below: 2 * quarter, Value: 20}, {Below: sim.Certain, Value: 120}}
	for rank, want := range map[uint64]int64{0: 10, quarter: 15, 2 * quarter: 20, 3 * quarter: 70, sim.Certain - 1: 119} {
		if got := table.Sample(rank * drawsPerRank); got != want {
			t.Errorf("quantile %d/%d = %d, want %d", rank, sim.Certain, got, want)
		}
	}
}

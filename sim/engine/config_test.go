package engine

import (
	"testing"

	"hearsay/gossip"
	"hearsay/sim"
)

// Real nodes align their periodic timers, so the random runs must try that too.
func TestSomeSeedsAlignTheirTimers(t *testing.T) {
	const seeds = 20
	aligned := func(cfg sim.Config) (count int) {
		for seed := range uint64(seeds) {
			cfg.Seed = seed
			cfg.Nodes = 3
			var c gossip.Config
			newWorld(cfg).cfg.timerConfig(&c)
			if c.AlignRounds && c.Lease.AlignTimers {
				count++
			}
		}
		return count
	}
	if n := aligned(sim.Config{}); n == 0 || n == seeds {
		t.Errorf("%d of %d random runs align their timers, want some but not all", n, seeds)
	}
	if n := aligned(sim.Config{RealDefaults: true}); n > 0 {
		t.Errorf("%d runs with their own settings align their timers, want none", n)
	}
}

// Half of the random runs make their batches small. The invariants must not expect that of nodes
// with real settings.
func TestRealDefaultsKeepTheirBatchLimits(t *testing.T) {
	want := gossip.DefaultConfig()
	for seed := range uint64(10) {
		rows, bytes := newWorld(sim.Config{Seed: seed, Nodes: 3, RealDefaults: true}).MaxBatch()
		if rows != want.MaxBatchRows || bytes != want.MaxBatchBytes {
			t.Errorf("seed %d expects batches of %d rows and %d bytes, want %d and %d",
				seed, rows, bytes, want.MaxBatchRows, want.MaxBatchBytes)
		}
	}
}

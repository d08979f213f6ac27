package engine_test

import (
	"testing"
	"time"

	"hearsay/node"
	"hearsay/sim"
)

// Real nodes align their periodic timers, which the simulator does not do by default.
func TestAlignedTimersKeepTheInvariants(t *testing.T) {
	for seed := range uint64(3) {
		cfg := sim.Config{Seed: seed, Nodes: 6, Regions: 3, For: 20 * time.Second}
		cfg.Tune = func(c *node.Config) { c.Gossip.AlignRounds, c.Gossip.Lease.AlignTimers = true, true }
		runFrom(t, cfg, 0)
	}
}

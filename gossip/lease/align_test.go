package lease_test

import (
	"testing"
	"time"

	"hearsay/gossip/lease"
	"hearsay/store"
)

func TestAlignedTimersKeepTheLease(t *testing.T) {
	cfg := lease.DefaultConfig()
	cfg.AlignTimers = true
	now := at(77 * time.Millisecond)
	g := lease.New("a", cfg, lease.HardState{}, now, func(string, uint64, uint64) uint64 { return 1 })
	g.Configure(1, []store.NodeID{"a"}, []store.NodeID{"a"})
	for ; now.Mono < 5*time.Second; now = at(g.NextTick() + 3*time.Millisecond) { // a real timer is a little late
		g.Tick(now)
		g.TakeMessages(nil, func(store.VersionVector) bool { return true })
		if now.Mono < time.Second {
			continue
		}
		if next := g.NextTick(); next%(cfg.Silence/4) != 0 {
			t.Fatalf("the next tick is at %v, want a multiple of %v", next, cfg.Silence/4)
		}
		if left := g.Lease().Until - g.NextTick(); left < cfg.Lease-cfg.Renew {
			t.Fatalf("at %v the lease lasts only %v beyond the next tick", now.Mono, left)
		}
	}
}

package gossip

import (
	"testing"
	"time"

	"hearsay/gossip/membership"
)

// A removed node may have been granted a lease just before the last member learned of the removal.
// That lease lasts for Lease and Slack from the first call, and each removal needs its own wait.
func TestRemovedLeasesEndAfterALeaseAndItsSlack(t *testing.T) {
	cfg := DefaultConfig()
	r := &removedLeases{
		self:          Peer{ID: "a1", Region: "a"},
		cfg:           &cfg,
		confirmations: &confirmations{peers: newPeerSet(Peer{ID: "a1", Region: "a"}, &cfg, nil)},
	}
	epoch := &membership.Epoch{Members: []membership.Member{{Node: "a1", Region: "a"}}}
	wait := cfg.Lease.Lease + cfg.Lease.Slack
	for _, removed := range []membership.Removed{{Node: "a2", Region: "a", Epoch: 2}, {Node: "a3", Region: "a", Epoch: 3}} {
		epoch.Number = removed.Epoch
		epoch.Removed = append(epoch.Removed, removed)
		start := time.Duration(removed.Epoch) * time.Minute
		for _, after := range []time.Duration{0, wait / 2, wait - 1, wait} {
			if got, want := r.HaveEnded(start+after, epoch), after >= wait; got != want {
				t.Errorf("%v after the removal of %s, HaveEnded = %v, want %v", after, removed.Node, got, want)
			}
		}
	}
}

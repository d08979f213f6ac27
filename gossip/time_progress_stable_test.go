package gossip_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

func TestStableAdvancesInGCSteps(t *testing.T) {
	n := newClusterWith(t, gcConfig(), "a1", "b1", "c1")
	n.run(2 * time.Second)
	for range 50 {
		n.run(30 * time.Millisecond)
		for _, s := range n.sites {
			if age := n.stableAge(s); age < n.cfg.GCMinAge || age > n.cfg.GCMinAge+n.cfg.GCStep+3*n.cfg.StatusInterval {
				t.Fatalf("Stable of %s is %v old, want little more than %v", s.peer.ID, age, n.cfg.GCMinAge)
			}
			if stable := s.Stable(); stable.Wall%clock.Time(n.cfg.GCStep) != 0 || stable.Logical != 0 {
				t.Fatalf("Stable of %s = %v, want a multiple of %v", s.peer.ID, stable, n.cfg.GCStep)
			}
		}
	}
}

// A member that receives nothing may lack any later write, though all others hear from it.
func TestStableWaitsForEveryMember(t *testing.T) {
	n := newClusterWith(t, gcConfig(), "a1", "b1", "c1")
	n.run(2 * time.Second)
	c := n.sites[2]
	last := c.Resolved()
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool { return to == "c1" }
	n.run(5 * time.Second)
	for _, s := range n.sites {
		if s.Stable().Compare(last) > 0 {
			t.Errorf("Stable of %s = %v, above %v, the last Resolved of c, which is cut off", s.peer.ID, s.Stable(), last)
		}
	}
	n.lose = nil
	n.run(time.Second)
	for _, s := range n.sites {
		if age := n.stableAge(s); age > 2*n.cfg.GCMinAge {
			t.Errorf("Stable of %s is %v old after all are back", s.peer.ID, age)
		}
	}
}

// A stable timestamp counts only under a known epoch: a later epoch may have members that this node
// does not know.
func TestStableOfUnknownEpochIsIgnored(t *testing.T) {
	n := newClusterWith(t, gcConfig(), "a1", "b1", "c1")
	n.run(2 * time.Second)
	a := n.sites[0]
	was, resolved := a.Stable(), a.Resolved()
	high := clock.Timestamp{Wall: was.Wall.Add(n.cfg.GCStep)}
	if high.Compare(resolved) > 0 {
		t.Fatalf("Resolved = %v, want it above %v", resolved, high)
	}
	receive := func(from store.NodeID, facts gossip.Facts) {
		t.Helper()
		if err := a.Receive(n.now, from, &gossip.Status{Hash: anyHash, Facts: facts}); err != nil {
			t.Fatal(err)
		}
	}
	epoch := a.Membership().Epoch().Number
	receive("b1", gossip.Facts{Stable: high, Epoch: epoch + 1})
	receive("b1", gossip.Facts{Stable: was, Epoch: epoch}) // the first status has overtaken this one
	if got := a.Stable(); got != was {
		t.Errorf("Stable = %v after a peer's %v under the next epoch, want %v", got, high, was)
	}
	receive("c1", gossip.Facts{Stable: high, Epoch: epoch})
	if got := a.Stable(); got != high {
		t.Errorf("Stable = %v after a peer's %v under this epoch, want that", got, high)
	}
}

// Other members rely on both timestamps, so a restart must not lower them.
func TestStableAndResolvedSurviveRestart(t *testing.T) {
	n := newClusterWith(t, gcConfig(), "a1", "b1", "c1")
	n.run(2 * time.Second)
	b := n.sites[1]
	stable, resolved := b.Stable(), b.Resolved()
	if stable.IsZero() {
		t.Fatal("Stable is zero after 2 s")
	}
	n.restart(b)
	if b.Stable() != stable {
		t.Errorf("Stable = %v after a restart, want %v", b.Stable(), stable)
	}
	if step := clock.Time(n.cfg.GCStep); b.Resolved().Wall/step != resolved.Wall/step {
		t.Errorf("Resolved = %v after a restart, want it in the same GCStep as %v", b.Resolved(), resolved)
	}
}

// Most members are heard from only indirectly, in one status out of 30, over three hops in a region
// of 20. Until the grantors are agreed, all members talk to each other directly, so the test first
// waits for that.
func TestStableCountsIndirectMembers(t *testing.T) {
	cfg := gcConfig()
	cfg.GCMinAge = 4 * time.Second
	cfg.GCStep = 2 * time.Second
	n := newClusterWith(t, cfg, region(20)...)
	n.run(20 * time.Second)
	const hops, roundsPerHop = 3, 30
	most := cfg.GCMinAge + cfg.GCStep + hops*roundsPerHop*cfg.StatusInterval
	for range 25 {
		n.run(time.Second)
		for _, s := range n.sites {
			if age := n.stableAge(s); age > most {
				t.Fatalf("Stable of %s is %v old, want at most %v", s.peer.ID, age, most)
			}
		}
	}
}

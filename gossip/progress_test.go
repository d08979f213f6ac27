package gossip_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// memberProgress returns the progress of member as s knows it.
func memberProgress(t *testing.T, s *site, member store.NodeID) gossip.MemberProgress {
	t.Helper()
	for _, progress := range s.Progress() {
		if progress.Node == member {
			return progress
		}
	}
	t.Fatalf("%s has no progress of %s", s.peer.ID, member)
	return gossip.MemberProgress{}
}

func TestProgressShowsSlowestMember(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	n.lose = around("c1")
	a := n.sites[0]
	n.run(2 * time.Second)
	if got := len(a.Progress()); got != 3 {
		t.Fatalf("a has the progress of %d members, want 3", got)
	}
	for _, member := range []store.NodeID{"a1", "b1"} {
		if progress := memberProgress(t, a, member); time.Duration(n.now.Wall-progress.AckedThrough.Wall) > 2*n.cfg.StatusInterval {
			t.Errorf("AckedThrough of %s = %v at %d, want at most two statuses ago", member, progress.AckedThrough, n.now.Wall)
		}
	}
	if progress := memberProgress(t, a, "c1"); progress.AckedThrough != a.Resolved() || progress.Region != "c" {
		t.Errorf("AckedThrough of the partitioned c1 = %v in region %q, want Resolved, which is %v, and region c",
			progress.AckedThrough, progress.Region, a.Resolved())
	}
}

// Node c gets no status of a, but b reports how far it has a's writes.
func TestProgressIsNotBelowResolved(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	n.lose = partition("a1", "c1")
	n.run(2 * time.Second)
	c := n.sites[2]
	if progress := memberProgress(t, c, "a1"); progress.AckedThrough != c.Resolved() {
		t.Errorf("AckedThrough of a = %v, want Resolved, which is %v", progress.AckedThrough, c.Resolved())
	}
}

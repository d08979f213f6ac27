package gossip_test

import (
	"testing"
	"time"

	"hearsay/clock"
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
	n.lose = isolate("c1")
	a := n.sites[0]
	n.run(2 * time.Second)
	if got := len(a.Progress()); got != 3 {
		t.Fatalf("a has the progress of %d members, want 3", got)
	}
	for _, member := range []store.NodeID{"a1", "b1"} {
		if progress := memberProgress(t, a, member); clock.TimeOf(n.now.Wall).Sub(progress.AckedThrough.Wall) > 2*n.cfg.StatusInterval {
			t.Errorf("AckedThrough of %s = %v at %d, want at most two statuses ago", member, progress.AckedThrough, n.now.Wall)
		}
	}
	partitioned := memberProgress(t, a, "c1")
	if partitioned.AckedThrough != a.Resolved() {
		t.Errorf("AckedThrough of the partitioned c1 = %v, want Resolved, which is %v", partitioned.AckedThrough, a.Resolved())
	}
	if partitioned.Region != "c" {
		t.Errorf("the region of c1 is %q, want c", partitioned.Region)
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

// AckedThrough of a status is never later than its sender's own.
func TestStatusCarriesAckedThrough(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	n.run(5 * time.Second)
	n.lose = isolate("a3")
	for _, s := range n.sites[:2] {
		s.PeerDown(n.now, "a3")
	}
	n.run(10 * time.Second)
	n.sent = nil
	n.run(time.Second)
	statuses := 0
	for _, m := range n.sent {
		s, ok := m.Message.(*gossip.Status)
		if !ok || m.From != "a2" || s.IsAnswer() {
			continue
		}
		statuses++
		most := n.sites[1].AckedThrough()
		if got := s.AckedThrough(len(n.sites)); got.Compare(most) > 0 || got.Compare(s.Facts.Resolved) <= 0 {
			t.Errorf("AckedThrough of a status of a2 = %v, want more than its Resolved, %v, and at most %v", got, s.Facts.Resolved, most)
		}
	}
	if statuses == 0 {
		t.Error("a2 sent no regular status")
	}

	resolved := n.sites[0].Resolved()
	withoutReport := &gossip.Status{Facts: gossip.Facts{Resolved: resolved}}
	if got := withoutReport.AckedThrough(len(n.sites)); got != resolved {
		t.Errorf("AckedThrough of a status without a report = %v, want Resolved, %v", got, resolved)
	}
}

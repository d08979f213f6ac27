package gossip_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// wantLag fails the test unless s reports the given lag of its first peer.
func wantLag(t *testing.T, s *site, known bool, here, there uint64) {
	t.Helper()
	got := s.PeerLags()[0]
	if got.Known != known || got.MissingHere != here || got.MissingThere != there || got.AckedThrough.IsZero() == known {
		t.Errorf("the lag at %s is %+v, want known %v, %d writes missing here and %d there", s.peer.ID, got, known, here, there)
	}
}

func TestPeerLagCountsMissingWrites(t *testing.T) {
	n := newCluster(t, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.run(time.Second)
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool { return isLogBatch(m) }
	n.write(a, "x", 1)
	n.write(a, "y", 1)
	n.write(b, "z", 1)
	n.run(time.Second)
	wantLag(t, a, true, 1, 2)
	wantLag(t, b, true, 2, 1)

	n.lose = partition("a1", "b1")
	n.run(11 * time.Second)
	wantLag(t, a, false, 0, 0)

	n.lose = nil
	n.run(time.Minute)
	wantLag(t, a, true, 0, 0)
}

// A status usually names only the origins that have moved. Without the full status that begins a
// connection, a peer that has every write would seem to lack the older ones.
func TestPeerLagNeedsTheWholeVector(t *testing.T) {
	n := newCluster(t, "a1", "a2")
	a := n.sites[0]
	n.write(n.sites[1], "x", 1) // a write of a1 would be confirmed in an answer
	n.run(2 * time.Second)
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
		s, isStatus := m.(*gossip.Status)
		return from == "a2" && isStatus && s.Full
	}
	n.connect(a)
	n.run(2 * time.Second)
	wantLag(t, a, false, 0, 0)

	n.lose = nil
	n.run(2 * time.Second)
	wantLag(t, a, true, 0, 0)
}

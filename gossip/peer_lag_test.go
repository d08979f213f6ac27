package gossip_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// checkPeerLag fails the test unless s knows the lag of its only peer, and counts the given missing
// writes.
func checkPeerLag(t *testing.T, s *site, missingHere, missingThere uint64) {
	t.Helper()
	got := s.PeerLags()[0]
	if got.Resolved.IsZero() || got.AckedThrough.Compare(got.Resolved) < 0 {
		t.Errorf("%s knows the timestamps %v and %v of its peer, want both, in order", s.peer.ID, got.Resolved, got.AckedThrough)
	}
	want := gossip.PeerLag{
		Peer:         got.Peer,
		Known:        true,
		MissingHere:  missingHere,
		MissingThere: missingThere,
		Resolved:     got.Resolved,
		AckedThrough: got.AckedThrough,
	}
	if got != want {
		t.Errorf("the lag at %s is %+v, want %+v", s.peer.ID, got, want)
	}
}

// checkPeerLagUnknown fails the test unless s reports nothing about its only peer.
func checkPeerLagUnknown(t *testing.T, s *site) {
	t.Helper()
	if got := s.PeerLags()[0]; got != (gossip.PeerLag{Peer: got.Peer}) {
		t.Errorf("the lag at %s is %+v, want it unknown", s.peer.ID, got)
	}
}

func TestPeerLagCountsMissingWrites(t *testing.T) {
	n := newCluster(t, "a1", "b1")
	a, b := n.sites[0], n.sites[1]
	n.run(time.Second)
	n.lose = loseLogBatches
	n.write(a, "x", 1)
	n.write(a, "y", 1)
	n.write(b, "z", 1)
	n.run(time.Second)
	checkPeerLag(t, a, 1, 2)
	checkPeerLag(t, b, 2, 1)

	n.lose = partition("a1", "b1")
	n.run(11 * time.Second) // a version vector counts as known for 10 s
	checkPeerLagUnknown(t, a)

	n.lose = nil
	n.run(time.Minute)
	checkPeerLag(t, a, 0, 0)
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
	checkPeerLagUnknown(t, a)

	n.lose = nil
	n.run(2 * time.Second)
	checkPeerLag(t, a, 0, 0)
}

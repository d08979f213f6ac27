package gossip_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/store"
)

// connectBoth connects a and b to each other.
func (n *net) connectBoth(a, b *site) {
	a.PeerUp(n.now, b.peer)
	b.PeerUp(n.now, a.peer)
}

// A member is partitioned from another member, which writes. It then meets nodes of a foreign
// cluster with the same name. Its gap must remain, neither cluster may accept the other's writes,
// and the member must still ignore the foreign nodes after a restart.
func TestForeignClusterIsNotBelieved(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a, away := n.sites[0], n.sites[2]
	n.write(a, "ours", 10)
	n.run(5 * time.Second) // both clusters reach the same epoch number
	n.lose = isolate("a3")
	missing := n.write(away, "missing", 10)
	checkStillMissing := func(s *site) {
		t.Helper()
		if resolved := s.Resolved(); resolved.Compare(missing.Version.Timestamp) >= 0 {
			t.Errorf("Resolved of %s is %v, but it lacks a write at %v", s.peer.ID, resolved, missing.Version.Timestamp)
		}
	}

	b, c := n.add("b1"), n.add("b2")
	b.Membership().Bootstrap()
	n.connectBoth(b, c)
	n.run(5 * time.Second)
	if got := len(b.Membership().Epoch().Members); got != 2 {
		t.Fatalf("the other cluster has %d members, want 2", got)
	}
	for _, s := range []*site{b, c} {
		n.connectBoth(a, s)
		n.connectBoth(n.sites[1], s)
	}
	n.run(2 * time.Second)
	checkStillMissing(a)
	n.write(b, "theirs", 10)
	n.run(2 * time.Second)
	for s, key := range map[*site]string{a: "theirs", b: "ours"} {
		if s.replica.entries[keyOf(key)] != nil {
			t.Errorf("%s holds %q of the other cluster", s.peer.ID, key)
		}
	}
	for s, want := range map[*site][]gossip.Peer{a: {b.peer, c.peer}, b: {a.peer, n.sites[1].peer}} {
		if got := s.Foreign(); !slices.Equal(got, want) {
			t.Errorf("Foreign of %s = %v, want %v", s.peer.ID, got, want)
		}
	}
	n.restart(n.sites[1])
	n.run(2 * time.Second)
	checkStillMissing(n.sites[1])
	a.PeerDown(n.now, b.peer.ID)
	if got := a.Foreign(); !slices.Equal(got, []gossip.Peer{c.peer}) {
		t.Errorf("after b1 has disconnected, Foreign of a = %v, want b2 alone", got)
	}
}

// Two nodes connect before either has a cluster, and then join different ones.
func TestNewMembersOfTwoClustersSeparate(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	a, b := n.add("a1"), n.add("b1")
	a.Membership().Bootstrap()
	b.Membership().Bootstrap()
	x, y := n.add("x1"), n.add("y1")
	n.connectBoth(x, y)
	n.run(time.Second)
	n.connectBoth(a, x)
	n.connectBoth(b, y)
	n.run(5 * time.Second)
	if x.Membership().Epoch().Cluster == y.Membership().Epoch().Cluster {
		t.Fatal("x1 and y1 joined the same cluster, want different ones")
	}
	for _, s := range []*site{x, y} {
		if got := s.Foreign(); len(got) != 1 {
			t.Errorf("Foreign of %s = %v, want the node that it had met before", s.peer.ID, got)
		}
	}
}

// A node remembers at most MaxMembers foreign nodes. It never evicts one, because it would then
// accept that node's messages.
func TestForeignNodesAreBounded(t *testing.T) {
	n := newCluster(t, "a1")
	a := n.sites[0]
	most := gossip.DefaultConfig().Membership.MaxMembers
	history := clonecheck.History{Cluster: 7}
	for i := range most {
		if err := a.VerifyDisk(store.NodeID(fmt.Sprint("b", i)), history); err != nil {
			t.Fatal(err)
		}
	}
	if a.VerifyDisk("one more", history) == nil {
		t.Errorf("a accepts %d foreign nodes, want at most %d", most+1, most)
	}
	a.PeerUp(n.now, gossip.Peer{ID: "b0", Region: "b"})
	if got := a.Foreign(); len(got) != 1 {
		t.Errorf("Foreign of a = %v, want b0", got)
	}
}

// recoverWithout destroys the sites in lost, and has the first site recover the cluster.
func (n *net) recoverWithout(lost ...store.NodeID) {
	n.sites = slices.DeleteFunc(n.sites, func(s *site) bool { return slices.Contains(lost, s.peer.ID) })
	for _, s := range n.sites {
		for _, id := range lost {
			s.PeerDown(n.now, id)
		}
	}
	n.sites[0].Membership().Recover(n.now.Mono, lost)
}

// connectAs connects other to s, and states that other belongs to the given cluster.
func (n *net) connectAs(s, other *site, cluster uint64) {
	n.t.Helper()
	if err := s.VerifyDisk(other.peer.ID, clonecheck.History{Cluster: cluster}); err != nil {
		n.t.Fatal(err)
	}
	n.connectBoth(s, other)
}

// A replacement hears of a recovery before one of the survivors does, to which it therefore seems
// foreign at first.
func TestSurvivorAcceptsReplacementThatWasAheadOfIt(t *testing.T) {
	n := newCluster(t, "a1", "a2", "b1", "b2")
	first, late := n.sites[0], n.sites[1]
	old := first.Membership().Epoch().Cluster
	lost := []store.NodeID{"b1", "b2"}
	isLost := func(from, to store.NodeID, _ gossip.Message) bool {
		return slices.Contains(lost, from) || slices.Contains(lost, to)
	}
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		return isLost(from, to, m) || (to == late.peer.ID && isDecided(m))
	}
	n.recoverWithout(lost...)
	n.until("a1 has recovered the cluster", func() bool { return first.Membership().Epoch().Cluster != old })

	replacement := n.add("b3")
	n.connectBoth(first, replacement)
	n.connectAs(late, replacement, first.Membership().Epoch().Cluster)
	if got := late.Foreign(); len(got) != 1 {
		t.Fatalf("before a2 knows of the recovery, its foreign nodes are %v, want b3", got)
	}

	n.lose = isLost
	n.awaitAdmission()
	if got := late.Foreign(); len(got) > 0 {
		t.Errorf("after the recovery, the foreign nodes of a2 are %v, want none", got)
	}
	n.write(late, "k", 10)
	n.settle() // no time passes, so only a push can deliver the write
	n.checkCoveredByAll(late.origin, 1)
}

// A node of another cluster loses its disk, and reconnects before its old connection has timed out.
func TestForeignNodeThatReturnsEmptyIsNoLongerReminded(t *testing.T) {
	n := newCluster(t, "a1")
	a, b := n.sites[0], n.add("b1")
	const otherCluster, noCluster = 7, 0
	n.connectAs(a, b, otherCluster)
	n.connectAs(a, b, noCluster)
	n.awaitAdmission()
	if got := a.Foreign(); len(got) > 0 {
		t.Errorf("the foreign nodes of a1 are %v, want none", got)
	}
	n.run(5 * time.Second)
	n.sent = nil
	n.run(10 * time.Second)
	if slices.ContainsFunc(n.sent, func(m sent) bool { return isDecided(m.Message) }) {
		t.Error("a1 still sends its epoch to b1, long after b1 has joined")
	}
}

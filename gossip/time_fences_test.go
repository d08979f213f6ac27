package gossip_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// A member whose clock is an hour ahead reports timestamps that are an hour ahead. Members with
// correct clocks ignore them, and everything that would follow from them.
func TestFutureClaimsAreIgnored(t *testing.T) {
	for name, claim := range map[string]func(s *gossip.Status, ahead clock.Timestamp){
		"resolved": func(s *gossip.Status, ahead clock.Timestamp) { s.Facts.Resolved = ahead },
		"stable":   func(s *gossip.Status, ahead clock.Timestamp) { s.Facts.Stable = ahead },
		"closed": func(s *gossip.Status, ahead clock.Timestamp) {
			if s.Progress != nil {
				report := *s.Progress
				report.Closed = ahead
				s.Progress = &report
			}
		},
	} {
		n := newCluster(t, "a1", "a2", "a3")
		a := n.sites[0]
		a.replica.events = nil
		n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
			if s, ok := m.(*gossip.Status); ok && from == "a2" {
				claim(s, clock.Timestamp{Wall: n.now.Wall + int64(time.Hour)})
			}
			return false
		}
		n.run(5 * time.Second)
		latest := clock.Later(a.Resolved(), a.Stable())
		for _, m := range a.Progress() {
			latest = clock.Later(latest, m.AckedThrough)
		}
		if ahead := n.now.Ahead(latest); ahead > time.Second {
			t.Errorf("%s an hour ahead: a member believes a timestamp that is %v ahead", name, ahead)
		}
		if a.replica.count("snapshot_needed") > 0 {
			t.Errorf("%s an hour ahead: a member takes a snapshot", name)
		}
	}
}

// disconnect breaks the connections between id and all others.
func (n *net) disconnect(id store.NodeID) {
	for _, s := range n.sites {
		if s.peer.ID != id {
			s.PeerDown(n.now, id)
			n.site(id).PeerDown(n.now, s.peer.ID)
		}
	}
}

// A fenced member is removed once all members have been up for a while. An absent member may hold
// writes that the fenced one made before its clock ran ahead.
func TestFencedMemberIsRemovedOnceAllAreConnected(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3", "a4")
	a := n.sites[0]
	removed := func() bool {
		_, removed := a.Membership().Epoch().WasRemoved("a4")
		return removed
	}
	n.disconnect("a3")
	n.site("a4").SetFenced(true)
	n.run(30 * time.Second)
	if removed() {
		t.Fatal("a fenced member was removed while another one was away")
	}
	for _, s := range n.sites {
		n.connect(s)
	}
	n.run(n.cfg.Membership.Silence - time.Second)
	if removed() {
		t.Error("a fenced member was removed as soon as all were up, want a delay")
	}
	n.until("the fenced member is removed", removed)
}

// A fenced majority cannot be removed while the other members are disconnected. Its members resume
// by themselves once the clocks have caught up.
func TestMajorityFenced(t *testing.T) {
	tests := []struct {
		name   string
		fenced []store.NodeID
		away   []store.NodeID
		want   bool
	}{
		{"all are fenced", []store.NodeID{"a1", "a2", "a3"}, nil, true},
		{"the third one is away", []store.NodeID{"a1", "a2"}, []store.NodeID{"a3"}, true},
		{"the third one runs", []store.NodeID{"a1", "a2"}, nil, false},
		{"the others are away", []store.NodeID{"a1"}, []store.NodeID{"a2", "a3"}, false},
	}
	for _, tt := range tests {
		n := newCluster(t, "a1", "a2", "a3")
		for _, id := range tt.away {
			n.disconnect(id)
		}
		for _, id := range tt.fenced {
			n.site(id).SetFenced(true)
		}
		n.run(time.Second)
		if got := n.sites[0].MajorityFenced(); got != tt.want {
			t.Errorf("%s: MajorityFenced = %v, want %v", tt.name, got, tt.want)
		}
	}
}

// All members ask each other whether they are fenced too, so the responses must be short.
func TestOnlyFencedMemberIsAskedForFullStatus(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	asker := n.sites[0]
	running := n.sites[1]
	fenced := n.sites[2]
	fenced.SetFenced(true)
	n.sent = nil
	n.run(n.cfg.Membership.Silence)
	isFull := func(s *gossip.Status) bool { return s.Full }
	if n.countStatuses(fenced, asker, isFull) == 0 {
		t.Error("the fenced member sent no full status")
	}
	if got := n.countStatuses(running, asker, isFull); got > 0 {
		t.Errorf("a running member sent %d full statuses, want none", got)
	}
}

// A fenced member may be stuck in a snapshot, and so never say which writes of a lost member it
// has. Ballots for the lost member alone would fail, and each failure would restart the wait for
// the removal of the fenced one.
func TestLostMemberIsRemovedTogetherWithFencedOne(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3", "a4", "a5")
	a := n.sites[0]
	n.run(30 * time.Second) // the grantors settle
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if vote, ok := m.(*gossip.MembershipMessage); ok && from == "a4" {
			vote.Timestamp = clock.Timestamp{} // its promises list no writes
		}
		return from == "a5" || to == "a5"
	}
	n.disconnect("a5")
	n.site("a4").SetFenced(true)
	n.run(2 * n.cfg.Membership.Silence)
	before := a.Membership().Epoch().Number
	if err := a.Forget(n.now, []store.NodeID{"a5"}, false); err != nil {
		t.Fatal(err)
	}
	n.run(time.Minute)
	for _, id := range []store.NodeID{"a4", "a5"} {
		if r, removed := a.Membership().Epoch().WasRemoved(id); r.Epoch != before+1 {
			t.Errorf("%s: removed = %v in epoch %d, want a removal in epoch %d", id, removed, r.Epoch, before+1)
		}
	}
}

// A member is fenced and needs a snapshot, so it neither receives nor sends writes. The others
// remove it without waiting for its writes.
func TestFencedMemberThatNeedsASnapshotIsRemoved(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	fenced := n.site("a3")
	n.lose = func(from, to store.NodeID, m gossip.Message) bool { return isLogBatch(m) || losePages(from, to, m) }
	n.write(fenced, "unshared", 10)
	n.deliver("a1", "a3", stableAboveResolved(fenced))
	fenced.SetFenced(true)
	n.run(30 * time.Second)
	if _, removed := n.site("a1").Membership().Epoch().WasRemoved("a3"); !removed {
		t.Error("the fenced member was not removed")
	}
}

// A recovery waits for that snapshot. The other member cannot remove the fenced one here, because
// the votes are lost.
func TestFencedMemberFinishesItsSnapshot(t *testing.T) {
	n := newClusterWith(t, gcConfig(), "a1")
	a := n.sites[0]
	large := n.writeLarge(a, "large", 3)
	n.run(3 * time.Second)
	n.lose = losePages
	fenced := n.join("a2")
	n.until("a2 needs a snapshot", func() bool { return fenced.Membership().IsMember() && fenced.NeedsSnapshot() })
	fenced.SetFenced(true)
	fenced.SetReadOnly(true)
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool { return isMembership(m) }
	n.run(10 * time.Second)
	if fenced.replica.entries[large.Key] != nil {
		t.Fatal("the snapshot went on although the disk is full")
	}

	fenced.SetReadOnly(false)
	n.until("a2 has the value", func() bool { return fenced.hasSnapshot() && fenced.replica.entries[large.Key] == large })
	later := n.write(a, "later", 10)
	n.run(3 * time.Second)
	if fenced.replica.entries[later.Key] != nil {
		t.Error("the fenced member accepts entries after its snapshot")
	}
}

// Members tell only their neighbors that they are fenced.
func TestAllFencedIsKnownBeyondNeighbors(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3", "b1", "b2", "b3")
	n.run(30 * time.Second)
	for _, s := range n.sites {
		s.SetFenced(true)
	}
	n.run(time.Second)
	for _, s := range n.sites {
		if !s.MajorityFenced() {
			t.Errorf("%s does not know that all members are fenced", s.peer.ID)
		}
	}
}

// The only grantor of a region asks to leave, and is fenced. It cannot consent to its removal any
// more, so it has to count as fenced.
func TestFencedGrantorLeaves(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	grantor := n.site("c1")
	grantor.SetFenced(true)
	n.join("c2")
	n.until("c2 is admitted", func() bool { return len(grantor.Membership().Epoch().Members) == 4 })
	n.disconnect("b1") // which postpones the removal until the request is no longer held back
	grantor.Membership().Leave(n.now.Mono)
	n.run(20 * time.Second)
	for _, s := range n.sites {
		n.connect(s)
	}
	before := grantor.Membership().Epoch().Number
	n.run(30 * time.Second)
	if r, removed := n.site("a1").Membership().Epoch().WasRemoved("c1"); r.Epoch != before+1 {
		t.Errorf("removed = %v in epoch %d, want a removal in epoch %d", removed, r.Epoch, before+1)
	}
}

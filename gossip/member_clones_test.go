package gossip_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// historyOf returns the history of a disk whose boots had the given nonces.
func historyOf(nonces ...uint64) (history clonecheck.History) {
	for _, nonce := range nonces {
		history = history.Next(nonce)
	}
	return history
}

// A peer remembers a member's disk until an epoch removes the member, even if the peer restarts.
func TestCopyIsRejected(t *testing.T) {
	n := newCluster(t, "a1", "a2", "b1")
	p := n.sites[1]
	first, copied := historyOf(1, 2), historyOf(1, 3)
	if err := p.VerifyDisk("a1", first); err != nil {
		t.Fatalf("VerifyDisk of the first boot: %v", err)
	}
	n.settle()
	boots, changed := p.SaveBoots()
	if !changed {
		t.Fatal("SaveBoots reports no change after the first boot of a1")
	}
	if len(boots) != 1 || boots[0].Boot != first.Last() {
		t.Fatalf("SaveBoots = %v, want only the boot of a1", boots)
	}
	p.replica.boots = boots
	n.restart(p)
	for range 2 { // the second time, the peer has accepted the next boot
		if err := p.VerifyDisk("a1", copied); !errors.Is(err, clonecheck.ErrOtherDisk) {
			t.Errorf("VerifyDisk of a copy = %v, want ErrOtherDisk", err)
		}
		if err := p.VerifyDisk("a1", first.Next(4)); err != nil {
			t.Errorf("VerifyDisk of the next boot: %v", err)
		}
	}

	if _, err := n.sites[2].Membership().Epoch().Find("a1"); err != nil {
		t.Fatal(err)
	}
	n.run(time.Second)
	n.lose = isolate("a1")
	n.run(time.Second)
	p.Membership().SetSwitchedOff([]store.NodeID{"a1"})
	n.forget(p, "a1")
	n.run(5 * time.Second)
	if err := p.VerifyDisk("a1", copied); err != nil {
		t.Errorf("VerifyDisk of a copy after the node was removed: %v", err)
	}
}

// The recorded boot of a non-member is kept when the node becomes a member.
func TestBootOfNewMemberIsKnown(t *testing.T) {
	n := newCluster(t, "a1", "a2")
	p := n.sites[0]
	if err := p.VerifyDisk("b1", historyOf(1)); err != nil {
		t.Fatal(err)
	}
	n.join("b1")
	n.awaitAdmission()
	if err := p.VerifyDisk("b1", historyOf(2)); !errors.Is(err, clonecheck.ErrOtherDisk) {
		t.Errorf("VerifyDisk of a copy of a new member = %v, want ErrOtherDisk", err)
	}
}

// A node that meets more than MaxMembers non-members forgets the former ones.
func TestNonMembersAreBounded(t *testing.T) {
	for _, tt := range []struct {
		others int
		want   error
	}{{2, clonecheck.ErrOtherDisk}, {3, nil}} {
		cfg := gossip.DefaultConfig()
		cfg.Membership.MaxMembers = 3
		n := newUnclustered(t, cfg, "a1")
		n.sites[0].Membership().Bootstrap()
		if err := n.sites[0].VerifyDisk("b1", historyOf(1)); err != nil {
			t.Fatal(err)
		}
		for i := range tt.others {
			if err := n.sites[0].VerifyDisk(store.NodeID(fmt.Sprint("other", i)), historyOf(1)); err != nil {
				t.Fatal(err)
			}
		}
		n.join("b1")
		n.awaitAdmission()
		if err := n.sites[0].VerifyDisk("b1", historyOf(2)); !errors.Is(err, tt.want) {
			t.Errorf("VerifyDisk of a copy with %d other non-members = %v, want %v", tt.others, err, tt.want)
		}
	}
}

// A disk without the timestamps that its node has closed is old, or a copy.
func TestOldDiskIsDetected(t *testing.T) {
	for _, tt := range []struct {
		name string
		back int64 // the age of the disk, in nanoseconds
		want error
	}{
		{"the current disk is accepted", 0, nil},
		{"a disk that is an hour old is refused", int64(time.Hour), clonecheck.ErrOtherDisk},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newCluster(t, "a1", "a2", "b1")
			a, p := n.sites[0], n.sites[1]
			var statuses []*gossip.Status
			n.lose = func(from, to store.NodeID, m gossip.Message) bool {
				if s, ok := m.(*gossip.Status); ok && from == p.peer.ID && to == a.peer.ID && s.Full {
					statuses = append(statuses, s)
				}
				return to == a.peer.ID
			}
			a.replica.last -= clock.Time(tt.back)
			n.restart(a)
			n.settle()
			if len(statuses) == 0 {
				t.Fatal("a restarted node got no full status")
			}
			if err := a.Receive(n.now, p.peer.ID, statuses[0]); !errors.Is(err, tt.want) {
				t.Errorf("Receive of the status of %s = %v, want %v", p.peer.ID, err, tt.want)
			}
		})
	}
}

// A node promises nothing until others have checked its disk.
func TestNoPromiseBeforeCloneCheck(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a := n.sites[0]
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return to == a.peer.ID && isStatus(m) }
	n.restart(a)
	promised := func() (granted, voted bool) {
		for _, s := range n.sent {
			if s.From != a.peer.ID {
				continue
			}
			switch m := s.Message.(type) {
			case *gossip.LeaseMessage:
				if m.Step == lease.Reply && m.Granted {
					granted = true
				}
			case *gossip.MembershipMessage:
				if m.Step == membership.Promise || m.Step == membership.Accepted {
					voted = true
				}
			}
		}
		return granted, voted
	}
	n.sent = nil
	n.run(4 * time.Second)
	n.forget(n.sites[1], "a3")
	n.run(time.Second)
	if granted, voted := promised(); granted || voted {
		t.Errorf("before its clone check, the node granted a lease: %v, and voted: %v; want neither", granted, voted)
	}
	n.lose = nil
	n.run(10 * time.Second)
	if granted, voted := promised(); !granted || !voted {
		t.Errorf("after its clone check, the node granted a lease: %v, and voted: %v; want both", granted, voted)
	}
}

// A member restarts, and misses the first full statuses of the only other member. It must ask
// again, because it votes only after such a status, and an admission needs its vote.
func TestRestartedMemberRepeatsItsCloneCheck(t *testing.T) {
	n := newCluster(t, "a1", "a2")
	a, other := n.sites[0], n.sites[1]
	n.lose = func(_, to store.NodeID, m gossip.Message) bool {
		status, ok := m.(*gossip.Status)
		return ok && status.Full && to == a.peer.ID
	}
	n.restart(a)
	n.run(4 * time.Second) // a regular status brings the wall clock, so nothing else calls for a full one
	n.lose = nil
	n.join("a3")
	n.until("the newcomer is admitted", func() bool { return len(other.Membership().Epoch().Members) == 3 })
}

// The only grantor of a region is removed and then restarts, perhaps on an old disk. No member
// remembers its closed timestamp, so it must not give itself the region's lease.
func TestRemovedNodeHoldsNoLease(t *testing.T) {
	n := newCluster(t, "a1", "a2", "b1")
	a := n.sites[0]
	decide := func(change func(*membership.Epoch)) {
		next := *a.Membership().Epoch()
		next.Number++
		next.Members = slices.Clone(next.Members)
		next.GrantorSets = slices.Clone(next.GrantorSets)
		change(&next)
		n.deliver("b1", a.peer.ID, decided(next))
	}
	decide(func(e *membership.Epoch) {
		e.GrantorSets[0] = membership.GrantorSet{Region: a.peer.Region, Grantors: []store.NodeID{a.peer.ID}, Epoch: e.Number}
	})
	n.until("a1 holds its region's lease", func() bool { return a.Lease().Valid(n.now) })
	n.lose = loseAll
	n.restart(a)
	n.until("a1 holds its region's lease again", func() bool { return a.Lease().Valid(n.now) })
	decide(func(e *membership.Epoch) { e.Members = e.Members[1:] })
	n.run(20 * time.Millisecond)
	if a.Membership().IsMember() {
		t.Error("a1 is still a member")
	}
	if a.Lease().Valid(n.now) {
		t.Error("a1 holds a lease after its removal")
	}
}

// A disk was copied while its node ran. The timestamps that the node has closed since reveal the
// copy.
func TestCopyOfRunningNodeIsDetected(t *testing.T) {
	n := newCluster(t, "a1", "a2", "b1")
	a, p := n.sites[0], n.sites[1]
	bound := a.replica.last
	n.run(2 * time.Second)
	saved := gossip.SavedState{Membership: a.replica.hardState, ClosedBound: clock.Timestamp{Wall: bound}}
	copied := gossip.NewEngine(a.peer, n.cfg, fixedRand, newReplica(n), saved)
	copied.PeerUp(n.now, p.peer)
	var status *gossip.Status
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if s, ok := m.(*gossip.Status); ok && from == p.peer.ID && to == a.peer.ID && s.Full {
			status = s
		}
		return false
	}
	p.PeerUp(n.now, a.peer)
	n.settle()
	if status == nil {
		t.Fatal("a2 sent no full status")
	}
	if err := copied.Receive(n.now, p.peer.ID, status); !errors.Is(err, clonecheck.ErrOtherDisk) {
		t.Errorf("Receive at a copy of a running node = %v, want ErrOtherDisk", err)
	}
}

// Members that know the original reject a node on a copied disk. If that node is alone in its
// region, only the rejection keeps it from holding the region's lease.
func TestRefusedNodeHoldsNoLease(t *testing.T) {
	n := newCluster(t, "a1", "b1", "b2")
	a := n.sites[0]
	n.until("a1 holds its region's lease", func() bool { return a.Lease().Valid(n.now) })
	for range 3 {
		a.RefusedByPeer(n.now)
		n.run(2 * time.Second)
		if a.Lease().Valid(n.now) {
			t.Fatal("a1 holds its region's lease 2 s after a peer rejected it")
		}
	}
	n.until("a1 holds its region's lease again", func() bool { return a.Lease().Valid(n.now) })
}

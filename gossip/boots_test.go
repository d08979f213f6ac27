package gossip_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// historyOf returns the history of a disk whose boots had the given nonces.
func historyOf(nonces ...uint64) (history bootcheck.History) {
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
	if !changed || len(boots) != 1 || boots[0].Boot != first.Last() {
		t.Fatalf("SaveBoots = %v, %v, want the boot of a1", boots, changed)
	}
	p.replica.boots = boots
	n.restart(p)
	for range 2 {
		if err := p.VerifyDisk("a1", copied); !errors.Is(err, bootcheck.ErrOtherDisk) {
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
	n.lose = around("a1")
	n.run(time.Second)
	p.Membership().SetSwitchedOff([]store.NodeID{"a1"})
	if err := p.Membership().Forget(n.now.Mono, []store.NodeID{"a1"}, true); err != nil {
		t.Fatal(err)
	}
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
	if err := p.VerifyDisk("b1", historyOf(2)); !errors.Is(err, bootcheck.ErrOtherDisk) {
		t.Errorf("VerifyDisk of a copy of a new member = %v, want ErrOtherDisk", err)
	}
}

// A node that meets more than MaxMembers non-members forgets the former ones.
func TestNonMembersAreBounded(t *testing.T) {
	for _, tt := range []struct {
		others int
		want   error
	}{{2, bootcheck.ErrOtherDisk}, {3, nil}} {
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
		{"a disk that is an hour old is refused", int64(time.Hour), bootcheck.ErrOtherDisk},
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
			a.replica.last -= tt.back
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
func TestNoPromiseBeforeBootCheck(t *testing.T) {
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
	if err := n.sites[1].Membership().Forget(n.now.Mono, []store.NodeID{"a3"}, true); err != nil {
		t.Fatal(err)
	}
	n.run(time.Second)
	if granted, voted := promised(); granted || voted {
		t.Errorf("before its boot check, the node granted a lease: %v, and voted: %v; want neither", granted, voted)
	}
	n.lose = nil
	n.run(10 * time.Second)
	if granted, voted := promised(); !granted || !voted {
		t.Errorf("after its boot check, the node granted a lease: %v, and voted: %v; want both", granted, voted)
	}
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
	if a.Membership().IsMember() || a.Lease().Valid(n.now) {
		t.Errorf("a1 is a member: %v, and holds a lease: %v; want neither", a.Membership().IsMember(), a.Lease().Valid(n.now))
	}
}

// duplicates are two nodes on copies of one disk. Each other site is connected to one of them.
type duplicates struct {
	*net
	t           *testing.T
	both        [2]*site
	ended       [2]bool // the duplicate has been refused and has shut down
	histories   [2]bootcheck.History
	connected   map[store.NodeID]int // for each other site, the index of the duplicate that it is connected to
	partitioned bool                 // the other sites cannot reach each other
}

// connectTo connects peer to a duplicate in place of the other one, if peer accepts its disk.
func (w *duplicates) connectTo(peer *site, i int) {
	if w.ended[i] {
		return
	}
	if err := peer.VerifyDisk(w.both[i].peer.ID, w.histories[i]); err != nil {
		w.ended[i] = true
		return
	}
	w.connected[peer.peer.ID] = i
	peer.PeerUp(w.now, w.both[i].peer)
	w.both[i].PeerUp(w.now, peer.peer)
}

func (w *duplicates) run(d time.Duration) {
	w.t.Helper()
	for end := w.now.Mono + d; w.now.Mono < end; {
		w.advanceClocks()
		for w.deliver() {
		}
		w.check()
	}
}

// deliver makes each site send once, and reports whether anything arrived.
func (w *duplicates) deliver() bool {
	w.t.Helper()
	arrived := false
	send := func(s *site, route func(to store.NodeID) *site) {
		if err := s.Tick(w.now); err != nil {
			w.t.Fatal(err)
		}
		s.replica.save(s.peer.ID, s.Engine)
		out, err := s.TakeMessages()
		if err != nil {
			w.t.Fatal(err)
		}
		for _, env := range out {
			to := route(env.To)
			if to == nil {
				continue
			}
			arrived = true
			if err := to.Receive(w.now, s.peer.ID, env.Message); errors.Is(err, bootcheck.ErrOtherDisk) {
				w.ended[slices.Index(w.both[:], to)] = true
			} else if err != nil {
				w.t.Fatal(err)
			}
		}
	}
	for i, s := range w.both {
		if !w.ended[i] {
			send(s, func(to store.NodeID) *site {
				if j, up := w.connected[to]; !up || j != i {
					return nil
				}
				return w.site(to)
			})
		}
	}
	for _, s := range w.sites {
		send(s, func(to store.NodeID) *site {
			i, up := w.connected[s.peer.ID]
			switch {
			case to != w.both[0].peer.ID && !w.partitioned:
				return w.site(to)
			case to != w.both[0].peer.ID || !up || w.ended[i]:
				return nil
			}
			return w.both[i]
		})
	}
	return arrived
}

// check fails the test if a site's resolved timestamp passes a write that only another site holds.
func (w *duplicates) check() {
	w.t.Helper()
	for _, s := range w.sites {
		for _, e := range w.wrote {
			held := func(s *site) bool { return s.replica.vector.At(e.Version.Origin) >= e.Seq }
			if e.Version.Timestamp.Compare(s.Resolved()) <= 0 && !held(s) && slices.ContainsFunc(w.sites, held) {
				w.t.Fatalf("at %v Resolved of %s is %v and passes write %d of %v, stamped %v",
					w.now.Mono, s.peer.ID, s.Resolved(), e.Seq, e.Version.Origin, e.Version.Timestamp)
			}
		}
	}
}

// Two nodes run on copies of one disk, made while its node was down. The scripts vary the order in
// which other members meet them.
func TestTwoCopiesKeepResolvedCorrect(t *testing.T) {
	for script := range 1 << 6 {
		bit := func(i int) int { return (script >> i) & 1 }
		w := &duplicates{net: newCluster(t, "a1", "a2", "b1"), t: t, connected: map[store.NodeID]int{}, partitioned: bit(5) == 1}
		a, p, q := w.sites[0], w.sites[1], w.sites[2]
		w.net.write(a, "before", 10)
		w.net.run(2 * time.Second)
		for _, s := range []*site{p, q} {
			if err := s.VerifyDisk(a.peer.ID, historyOf(1)); err != nil {
				t.Fatal(err)
			}
			s.PeerDown(w.now, a.peer.ID)
		}
		w.sites = w.sites[1:]

		for i := range w.both {
			r := newReplica(w.net)
			r.vector = a.replica.vector.Clone()
			r.hardState = a.replica.hardState
			r.last = a.replica.last
			r.progress = a.replica.progress
			r.rows = cloneRows(a.replica.rows)
			r.entries = maps.Clone(a.replica.entries)
			w.both[i] = &site{replica: r, peer: a.peer}
			w.both[i].origin.Incarnation.Nonce = uint32(100 * (i + 1))
			w.net.start(w.both[i])
			w.histories[i] = historyOf(1, uint64(100+i))
		}

		steps := []func(){
			func() { w.connectTo(p, bit(0)) },
			func() { w.connectTo(q, bit(1)) },
			func() { w.connectTo(p, bit(2)) },
			func() { w.connectTo(q, bit(3)) },
			func() { w.connectTo(p, bit(4)); w.partitioned = false },
			func() { w.connectTo(p, 0); w.connectTo(q, 0) },
			func() { w.connectTo(p, 1); w.connectTo(q, 1) },
		}
		for _, step := range steps {
			step()
			for k := range 5 {
				for i, s := range w.both {
					if !w.ended[i] {
						w.net.write(s, fmt.Sprint("key", i, k), 10)
					}
				}
				w.run(200 * time.Millisecond)
			}
		}
		if !w.ended[0] && !w.ended[1] {
			t.Errorf("script %06b: both copies keep running", script)
		}
	}
}

func cloneRows(rows map[store.Origin]map[uint64]store.Row) map[store.Origin]map[uint64]store.Row {
	all := map[store.Origin]map[uint64]store.Row{}
	for o, r := range rows {
		all[o] = maps.Clone(r)
	}
	return all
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
	if err := copied.Receive(n.now, p.peer.ID, status); !errors.Is(err, bootcheck.ErrOtherDisk) {
		t.Errorf("Receive at a copy of a running node = %v, want ErrOtherDisk", err)
	}
}

// Members that know the original reject a node on a copied disk. If that node is alone in its
// region, only the rejection keeps it from holding the region's lease.
func TestDeferredNodeHoldsNoLease(t *testing.T) {
	n := newCluster(t, "a1", "b1", "b2")
	a := n.sites[0]
	n.until("a1 holds its region's lease", func() bool { return a.Lease().Valid(n.now) })
	for range 3 {
		a.Deferred(n.now)
		n.run(2 * time.Second)
		if a.Lease().Valid(n.now) {
			t.Fatal("a1 holds its region's lease 2 s after a peer rejected it")
		}
	}
	n.until("a1 holds its region's lease again", func() bool { return a.Lease().Valid(n.now) })
}

package gossip_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// reportIn returns the progress report in m, or nil if there is none.
func reportIn(m gossip.Message) *progress.Report {
	if s, ok := m.(*gossip.Status); ok {
		return s.Progress
	}
	return nil
}

// closedItself reports whether the member at the given index, which has sent the report, promises
// in it never to write at or below Report.Closed. Without that promise, the report does not give
// the member's own progress.
func closedItself(report *progress.Report, member int) bool { return !report.Through(member).IsZero() }

func TestResolvedIsUnknownOutsideACluster(t *testing.T) {
	n := newUnclustered(t, gossip.DefaultConfig(), "a1", "b1")
	n.run(time.Second)
	for _, m := range n.sent {
		if c := reportIn(m.Message); c != nil {
			t.Fatalf("%s, which belongs to no cluster, closed %v", m.From, c.Closed)
		}
	}
	for _, s := range n.sites {
		if !s.Resolved().IsZero() {
			t.Errorf("Resolved of %s = %v, want zero: it belongs to no cluster", s.peer.ID, s.Resolved())
		}
	}
}

func TestResolvedFollowsTime(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	for range 20 {
		n.run(n.cfg.StatusInterval / 2)
		for _, s := range n.sites {
			n.checkLag(s, 2*n.cfg.StatusInterval)
			if got := n.lag(s); got < 0 {
				t.Errorf("Resolved of %s is %v ahead of time", s.peer.ID, -got)
			}
		}
	}
}

// A lost write holds back the resolved timestamp of the site that lacks it, and of no other.
func TestResolvedStaysBelowALostWrite(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	a, b, c := n.sites[0], n.sites[1], n.sites[2]
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return to == "c1" && isLogBatch(m) }
	lost := n.write(a, "lost", 10)
	n.run(time.Second)
	n.checkResolved()
	n.checkLag(a, 2*n.cfg.StatusInterval)
	n.checkLag(b, 2*n.cfg.StatusInterval)
	if c.Resolved().Compare(lost.Version.Timestamp) >= 0 {
		t.Fatalf("Resolved of c = %v, want it below the lost write's %v", c.Resolved(), lost.Version.Timestamp)
	}
	n.lose = nil
	n.run(time.Second)
	n.checkCovered(c, a.origin, 1)
	n.checkLag(c, 2*n.cfg.StatusInterval)
}

func TestResolvedOfPartitionedNodeStops(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	n.lose = isolate("c1")
	was := n.sites[2].Resolved()
	n.run(2 * time.Second)
	if got := n.sites[2].Resolved(); got != was {
		t.Errorf("Resolved of c, cut off, went from %v to %v", was, got)
	}
	for _, s := range n.sites[:2] {
		if got := n.lag(s); got < 2*time.Second {
			t.Errorf("Resolved of %s is %v behind, want 2s or more: c is silent", s.peer.ID, got)
		}
	}
	n.lose = nil
	n.run(time.Second)
	for _, s := range n.sites {
		n.checkLag(s, 2*n.cfg.StatusInterval)
	}
}

// Two sites are cut off from each other, and learn of each other's progress through a third.
func TestResolvedComesThroughAThirdNode(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	a, c := n.sites[0], n.sites[2]
	n.lose = partition("a1", "c1")
	n.write(a, "k", 10)
	n.run(2 * time.Second)
	n.checkResolved()
	n.checkCovered(c, a.origin, 1)
	for _, s := range n.sites {
		n.checkLag(s, 3*n.cfg.StatusInterval)
	}
}

// A busy peer is always ahead of this node by the time that its status arrives.
func TestResolvedComesThroughABusyThirdNode(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	a, c := n.sites[0], n.sites[2]
	n.lose = partition("a1", "c1")
	for i := range 500 {
		n.write(a, fmt.Sprint("k", i), 10)
		n.run(10 * time.Millisecond)
		n.checkResolved()
	}
	n.checkLag(c, 6*n.cfg.StatusInterval)
}

// Node c knows only a part of b's version vector, so b's progress does not count there.
func TestResolvedNeedsEveryStatus(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	a, c := n.sites[0], n.sites[2]
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if to != "c1" {
			return false
		}
		s, ok := m.(*gossip.Status)
		return from == "a1" || !ok || len(s.Vector) > 0
	}
	lost := n.write(a, "lost", 10)
	n.run(time.Second)
	n.checkResolved()
	n.checkLag(n.sites[1], 2*n.cfg.StatusInterval)
	if c.Resolved().Compare(lost.Version.Timestamp) >= 0 {
		t.Errorf("Resolved of c = %v, want it below the lost write's %v", c.Resolved(), lost.Version.Timestamp)
	}
}

func TestResolvedOfUnknownEpochIsIgnored(t *testing.T) {
	n := newCluster(t, "a1", "b1")
	b := n.sites[1]
	n.lose = loseAll
	n.write(b, "more than a holds", 10)
	known := b.Membership().Epoch().Number
	was := b.Resolved()
	next := was.Next()
	hash := gossip.HashVector(nil) + gossip.HashStable(n.sites[0].Stable())
	n.deliver("a1", "b1", &gossip.Status{Hash: hash, Facts: gossip.Facts{Resolved: next, Epoch: known + 1}})
	n.settle()
	if got := b.Resolved(); got != was {
		t.Errorf("Resolved = %v, want %v: b has not adopted the epoch of the status", got, was)
	}
	n.deliver("a1", "b1", &gossip.Status{Hash: hash, Facts: gossip.Facts{Resolved: next, Epoch: known}})
	n.settle()
	if got := b.Resolved(); got != next {
		t.Errorf("Resolved = %v, want %v, which a sent", got, next)
	}
}

// Node b does not learn of a new member and its write.
func TestClosedOfUnknownEpochIsIgnored(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	b := n.sites[1]
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		return to == "b1" && (isMembership(m) || isLogBatch(m) || from == "d1")
	}
	d := n.join("d1")
	n.run(time.Second)
	if !d.Membership().IsMember() {
		t.Fatal("d was not admitted")
	}
	if known := len(b.Membership().Epoch().Members); known != 3 {
		t.Fatalf("b knows of %d members, want only the first 3", known)
	}
	n.write(d, "hidden", 10)
	for range 20 {
		n.run(n.cfg.StatusInterval / 2)
		n.checkResolved()
	}
	n.lose = nil
	n.run(2 * time.Second)
	n.checkResolved()
	n.checkLag(b, 2*n.cfg.StatusInterval)
}

// All members have accepted an admission that stays undecided for a while.
func TestNothingIsClosedWhileAdmitting(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	a := n.sites[0]
	var minTimestamp clock.Timestamp
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		r, ok := m.(*gossip.MembershipMessage)
		if !ok {
			return false
		}
		if from == "a1" && r.Step == membership.Accept && minTimestamp.IsZero() {
			minTimestamp = r.Value.MinTimestamp
		}
		return r.Step == membership.Accepted || (r.Step == membership.Prepare && from != "a1")
	}
	n.join("d1")
	was := a.Membership().Epoch().Number
	n.run(time.Second)
	n.sent = nil
	n.run(time.Second)
	n.restart(a)
	n.run(time.Second)
	if minTimestamp.IsZero() {
		t.Fatal("a has not proposed the new member")
	}
	if now := a.Membership().Epoch().Number; now != was {
		t.Fatalf("epoch %d became %d, want no decision", was, now)
	}

	reported := map[store.NodeID]bool{}
	for _, m := range n.sent {
		report := reportIn(m.Message)
		if report == nil {
			continue
		}
		reported[m.From] = true
		if memberIndex := slices.Index([]store.NodeID{"a1", "b1", "c1"}, m.From); closedItself(report, memberIndex) {
			t.Fatalf("%s closed %v, though it had accepted a new member above %v", m.From, report.Closed, minTimestamp)
		}
	}
	if len(reported) != 3 {
		t.Errorf("%d nodes reported their progress, want 3", len(reported))
	}

	n.lose = nil
	n.run(5 * time.Second)
	for _, s := range n.sites {
		n.checkLag(s, 2*n.cfg.StatusInterval)
	}
}

// The statuses of a new member are lost, so it counts as closed up to its admission.
func TestNewMemberIsClosedUpToItsAdmission(t *testing.T) {
	n := newCluster(t, "a1", "b1")
	d := n.join("d1")
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
		return from == "d1" && isStatus(m) && d.Membership().IsMember()
	}
	n.run(2 * time.Second)
	m, ok := n.sites[0].Membership().Epoch().Member("d1")
	if !ok {
		t.Fatal("d was not admitted")
	}
	for _, s := range n.sites[:2] {
		if got := s.Resolved(); got != m.Since {
			t.Errorf("Resolved of %s = %v, want %v, the admission of d: all others are past it", s.peer.ID, got, m.Since)
		}
	}
	n.checkLag(d, 2*n.cfg.StatusInterval)
}

// Node c is silent under the epoch that admits d, and a is silent until b has adopted that epoch.
// The last report of c must still count.
func TestProgressSurvivesAnEpoch(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	b := n.sites[1]
	was := b.Membership().Epoch().Number
	const indexOfC = 2
	var closed *progress.Report
	silent := store.NodeID("a1")
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		s, ok := m.(*gossip.Status)
		switch {
		case !ok:
			return false
		case from == "c1" && s.Facts.Epoch == was:
			if s.Progress != nil && closedItself(s.Progress, indexOfC) {
				closed = s.Progress
			}
			return false
		}
		return from == "c1" || from == silent
	}
	n.run(2 * n.cfg.StatusInterval)
	n.join("d1")
	n.run(time.Second)
	if b.Membership().Epoch().Number == was {
		t.Fatal("b does not know that d was admitted")
	}
	if b.Resolved().Compare(closed.Closed) >= 0 {
		t.Fatalf("Resolved of b = %v, want it below c's report, %v: a is behind it", b.Resolved(), closed.Closed)
	}
	silent = ""
	n.run(time.Second)
	if got := b.Resolved(); got != closed.Closed {
		t.Errorf("Resolved of b = %v, want %v, the last report of c", got, closed.Closed)
	}
}

// lastReport returns the last report that one site sent another.
func (n *net) lastReport(from, to store.NodeID) *progress.Report {
	n.t.Helper()
	for _, m := range slices.Backward(n.sent) {
		if c := reportIn(m.Message); c != nil && m.From == from && m.To == to {
			return c
		}
	}
	n.t.Fatalf("%s sent %s no progress report", from, to)
	return nil
}

// Log batches are delayed, so no site has the writes of a status when that status arrives.
func TestNodesAlwaysBehindAdvanceResolved(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	const late = 500 * time.Millisecond
	n.delay = func(_, _ store.NodeID, m gossip.Message) time.Duration {
		if isLogBatch(m) {
			return late
		}
		return 0
	}
	for i := range 300 {
		for _, s := range n.sites {
			n.write(s, fmt.Sprint(i%10), 10)
		}
		n.run(10 * time.Millisecond)
		n.checkResolved()
	}
	for _, s := range n.sites {
		n.checkLag(s, 2*late+2*n.cfg.StatusInterval)
	}
}

// Node b gets the write that a's report depends on only after a has written again. The write comes
// from c, which has no report from a.
func TestClosedCountsDespiteLaterWrites(t *testing.T) {
	tests := []struct {
		name    string
		restart bool
	}{
		{"in the same incarnation", false},
		{"in a new incarnation", true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := newCluster(t, "a1", "b1", "c1")
			a, b := n.sites[0], n.sites[1]
			n.lose = func(from, to store.NodeID, m gossip.Message) bool {
				return (to == "b1" && isLogBatch(m)) || (from == "a1" && to == "c1" && isStatus(m))
			}
			n.write(a, "before", 10)
			former := a.origin
			n.sent = nil
			n.run(2 * n.cfg.StatusInterval)
			closed := n.lastReport("a1", "b1")
			n.lose = func(from, _ store.NodeID, m gossip.Message) bool { return from == "a1" && isStatus(m) }
			if tt.restart {
				n.restart(a)
			}
			n.write(a, "since", 10)
			n.run(time.Second)
			n.checkCovered(b, former, a.replica.vector.At(former))
			n.checkCovered(b, a.origin, a.replica.vector.At(a.origin))
			n.checkResolved()
			if got := b.Resolved(); got != closed.Closed {
				t.Errorf("Resolved of b = %v, want %v: b covers the last report of a", got, closed.Closed)
			}
		})
	}
}

// TestResolvedHoldsInChaos checks all resolved timestamps after every step. Messages are lost and
// late, clocks differ, sites restart, and new members are admitted.
func TestResolvedHoldsInChaos(t *testing.T) {
	seeds := uint64(25)
	if !testenv.Long() {
		seeds = 5
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { chaos(t, seed) })
	}
}

// chaos runs one seed of TestResolvedHoldsInChaos.
func chaos(t *testing.T, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 1))
	upTo := func(d time.Duration) time.Duration { return time.Duration(rng.Int64N(int64(d))) }
	const skew = 250 * time.Millisecond

	n := newUnclustered(t, gossip.DefaultConfig(), "a1")
	n.sites[0].Membership().Bootstrap()
	n.settle()
	names := []string{"a2", "b1", "b2", "c1"}[:2+rng.IntN(3)]
	loss := 0.0
	slow := time.Duration(0)
	type link struct{ from, to store.NodeID }
	var broken map[link]bool
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		return rng.Float64() < loss || broken[link{from, to}]
	}
	n.delay = func(store.NodeID, store.NodeID, gossip.Message) time.Duration {
		if slow == 0 {
			return 0
		}
		return upTo(slow)
	}

	for range 1000 {
		if len(names) > 0 && rng.IntN(60) == 0 {
			n.join(names[0]).replica.skew = int64(upTo(2*skew) - skew)
			names = names[1:]
		}
		if rng.IntN(50) == 0 { // the network changes
			loss = []float64{0, 0.1, 0.5}[rng.IntN(3)]
			slow = []time.Duration{0, 50, 400}[rng.IntN(3)] * time.Millisecond
			broken = map[link]bool{}
			for range rng.IntN(3) {
				from := n.sites[rng.IntN(len(n.sites))]
				to := n.sites[rng.IntN(len(n.sites))]
				broken[link{from.peer.ID, to.peer.ID}] = true
			}
		}
		if rng.IntN(100) == 0 {
			n.restart(n.sites[rng.IntN(len(n.sites))])
		}
		for _, s := range n.sites {
			if s.Membership().IsMember() && rng.IntN(10) == 0 {
				n.write(s, fmt.Sprint(rng.IntN(20)), 10)
			}
		}
		n.run(10 * time.Millisecond)
		n.checkResolved()
	}

	loss = 0
	slow = 0
	broken = nil
	for _, name := range names {
		n.join(name)
	}
	n.run(5 * time.Second) // measured round trips are still long
	n.awaitAdmission()
	n.checkResolved()
	for _, s := range n.sites {
		n.checkLag(s, 2*n.cfg.StatusInterval+skew)
	}
}

// Equal version vectors are not enough to adopt a peer's resolved timestamp. Removed origins no
// longer appear in them, so the stable timestamps must be equal too.
func TestResolvedNeedsEqualStable(t *testing.T) {
	n := newCluster(t, "a1", "b1")
	b := n.sites[1]
	n.lose = loseAll
	n.write(b, "more than a holds", 10)
	was := b.Resolved()
	next := was.Next()
	hash := gossip.HashVector(nil) + gossip.HashStable(next) // b does not know this stable timestamp
	n.deliver("a1", "b1", &gossip.Status{Hash: hash, Facts: gossip.Facts{Resolved: next, Epoch: b.Membership().Epoch().Number}})
	n.settle()
	if got := b.Resolved(); got != was {
		t.Errorf("Resolved = %v, want %v: b does not know the sender's stable timestamp", got, was)
	}
}

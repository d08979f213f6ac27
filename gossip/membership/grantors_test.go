package membership_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// grantors returns the grantors of region r0 that the first site knows.
func (w *net) grantors() membership.GrantorSet { return w.sites[0].disk.Epoch.GrantorSet("r0") }

// advance lets d pass, while all sites that are up hear each other.
func (w *net) advance(d time.Duration) {
	w.now += d
	for _, s := range w.sites {
		for _, other := range w.sites {
			if !s.down && !other.down && s != other {
				s.membership.ObservePeer(w.now, other.id, other.disk.Epoch.Number)
			}
		}
	}
}

// run takes steps for d.
func (w *net) run(d time.Duration) { w.until(d, func() bool { return false }) }

func (w *net) reading() clock.Reading {
	return clock.Reading{Wall: int64(w.now+w.slept) + 1, Mono: w.now}
}

func TestQuorumReturnsAtOnceAfterALongSleep(t *testing.T) {
	w := grownNet(t, 1, 6)
	w.run(time.Second)
	w.slept = membership.DefaultConfig().Horizon * 2 / 3
	grantor := w.sites[0].membership
	if grantor.HasQuorum(w.reading()) {
		t.Fatal("the quorum has outlasted the sleep")
	}
	w.run(time.Second)
	if !grantor.HasQuorum(w.reading()) {
		t.Error("a second after the sleep, the grantor has no quorum")
	}
}

// Two of three grantors may be cut off together and still serve reads. Once an operator declares
// them off, the third grants alone.
func TestMostGrantorsAreForgottenOnlyIfSwitchedOff(t *testing.T) {
	w := grownNet(t, 1, 6)
	w.sites[2].down = true
	w.sites[4].down = true
	w.run(6 * time.Second)
	a := w.sites[0].membership
	ids := []store.NodeID{"n2", "n4"}
	if err := a.Forget(w.now, ids, false); err == nil || !strings.Contains(err.Error(), "--switched-off") {
		t.Fatalf("Forget = %v, want a rejection that names --switched-off", err)
	}
	if err := a.Forget(w.now, ids, true); err == nil {
		t.Fatal("Forget with force succeeds, want an error because the grantors may only be partitioned")
	}
	a.SetSwitchedOff(ids)
	if err := a.Forget(w.now, ids, false); err != nil {
		t.Fatal(err)
	}
	if !w.until(20*time.Second, func() bool { return w.allKnow("n2", false) && w.allKnow("n4", false) }) {
		t.Fatal("n2 and n4 are still members")
	}
	if r := w.grantors(); !slices.Equal(r.Grantors, []store.NodeID{"n0"}) || r.MinResolved.IsZero() {
		t.Errorf("the grantors are %v, want n0 alone once it has caught up", r)
	}
}

func TestWholeRegionIsForgotten(t *testing.T) {
	w := newNet(1, 6, 3)
	if !w.until(time.Minute, func() bool { return w.allJoined() && w.hasExpectedGrantors() }) {
		t.Fatal("the cluster of six does not form")
	}
	w.sites[1].down = true
	w.sites[4].down = true
	w.run(6 * time.Second)
	if err := w.sites[0].membership.Forget(w.now, []store.NodeID{"n1", "n4"}, false); err != nil {
		t.Fatal(err)
	}
	if !w.until(20*time.Second, func() bool { return w.allKnow("n1", false) && w.allKnow("n4", false) }) {
		t.Error("n1 and n4 are still members")
	}
}

// One broken link does not make a node silent.
func TestNodeSilentForOneMemberStays(t *testing.T) {
	w := grownNet(t, 1, 8)
	horizon := membership.DefaultConfig().Horizon
	for _, i := range []int{2, 4, 6} {
		w.sites[i].down = true
	}
	w.run(time.Second)
	w.advance(horizon / 2)
	w.sites[7].membership.Receive(w.now, "n4", &membership.Message{Step: membership.CheckQuorum, Number: 1 << 40})
	w.run(time.Second)
	w.advance(horizon / 2)
	w.run(time.Minute) // each member tries once
	if !w.allKnow("n4", true) {
		t.Fatal("n4 is removed, though a member had heard it within the horizon")
	}
	epoch := w.sites[0].disk.Epoch.Number
	w.run(30 * time.Second)
	if now := w.sites[0].disk.Epoch.Number; now != epoch {
		t.Errorf("%d more epochs were decided, want no further attempt", now-epoch)
	}
	w.advance(horizon / 2)
	if !w.until(20*time.Second, func() bool { return w.allKnow("n2", false) && w.allKnow("n4", false) && w.allKnow("n6", false) }) {
		t.Error("nodes that are silent for all are not removed")
	}
}

// A grantor that a namesake has replaced grants no more leases, even if the replacement is removed too.
func TestReplacedGrantorIsOffline(t *testing.T) {
	w := newNet(1, 0, 1)
	for _, id := range []string{"a", "b", "c"} {
		w.add(id, id, "r0")
	}
	w.sites[0].membership.Bootstrap()
	w.flush(w.sites[0])
	if !w.until(time.Minute, func() bool { return w.allJoined() && w.hasExpectedGrantors() }) {
		t.Fatal("the cluster of three does not form")
	}
	w.resolvedStuck = true // so no grantor consents to a change
	if !w.until(time.Minute, func() bool {
		w.sites[1].membership.Leave(w.now)
		return w.allKnow("b", false)
	}) {
		t.Fatal("b does not leave")
	}
	w.sites[1].down = true
	w.add("b2", "b", "r0")
	if !w.until(time.Minute, func() bool { return w.allKnow("b2", true) }) {
		t.Fatal("b2 does not take the place of b")
	}
	w.stopped = []store.NodeID{"b2", "c"}
	if !w.until(time.Minute, func() bool { return w.allKnow("b2", false) && w.allKnow("c", false) }) {
		t.Errorf("the stopped nodes are still members, because grantor b of %v counts as cut off", w.grantors().Grantors)
	}
}

// A region may have the leaving node as its tiebreaker. It takes another one, and survives the loss
// of its own node.
func TestLeavingNodeIsNoTiebreaker(t *testing.T) {
	w := newNet(1, 0, 0)
	for _, of := range []string{"a/r1", "b/r1", "c/r2", "e/r3"} {
		id, region, _ := strings.Cut(of, "/")
		w.add(id, id, region)
	}
	w.sites[0].membership.Bootstrap()
	w.flush(w.sites[0])
	hasTiebreaker := func() bool { return slices.Contains(w.sites[0].disk.Epoch.GrantorSet("r1").Grantors, "c") }
	if !w.until(time.Minute, func() bool { return w.allJoined() && hasTiebreaker() }) {
		t.Fatal("r1 does not have the nearest node as its tiebreaker")
	}
	if !w.until(time.Minute, func() bool {
		w.sites[2].membership.Leave(w.now)
		return w.allKnow("c", false)
	}) {
		t.Fatal("c does not leave")
	}
	w.sites[1].down = true
	w.sites[2].down = true
	w.add("b2", "b", "r1")
	if !w.until(2*time.Minute, func() bool { return w.allKnow("b2", true) && w.allKnow("b", false) }) {
		t.Errorf("b is not replaced: the grantors of its region are %v", w.sites[0].disk.Epoch.GrantorSet("r1").Grantors)
	}
}

// Members that leave together remain grantors until the others can replace them.
func TestGrantorsLeaveOneByOne(t *testing.T) {
	w := grownNet(t, 1, 6)
	for _, i := range []int{2, 4} {
		w.sites[i].membership.Leave(w.now)
	}
	if !w.until(time.Minute, func() bool {
		w.sites[2].membership.Leave(w.now)
		w.sites[4].membership.Leave(w.now)
		return w.allKnow("n2", false) && w.allKnow("n4", false)
	}) {
		t.Fatal("n2 and n4 are still members")
	}
	if w.failure != "" {
		t.Error(w.failure)
	}
	if r := w.grantors(); !slices.Contains(r.Grantors, "n0") || !r.MinResolved.IsZero() {
		t.Errorf("the grantors are %v, want others by consent of the leaving ones", r)
	}
}

func TestCutOffGrantorStopsAfterHalfTheHorizon(t *testing.T) {
	w := grownNet(t, 1, 6)
	horizon := membership.DefaultConfig().Horizon
	for _, s := range w.sites[2:] {
		s.down = true
	}
	w.run(time.Second)
	s := w.sites[0]
	wantQuorum := func(want bool, when string) {
		t.Helper()
		if got := s.membership.HasQuorum(w.reading()); got != want {
			t.Errorf("%s HasQuorum = %v, want %v", when, got, want)
		}
	}
	w.advance(horizon/2 - horizon/8)
	w.run(time.Second)
	wantQuorum(true, "early in the partition,")
	w.boot(s)
	w.run(time.Second)
	wantQuorum(true, "after a restart,")
	asleep := w.reading()
	asleep.Wall += int64(horizon / 2)
	if s.membership.HasQuorum(asleep) {
		t.Error("a machine that was suspended for half the horizon has a quorum")
	}
	w.advance(horizon / 4)
	w.run(time.Second)
	wantQuorum(false, "after half of the horizon,")
	for _, other := range w.sites[2:] {
		w.boot(other)
	}
	w.run(time.Second)
	wantQuorum(true, "after the partition has healed,")
}

// A member that accepted an epoch, or reported a grantor's writes, may have helped to replace the
// grantor.
func TestCheckQuorumIsUnansweredAfterAccept(t *testing.T) {
	for _, tt := range []struct {
		name      string
		hardState membership.HardState
		number    uint64
		want      membership.Step
	}{
		{"no later epoch is known", membership.HardState{}, 5, membership.QuorumAck},
		{"the grantor is an epoch behind", membership.HardState{}, 4, membership.Decided},
		{"the next epoch has been accepted", membership.HardState{Value: membership.Epoch{Number: 5}}, 5, 0},
		{"the grantor's writes are rejected", membership.HardState{RejectedNodes: []store.NodeID{"b"}}, 5, 0},
	} {
		tt.hardState.Epoch = membership.Epoch{Number: 4, Cluster: 1, Members: []membership.Member{{Node: "a"}, {Node: "b"}}}
		a := newNodeA(membership.DefaultConfig(), tt.hardState)
		a.Receive(time.Hour, "b", &membership.Message{Step: membership.CheckQuorum, Number: tt.number})
		var got membership.Step
		for _, env := range a.TakeMessages() {
			got = env.Message.Step
		}
		if got != tt.want {
			t.Errorf("%s: the answer is step %d, want %d", tt.name, got, tt.want)
		}
	}
}

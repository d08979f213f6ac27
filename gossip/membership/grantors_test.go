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

// Two of three grantors may be cut off together and still serve reads. Once an operator declares
// them off, the third grants alone.
func TestMostGrantorsAreForgottenOnlyIfSwitchedOff(t *testing.T) {
	w := grownNet(t, 1, 6)
	w.sites[2].down = true
	w.sites[4].down = true
	w.run(6 * time.Second)
	a := w.sites[0].membership
	ids := []store.NodeID{"n2", "n4"}
	if err := a.Forget(w.now, ids, unforced); err == nil || !strings.Contains(err.Error(), "--switched-off") {
		t.Fatalf("Forget = %v, want a rejection that names --switched-off", err)
	}
	if err := a.Forget(w.now, ids, forced); err == nil {
		t.Fatal("Forget with force succeeds, want an error because the grantors may only be partitioned")
	}
	a.SetSwitchedOff(ids)
	if err := a.Forget(w.now, ids, unforced); err != nil {
		t.Fatal(err)
	}
	if !w.until(20*time.Second, func() bool { return w.allExclude("n2", "n4") }) {
		t.Fatal("n2 and n4 are still members")
	}
	set := w.grantors()
	if !slices.Equal(set.Grantors, []store.NodeID{"n0"}) {
		t.Errorf("the grantors are %v, want n0 alone", set.Grantors)
	}
	if set.MinResolved.IsZero() {
		t.Error("MinResolved is zero, so n0 may grant leases before it has caught up")
	}
}

// The timestamps that members must resolve after a removal are above the writes of a member that is
// far ahead, also after that member is removed.
func TestBoundsOutlastTheMemberThatRaisedThem(t *testing.T) {
	w := grownNet(t, 1, 8)
	ahead := w.sites[5]
	high := clock.Timestamp{Wall: clock.Time(time.Hour)}
	ahead.lastTimestamp = high
	check := func(when string, low, high clock.Timestamp) {
		t.Helper()
		removed, _ := w.sites[0].disk.Epoch.WasRemoved("n2")
		for name, bound := range map[string]clock.Timestamp{
			"MinResolved":        w.grantors().MinResolved,
			"MaxTimestamp of n2": removed.MaxTimestamp,
		} {
			if bound.Compare(low) <= 0 || bound.Compare(high) >= 0 {
				t.Errorf("%s, %s is %v, want it between %v and %v", when, name, bound, low, high)
			}
		}
	}

	ids := []store.NodeID{"n2", "n4", "n6"}
	for _, id := range ids {
		w.site(id).down = true
	}
	w.run(6 * time.Second)
	a := w.sites[0].membership
	a.SetSwitchedOff(ids)
	if err := a.Forget(w.now, ids, unforced); err != nil {
		t.Fatal(err)
	}
	if !w.until(20*time.Second, func() bool { return w.allExclude(ids...) }) {
		t.Fatalf("%v are still members", ids)
	}
	higher := clock.Timestamp{Wall: clock.Time(2 * time.Hour)}
	check("after the grantors were replaced", high, higher)

	w.remove(t, ahead)
	check("after the removal of the member that is ahead", high, higher)
}

// A majority of a region's grantors is cut off just before the region gains another grantor. They
// are only half of the new set, but they do not know that, and keep granting leases by the old one.
func TestGrantorsThatMissedAChangeAreNotForgotten(t *testing.T) {
	for _, tt := range []struct {
		name     string
		grantors []string
		cutOff   []store.NodeID
	}{
		{name: "one grantor becomes two", grantors: []string{"b"}, cutOff: []store.NodeID{"b"}},
		{name: "three grantors become four", grantors: []string{"b", "c", "d"}, cutOff: []store.NodeID{"b", "c"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newNet(1, 0, 0)
			asked := w.add("x", "x", "r1").membership
			for _, id := range tt.grantors {
				w.add(id, id, "r0")
			}
			w.bootstrap()
			w.await(t, "the cluster", w.hasFormed)
			newcomer := w.add("a", "a", "r0")
			w.await(t, "the proposal of a new grantor", func() bool {
				return slices.Contains(newcomer.disk.Value.GrantorSet("r0").Grantors, "a")
			})
			others := slices.DeleteFunc(slices.Clone(w.sites), func(s *site) bool { return slices.Contains(tt.cutOff, s.id) })
			for _, id := range tt.cutOff {
				w.site(id).cutFrom = others
			}
			w.await(t, "the new grantor", func() bool { return slices.Contains(w.grantors().Grantors, "a") })

			// The nodes are not silent yet, so only the ballot can refuse this request.
			if err := asked.Forget(w.now, tt.cutOff, forced); err != nil {
				t.Fatal(err)
			}
			w.run(time.Minute)
			if w.failure != "" {
				t.Fatal(w.failure)
			}
			if err := asked.Forget(w.now, tt.cutOff, forced); err == nil || !strings.Contains(err.Error(), "--switched-off") {
				t.Fatalf("Forget = %v, want a rejection that names --switched-off", err)
			}

			for _, id := range tt.cutOff {
				w.site(id).down = true
			}
			asked.SetSwitchedOff(tt.cutOff)
			if err := asked.Forget(w.now, tt.cutOff, unforced); err != nil {
				t.Fatal(err)
			}
			w.await(t, "the removal", func() bool { return w.allExclude(tt.cutOff...) })
		})
	}
}

func TestWholeRegionIsForgotten(t *testing.T) {
	w := newNet(1, 6, 3)
	if !w.until(time.Minute, w.hasFormed) {
		t.Fatal("the cluster of six does not form")
	}
	w.sites[1].down = true
	w.sites[4].down = true
	w.run(6 * time.Second)
	if err := w.sites[0].membership.Forget(w.now, []store.NodeID{"n1", "n4"}, unforced); err != nil {
		t.Fatal(err)
	}
	if !w.until(20*time.Second, func() bool { return w.allExclude("n1", "n4") }) {
		t.Error("n1 and n4 are still members")
	}
}

// A grantor that a namesake has replaced grants no more leases, even if the replacement is removed
// too.
func TestReplacedGrantorIsOffline(t *testing.T) {
	w := newNet(1, 0, 1)
	for _, id := range []string{"a", "b", "c"} {
		w.add(id, id, "r0")
	}
	w.bootstrap()
	if !w.until(time.Minute, w.hasFormed) {
		t.Fatal("the cluster of three does not form")
	}
	w.resolvedStuck = true // so no grantor consents to a change
	if !w.until(time.Minute, func() bool {
		w.sites[1].membership.Leave(w.now)
		return w.allExclude("b")
	}) {
		t.Fatal("b does not leave")
	}
	w.sites[1].down = true
	w.add("b2", "b", "r0")
	if !w.until(time.Minute, func() bool { return w.allInclude("b2") }) {
		t.Fatal("b2 does not take the place of b")
	}
	for _, id := range []store.NodeID{"b2", "c"} {
		w.site(id).membership.Leave(w.now)
	}
	if !w.until(time.Minute, func() bool { return w.allExclude("b2", "c") }) {
		t.Errorf("b2 and c are still members, because grantor b of %v counts as cut off", w.grantors().Grantors)
	}
}

// A region may have the leaving node as its tiebreaker. It takes another one, and survives the loss
// of its own node.
func TestLeavingNodeIsNoTiebreaker(t *testing.T) {
	w := newNet(1, 0, 0)
	w.add("a", "a", "r1")
	w.add("b", "b", "r1")
	w.add("c", "c", "r2")
	w.add("e", "e", "r3")
	w.bootstrap()
	hasTiebreaker := func() bool { return slices.Contains(w.sites[0].disk.Epoch.GrantorSet("r1").Grantors, "c") }
	if !w.until(time.Minute, func() bool { return w.allJoined() && hasTiebreaker() }) {
		t.Fatal("r1 does not have the nearest node as its tiebreaker")
	}
	if !w.until(time.Minute, func() bool {
		w.sites[2].membership.Leave(w.now)
		return w.allExclude("c")
	}) {
		t.Fatal("c does not leave")
	}
	w.sites[1].down = true
	w.sites[2].down = true
	w.add("b2", "b", "r1")
	if !w.until(2*time.Minute, func() bool { return w.allInclude("b2") && w.allExclude("b") }) {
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
		return w.allExclude("n2", "n4")
	}) {
		t.Fatal("n2 and n4 are still members")
	}
	if w.failure != "" {
		t.Error(w.failure)
	}
	set := w.grantors()
	if !slices.Contains(set.Grantors, "n0") {
		t.Errorf("the grantors are %v, want n0 among them", set.Grantors)
	}
	if !set.MinResolved.IsZero() {
		t.Error("MinResolved is set, so the grantors were replaced at once instead of one by one")
	}
}

package membership_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// A leaving node has handed its writes to the members of one epoch. In the next epoch its owner
// must call Leave again.
func TestLeavingNodeWaitsForItsOwnerInEachEpoch(t *testing.T) {
	epoch := membership.Epoch{Number: 1, Cluster: 1, Members: []membership.Member{{Node: "a"}, {Node: "b"}}}
	a := newNodeA(membership.DefaultConfig(), membership.HardState{Epoch: epoch})
	up := func() []store.NodeID { return []store.NodeID{"b", "c"} }
	asksToLeave := func(now time.Duration) bool {
		a.Tick(now, up)
		isLeaveRequest := func(env membership.Envelope) bool { return env.Message.Step == membership.LeaveRequest }
		return slices.ContainsFunc(a.TakeMessages(), isLeaveRequest)
	}
	a.Leave(0)
	if !asksToLeave(0) {
		t.Fatal("a does not ask to be removed after Leave")
	}
	epoch.Number = 2
	epoch.Members = []membership.Member{{Node: "a"}, {Node: "c"}}
	a.Receive(time.Second, "b", &membership.Message{Step: membership.Decided, Value: epoch})
	if asksToLeave(2 * time.Second) {
		t.Error("a asks c to remove it, but has handed no writes to c")
	}
	a.Leave(3 * time.Second)
	if !asksToLeave(3 * time.Second) {
		t.Error("a does not ask to be removed after the second Leave")
	}
}

// A ballot that removes a member fails while leases of the former epoch may last.
func TestRemovalWaitsUntilFormerGrantsExpire(t *testing.T) {
	cfg := membership.DefaultConfig()
	epoch := membership.Epoch{Number: 1, Cluster: 1, Members: []membership.Member{{Node: "a"}, {Node: "b"}, {Node: "c"}}}
	a := newNodeA(cfg, membership.HardState{Epoch: epoch})
	next := epoch
	next.Number = 2
	const adopted = time.Second
	a.Receive(adopted, "b", &membership.Message{Step: membership.Decided, Value: next})
	if err := a.Forget(adopted, []store.NodeID{"c"}, forced); err != nil {
		t.Fatal(err)
	}
	for now := adopted; now < adopted+cfg.GrantExpiry+cfg.RetryTimeout; now += 10 * time.Millisecond {
		a.Tick(now, func() []store.NodeID { return []store.NodeID{"b"} })
		removes := slices.ContainsFunc(a.TakeMessages(), func(env membership.Envelope) bool { return len(env.Message.Removals) > 0 })
		if removes && now < adopted+cfg.GrantExpiry {
			t.Fatalf("the ballot starts %v after the epoch, want at least %v", now-adopted, cfg.GrantExpiry)
		}
		if removes {
			return
		}
	}
	t.Error("no ballot removes c")
}

func TestMinorityForgetsNobody(t *testing.T) {
	w := grownNet(t, 1, 5)
	for _, s := range w.sites[2:] {
		s.down = true
	}
	a := w.sites[0]
	// This holds even if a member believes that all others are up.
	ids := []store.NodeID{w.sites[2].id, w.sites[3].id, w.sites[4].id}
	if err := a.membership.Forget(w.now, ids, forced); err != nil {
		t.Fatal(err)
	}
	w.run(30 * time.Second)
	if got := w.members(); got != 5 {
		t.Errorf("two of five members decided on %d members", got)
	}
	if got, want := a.disk.Epoch.Number, w.sites[4].disk.Epoch.Number; got != want {
		t.Errorf("two of five members decided epoch %d, want it to stay %d", got, want)
	}
	err := a.membership.Forget(w.now, ids, forced)
	if err == nil || !strings.Contains(err.Error(), "no majority: this node reaches 2 of 5 members and needs 3") {
		t.Errorf("Forget of the majority = %v, want an error that says that there is no majority", err)
	}
}

func TestForgetExplainsRejection(t *testing.T) {
	w := grownNet(t, 1, 5)
	w.sites[3].down = true
	w.sites[4].down = true
	w.run(6 * time.Second)
	a := w.sites[0].membership
	tests := []struct {
		names []store.NodeID
		force bool
		want  string // part of the error, or empty if there must be none
	}{
		{[]store.NodeID{"n3"}, false, "also silent: n4"},
		{[]store.NodeID{"n0"}, true, "n0 is the node that got the request"},
		{[]store.NodeID{"n1"}, false, "n1 still had a connection less than 5s ago"},
		{[]store.NodeID{"n9"}, false, "n9 is not a member"},
		{[]store.NodeID{"n3", "n4"}, false, ""},
	}
	for _, tt := range tests {
		err := a.Forget(w.now, tt.names, tt.force)
		switch {
		case tt.want == "" && err != nil:
			t.Errorf("Forget(%v, force %v) = %v, want no error", tt.names, tt.force, err)
		case tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)):
			t.Errorf("Forget(%v, force %v) = %v, want an error with %q", tt.names, tt.force, err, tt.want)
		}
	}
	if !w.until(20*time.Second, func() bool { return w.allExclude("n3", "n4") }) {
		t.Error("two silent nodes are not removed together")
	}
}

func TestFindByNameOrID(t *testing.T) {
	e := membership.Epoch{Members: []membership.Member{{Node: "a", Name: "one"}, {Node: "b", Name: "two"}, {Node: "c", Name: "two"}}}
	for name, want := range map[string]store.NodeID{"a": "a", "one": "a", "c": "c"} {
		if got, err := e.Find(name); err != nil || got != want {
			t.Errorf("Find(%q) = %q, %v, want %q", name, got, err, want)
		}
	}
	for name, want := range map[string]string{"two": "2 members", "three": `no member has the name or id "three"`} {
		if _, err := e.Find(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Find(%q) = %v, want an error with %q", name, err, want)
		}
	}
}

func TestSilentMemberStays(t *testing.T) {
	const year = 365 * 24 * time.Hour
	w := grownNet(t, 1, 4)
	silent := w.sites[3]
	silent.down = true
	w.run(time.Second) // so that none of its messages are in flight
	w.advance(year)
	w.run(time.Minute)
	if !w.allInclude(silent.id) {
		t.Error("the silent member was removed, although nobody asked for that")
	}
}

// A machine that lost its disk returns under another id and the same name.
func TestNewcomerReplacesSilentNamesake(t *testing.T) {
	w := newNet(1, 0, 1)
	for _, name := range []string{"a", "b", "c"} {
		w.add(name, name, "r")
	}
	w.bootstrap()
	if !w.until(20*time.Second, w.allJoined) {
		t.Fatal("the cluster of three does not form")
	}
	w.add("b2", "b", "r")
	if w.until(10*time.Second, func() bool { return !w.allExclude("b2") }) {
		t.Fatal("b2 was admitted while a member with its name is connected")
	}
	w.sites[1].down = true
	replaced := func() bool {
		for _, s := range w.sites {
			_, b := s.disk.Epoch.Member("b")
			if _, b2 := s.disk.Epoch.Member("b2"); b == b2 && s.disk.Epoch.Number > 0 {
				t.Fatalf("epoch %d has the members %v, want one of b and b2", s.disk.Epoch.Number, s.disk.Epoch.Members)
			}
		}
		return w.allInclude("b2")
	}
	if !w.until(20*time.Second, replaced) {
		t.Fatal("b2 does not replace b")
	}
	// Node b was only slow. Now it is a newcomer whose name is taken.
	w.boot(w.sites[1])
	w.run(10 * time.Second)
	if !w.allExclude("b") {
		t.Error("b is a member beside b2, which has its name")
	}
}

// Silent members can only be removed together, so one member must hear from all of their
// replacements. That must not be left to chance if the last proposer is among the lost members.
func TestManyNewcomersReplaceTheirNamesakes(t *testing.T) {
	const members, lost = 17, 8
	w := newNet(1, 0, 1)
	for i := range members {
		name := fmt.Sprint("n", i)
		w.add(name, name, name)
	}
	w.bootstrap()
	if !w.until(20*time.Second, w.allJoined) {
		t.Fatal("the cluster does not form")
	}

	proposer := slices.IndexFunc(w.sites, func(s *site) bool { return s.id == s.disk.Epoch.Proposer })
	var newcomers []*site
	for i := range lost {
		old := w.sites[(proposer+i)%members]
		old.down = true
		newcomers = append(newcomers, w.add("new-"+old.name, old.name, old.region))
	}
	waits := func(s *site) bool { return !s.membership.IsMember() }
	if !w.until(15*time.Second, func() bool { return !slices.ContainsFunc(newcomers, waits) }) {
		t.Error("the newcomers do not replace the lost members")
	}
}

// Members of the next epoch may not hold the leaving node's writes.
func TestLeaveRequestHoldsForOneEpoch(t *testing.T) {
	w := grownNet(t, 1, 4)
	leaver, proposer := w.sites[3], w.sites[0]
	request := membership.Message{Step: membership.LeaveRequest, Number: proposer.disk.Epoch.Number + 1}
	request.Ballot.Node = proposer.id
	proposer.membership.Receive(w.now, leaver.id, &request)
	next := proposer.disk.Epoch
	next.Number++
	proposer.membership.Receive(w.now, w.sites[1].id, &membership.Message{Step: membership.Decided, Value: next})
	w.run(10 * time.Second)
	if !w.allInclude(leaver.id) {
		t.Error("the node was removed, although it did not ask for that in the new epoch")
	}
}

// A region of four that has lost one node can lose another.
func TestRemovedNodeIsNoGrantor(t *testing.T) {
	w := grownNet(t, 1, 8)
	w.until(20*time.Second, func() bool { return len(w.sites[0].disk.Epoch.GrantorSets[0].Grantors) == 4 })
	gone := w.sites[0].disk.Epoch.GrantorSets[0].Grantors[3]
	w.run(5 * time.Second) // the change of grantors is over
	w.sites[slices.IndexFunc(w.sites, func(s *site) bool { return s.id == gone })].down = true
	if err := w.sites[0].membership.Forget(w.now, []store.NodeID{gone}, forced); err != nil {
		t.Fatal(err)
	}
	epoch := &w.sites[0].disk.Epoch
	if !w.until(20*time.Second, func() bool { return w.removed(gone) }) {
		t.Fatal("the node is not removed")
	}
	if grantors := epoch.GrantorSets[0].Grantors; len(grantors) != 3 || slices.Contains(grantors, gone) {
		t.Errorf("the grantors are %v, want the three remaining ones without %s", grantors, gone)
	}
}

// Many members check at the same time whether to start a ballot. A member that rejects a node's
// writes must not compete with the ballot that removes the node.
func TestManyMembersRemoveOne(t *testing.T) {
	seeds := uint64(10)
	if !testenv.Long() {
		seeds = 1
	}
	for seed := range seeds {
		w := grownNet(t, seed, 20)
		gone := w.sites[19]
		if err := w.sites[3].membership.Forget(w.now, []store.NodeID{gone.id}, forced); err != nil {
			t.Fatal(err)
		}
		startedAt := w.now
		if !w.until(20*time.Second, func() bool { return w.removed(gone.id) }) {
			t.Errorf("seed %d: %s is still a member after %v and %d epochs", seed, gone.id, w.now-startedAt, w.sites[0].disk.Epoch.Number)
		}
	}
}

// A removal cannot finish while another member installs a snapshot, and the silent member returns
// in the meantime. Only a forced request may still remove it.
func TestForgetEndsWhenItsTargetReturns(t *testing.T) {
	for _, force := range []bool{false, true} {
		w := grownNet(t, 1, 5)
		asked, busy, target := w.sites[0], w.sites[1], w.sites[4]
		busy.inSnapshot = true
		target.down = true
		removed := func() bool { return w.allExclude(target.id) }
		w.run(10 * time.Second) // the target falls silent
		if err := asked.membership.Forget(w.now, []store.NodeID{target.id}, force); err != nil {
			t.Fatal(err)
		}
		w.run(time.Minute)
		if got := asked.membership.Forgetting(); !slices.Equal(got, []store.NodeID{target.id}) {
			t.Fatalf("with force %v, Forgetting = %v while the removal is blocked, want %s", force, got, target.id)
		}

		w.boot(target)
		w.run(time.Second)
		busy.inSnapshot = false
		if got := w.until(5*time.Minute, removed); got != force {
			t.Errorf("with force %v, the returned member was removed: %v, want %v", force, got, force)
		}
		if got := asked.membership.Forgetting(); len(got) > 0 {
			t.Errorf("with force %v, Forgetting = %v in the end, want none", force, got)
		}
	}
}

// The request names a member that is lost, and a running one that only a single other member
// reaches.
func TestForgetBehindABrokenLink(t *testing.T) {
	w := grownNet(t, 1, 6)
	asked, witness, lost, running := w.sites[0], w.sites[3], w.sites[4], w.sites[5]
	lost.down = true
	running.cutFrom = w.sites[:3]
	w.run(10 * time.Second)
	ids := []store.NodeID{lost.id, running.id}
	if err := asked.membership.Forget(w.now, ids, unforced); err != nil {
		t.Fatal(err)
	}
	w.run(3 * time.Second)
	want := map[store.NodeID]store.NodeID{running.id: witness.id}
	if got := asked.membership.ForgetRefusals(); !maps.Equal(got, want) {
		t.Errorf("ForgetRefusals = %v, want %v", got, want)
	}
	if witness.membership.RejectsWrites(running.id) {
		t.Error("the writes of the running member are still rejected after the refusal")
	}
	w.run(time.Minute)
	if !w.allInclude(running.id) {
		t.Fatal("the running member was removed without force")
	}

	if err := asked.membership.Forget(w.now, ids, forced); err != nil {
		t.Fatal(err)
	}
	if got := asked.membership.ForgetRefusals(); len(got) > 0 {
		t.Errorf("ForgetRefusals = %v after a new request, want none", got)
	}
	if !w.until(20*time.Second, func() bool { return w.allExclude(ids...) }) {
		t.Error("the forced request does not remove both members")
	}
}

// Members notice a loss at different times, which is no reason to refuse the request.
func TestForgetWaitsUntilItsTargetIsSilentForAll(t *testing.T) {
	w := grownNet(t, 1, 5)
	asked, target := w.sites[0], w.sites[4]
	target.cutFrom = []*site{asked}
	w.run(10 * time.Second)
	target.down = true
	if err := asked.membership.Forget(w.now, []store.NodeID{target.id}, unforced); err != nil {
		t.Fatal(err)
	}
	removed := func() bool { return w.removed(target.id) }
	if w.until(membership.DefaultConfig().Silence-time.Second, removed) {
		t.Error("the member was removed before it was silent for the others")
	}
	if !w.until(20*time.Second, removed) {
		t.Errorf("the lost member is not removed; the refusals are %v", asked.membership.ForgetRefusals())
	}
}

func TestRefusedForgetRemovesNoneOfItsMembers(t *testing.T) {
	w := grownNet(t, 1, 6)
	asked, lost, running := w.sites[0], w.sites[4], w.sites[5]
	lost.down = true
	running.cutFrom = w.sites[:3]
	w.run(10 * time.Second)
	if err := asked.membership.Forget(w.now, []store.NodeID{lost.id, running.id}, unforced); err != nil {
		t.Fatal(err)
	}
	w.run(10 * time.Second)
	running.cutFrom = nil
	w.run(time.Minute)
	if !w.allInclude(lost.id) || !w.allInclude(running.id) {
		t.Error("a member was removed although the request had been refused")
	}
}

// Two members that leave together would otherwise interrupt each other's ballots forever.
func TestRequestToLeaveDoesNotHurryALeavingMember(t *testing.T) {
	w := grownNet(t, 1, 2)
	w.run(time.Minute) // the grantors settle
	m := w.sites[0].membership
	w.await(t, "no ballot is due soon", func() bool { return m.NextTick() > w.now+time.Second })
	other := w.sites[1].id
	m.Leave(w.now)
	m.Tick(w.now, func() []store.NodeID { return []store.NodeID{other} })
	due := m.NextTick()
	request := membership.Message{Step: membership.LeaveRequest, Number: m.Epoch().Number + 1}
	request.Ballot.Node = w.sites[0].id
	m.Receive(w.now, other, &request)
	if got := m.NextTick(); got != due {
		t.Errorf("the request has moved the next ballot from %v to %v", due, got)
	}
}

// All members get a request to leave. If all of them started a ballot, a drain would cost a number
// of messages that is quadratic in the size of the cluster.
func TestOnlyTheNamedMemberStartsADrain(t *testing.T) {
	for _, named := range []bool{true, false} {
		w := grownNet(t, 1, 4)
		w.run(time.Minute) // the grantors settle
		member, other, leaver := w.sites[0], w.sites[1], w.sites[3]
		request := membership.Message{Step: membership.LeaveRequest, Number: member.disk.Epoch.Number + 1}
		request.Ballot.Node = other.id
		if named {
			request.Ballot.Node = member.id
		}
		member.membership.Receive(w.now, leaver.id, &request)
		w.run(10 * time.Second)
		if removed := w.removed(leaver.id); removed != named {
			t.Errorf("the request names the member that got it: %v, but that member has removed the sender: %v", named, removed)
		}
	}
}

// b1 was wiped just after its request, and is not silent yet. To admit it would leave no majority.
func TestLatestNamesakeIsAdmitted(t *testing.T) {
	cfg := membership.DefaultConfig()
	m := newNodeA(cfg, membership.HardState{Epoch: epochOf(1, "a", "a")})
	for _, id := range []store.NodeID{"b1", "b2"} {
		newcomer := membership.Member{Node: id, Region: "r", Name: "b"}
		m.Receive(time.Second, id, &membership.Message{Step: membership.JoinRequest, Newcomer: newcomer})
	}
	m.Tick(time.Second+cfg.BatchDelay, noPeers)
	if _, admitted := m.Epoch().Member("b2"); !admitted {
		t.Errorf("the members are %v, want a and b2", m.Epoch().Members)
	}
}

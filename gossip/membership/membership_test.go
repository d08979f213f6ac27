package membership_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

func TestNewcomersAreAdmitted(t *testing.T) {
	w := newNet(1, 10, 5)
	if !w.until(10*time.Second, w.allJoined) {
		t.Fatalf("%d of 10 are members after %v", w.members(), w.now)
	}
	if w.failure != "" {
		t.Fatal(w.failure)
	}
}

// Ballots compete if a newcomer asks twice while its proposer is busy, or if members start ballots
// during another one. A cluster of 300 nodes would then need 20 epochs and a million messages to
// form.
func TestManyNewcomersCauseNoCompetingBallots(t *testing.T) {
	for seed := range uint64(5) {
		w := newNet(seed, 60, 5)
		ballots := map[membership.Ballot]bool{}
		for !w.allJoined() && w.now < 20*time.Second {
			w.step()
			for _, f := range w.network.InFlight {
				if f.Message.Step == membership.Prepare {
					ballots[f.Message.Ballot] = true
				}
			}
		}
		if !w.allJoined() {
			t.Errorf("seed %d: %d of 60 nodes are members after %v", seed, w.members(), w.now)
		}
		if len(ballots) > 5 {
			t.Errorf("seed %d: there were %d ballots, want at most 5", seed, len(ballots))
		}
	}
}

func TestOneEpochIsDecidedOnce(t *testing.T) {
	seeds := uint64(200)
	if !testenv.Long() {
		seeds = 20
	}
	for seed := range seeds {
		w := newNet(seed, 3+int(seed%5), 1+int(seed%3))
		w.loss = 0.3
		for w.now < 20*time.Second {
			if s := w.sites[w.rng.IntN(len(w.sites))]; w.rng.IntN(50) == 0 {
				if s.down {
					w.boot(s)
				} else {
					s.down = true
				}
			}
			w.step()
		}
		w.loss = 0
		for _, s := range w.sites {
			if s.down {
				w.boot(s)
			}
		}
		formed := w.until(time.Minute, w.hasFormed)
		if w.failure != "" {
			t.Fatalf("seed %d: %s", seed, w.failure)
		}
		if !formed {
			t.Fatalf("seed %d: a minute after the last fault, %d of %d nodes are members and the grantors are %v",
				seed, w.members(), len(w.sites), w.sites[0].disk.Epoch.GrantorSets)
		}
	}
}

// A region of two replaces its tiebreaker when a nearer one appears. Any two majorities share a
// grantor all the time.
func TestNearerTiebreakerReplacesTheFormerOne(t *testing.T) {
	w := newNet(1, 6, 3)
	for _, reversed := range []bool{false, true, false} {
		w.nearestReversed = reversed
		formed := w.until(time.Minute, w.hasFormed)
		if w.failure != "" {
			t.Fatalf("reversed = %v: %s", reversed, w.failure)
		}
		if !formed {
			t.Fatalf("reversed = %v: the grantors are %v after a minute", reversed, w.sites[0].disk.Epoch.GrantorSets)
		}
	}
}

// The two nodes of a region suggest different tiebreakers. The region takes one of them and keeps
// it.
func TestDisagreementAboutTiebreakerCausesNoEpochs(t *testing.T) {
	w := newNet(1, 10, 5)
	w.nearestDiffers = true
	w.run(30 * time.Second)
	if !w.allJoined() {
		t.Fatalf("%d of 10 nodes are members after 30 s", w.members())
	}
	before := w.sites[0].disk.Epoch.Number
	w.run(30 * time.Second)
	if after := w.sites[0].disk.Epoch.Number; after != before {
		t.Errorf("the epoch is %d after 30 s and %d after 60 s, want no change", before, after)
	}
}

func TestMinorityAdmitsNobody(t *testing.T) {
	w := newNet(1, 6, 2)
	newcomer := w.sites[5]
	newcomer.down = true
	w.run(20 * time.Second) // the other five form a cluster
	for _, s := range w.sites[2:5] {
		s.down = true // two of five are left
	}
	w.boot(newcomer)
	w.run(40 * time.Second)
	if got := w.members(); got != 5 {
		t.Fatalf("two of five members decided on %d members", got)
	}
	for _, s := range w.sites[2:5] {
		w.boot(s)
	}
	if !w.until(30*time.Second, w.allJoined) {
		t.Errorf("%d members 30 s after the majority is back, want 6", w.members())
	}
}

func TestMinTimestampHoldsUntilTheEpochIsDecided(t *testing.T) {
	w := newNet(3, 3, 1)
	w.run(10 * time.Second)
	a := w.sites[0]
	newcomer := w.add("n9", "", "r0")
	newcomer.down = true // so that it asks no other member, which could admit it first
	hasMinTimestamp := func() bool {
		_, has := a.membership.MinTimestamp()
		return has
	}

	// While all messages are lost, the proposer gets no promises, and so proposes nothing.
	w.loss = 1
	request := membership.Message{Step: membership.JoinRequest, Newcomer: membership.Member{Region: "r"}}
	a.membership.Receive(w.now, newcomer.id, &request)
	w.run(100 * time.Millisecond)
	if hasMinTimestamp() {
		t.Fatal("the proposer has a MinTimestamp before it proposed")
	}

	w.loss = 0
	if !w.until(10*time.Second, hasMinTimestamp) {
		t.Fatal("the proposer never has a MinTimestamp")
	}
	minTimestamp, _ := a.membership.MinTimestamp()
	w.boot(a)
	if got, _ := a.membership.MinTimestamp(); got != minTimestamp {
		t.Fatalf("MinTimestamp = %v after a restart, want %v", got, minTimestamp)
	}

	w.run(10 * time.Second)
	if hasMinTimestamp() {
		t.Error("the proposer still has a MinTimestamp after the decision")
	}
	if got := len(a.disk.Epoch.Members); got != 4 {
		t.Errorf("the epoch has %d members, want 4", got)
	}
	if m, _ := a.disk.Epoch.Member(newcomer.id); m.Since != minTimestamp {
		t.Errorf("Since of the newcomer = %v, want the MinTimestamp, %v", m.Since, minTimestamp)
	}
}

// Only b accepts the proposal of a, while a accepts a proposal of c. Node b then completes the
// proposal of a, so the MinTimestamp of a must remain in force throughout.
func TestMinTimestampOutlivesCompetingProposals(t *testing.T) {
	var last clock.Time
	timestamp := func() clock.Timestamp {
		last++
		return clock.Timestamp{Wall: last}
	}
	hardState := membership.HardState{Epoch: epochOf(1, "a", "a", "b", "c", "d", "e")}
	cfg := membership.DefaultConfig()
	a := membership.New(nodeA, cfg, hardState, stubOwner(timestamp), zeroRand)
	mine := membership.Ballot{Round: 1, Node: "a"}
	theirs := membership.Ballot{Round: 1, Node: "c"}

	a.Receive(0, "f", &membership.Message{Step: membership.JoinRequest})
	a.Tick(cfg.BatchDelay, noPeers)
	a.Receive(0, "c", &membership.Message{Step: membership.Prepare, Number: 2, Ballot: theirs})
	for _, id := range []store.NodeID{"b", "d"} {
		a.Receive(0, id, &membership.Message{Step: membership.Promise, Number: 2, Ballot: mine})
	}
	var proposed membership.Epoch
	for _, env := range a.TakeMessages() {
		if slices.Contains(env.To, "b") && env.Message.Step == membership.Accept {
			proposed = env.Message.Value
		}
	}
	if _, in := proposed.Member("f"); !in {
		t.Fatalf("a proposed %+v, want f admitted", proposed)
	}
	holds := func(when string) {
		t.Helper()
		if minTimestamp, held := a.MinTimestamp(); !held || minTimestamp != proposed.MinTimestamp {
			t.Errorf("%s MinTimestamp = %v, %v, want %v: b may have accepted the proposal", when, minTimestamp, held, proposed.MinTimestamp)
		}
	}
	holds("after a promised a higher ballot")
	saved, _ := a.Save()
	a = membership.New(nodeA, cfg, saved, stubOwner(timestamp), zeroRand)
	holds("after a restart")

	// Only MinTimestamp reminds a that an epoch is undecided.
	a.Tick(0, noPeers)
	for _, id := range []store.NodeID{"d", "e"} {
		a.Receive(0, id, &membership.Message{Step: membership.Promise, Number: 2, Ballot: membership.Ballot{Round: 2, Node: "a"}})
	}
	again := 0
	for _, env := range a.TakeMessages() {
		if env.Message.Step != membership.Accept {
			continue
		}
		again++
		if got := env.Message.Value.MinTimestamp; got != proposed.MinTimestamp {
			t.Errorf("a proposes again with MinTimestamp %v, want %v, above which it has closed nothing", got, proposed.MinTimestamp)
		}
	}
	if again == 0 {
		t.Error("a does not propose after a restart, though it has a MinTimestamp")
	}
	holds("after a proposed again")

	other := proposed
	other.Proposer = "c"
	other.MinTimestamp = clock.Timestamp{Wall: 1000}
	a.Receive(0, "c", &membership.Message{Step: membership.Accept, Number: 2, Ballot: membership.Ballot{Round: 3, Node: "c"}, Value: other})
	holds("after a accepted another proposal")
	saved, _ = a.Save()
	a = membership.New(nodeA, cfg, saved, stubOwner(timestamp), zeroRand)
	holds("after another restart")
	a.Receive(0, "b", &membership.Message{Step: membership.Decided, Value: proposed})
	if minTimestamp, held := a.MinTimestamp(); held {
		t.Errorf("MinTimestamp = %v after the epoch was decided, want none", minTimestamp)
	}
}

func TestAcceptedBeforeAProposalCountsNothing(t *testing.T) {
	hardState := membership.HardState{Epoch: epochOf(2, "a", "a", "b", "c")}
	a := newNodeA(membership.DefaultConfig(), hardState)
	a.Receive(0, "d", &membership.Message{Step: membership.JoinRequest})
	a.Tick(time.Second, noPeers)
	ballot := a.TakeMessages()[0].Message.Ballot
	for _, from := range []store.NodeID{"b", "c"} {
		a.Receive(time.Second, from, &membership.Message{Step: membership.Accepted, Number: 3, Ballot: ballot})
	}
	if got := a.Epoch().Number; got != 2 {
		t.Errorf("epoch %d is adopted, want 2", got)
	}
}

func TestMembershipIsBounded(t *testing.T) {
	cfg := membership.DefaultConfig()
	cfg.MaxMembers = 3
	a := newNodeA(cfg, membership.HardState{})
	a.Bootstrap()
	for i := range 5 {
		a.Receive(0, store.NodeID(fmt.Sprint("b", i)), &membership.Message{Step: membership.JoinRequest})
	}
	a.Tick(time.Second, noPeers)
	if got := len(a.Epoch().Members); got != 3 {
		t.Errorf("%d members, want the bound of 3", got)
	}
}

// Another proposer fills the epoch while a newcomer waits here.
func TestEpochOfOthersLeavesNoRoom(t *testing.T) {
	cfg := membership.DefaultConfig()
	cfg.MaxMembers = 3
	hardState := membership.HardState{Epoch: epochOf(1, "a", "a")}
	a := newNodeA(cfg, hardState)
	for _, id := range []store.NodeID{"x", "y"} {
		a.Receive(0, id, &membership.Message{Step: membership.JoinRequest})
	}
	next := hardState.Epoch
	next.Number = 2
	next.Members = []membership.Member{{Node: "a"}, {Node: "b"}}
	a.Receive(0, "b", &membership.Message{Step: membership.Decided, Value: next})
	a.Tick(time.Second, noPeers)
	a.Receive(time.Second, "b", &membership.Message{Step: membership.Promise, Number: 3, Ballot: membership.Ballot{Round: 1, Node: "a"}})
	for _, env := range a.TakeMessages() {
		if got := len(env.Message.Value.Members); got > cfg.MaxMembers {
			t.Errorf("%d members proposed, want at most %d", got, cfg.MaxMembers)
		}
	}
}

// Grantors consent to a change only once their resolved timestamps show that they have each other's
// writes.
func TestGrantorsChangeOnlyWhenCaughtUp(t *testing.T) {
	w := newNet(1, 3, 1)
	w.resolvedStuck = true
	w.run(20 * time.Second)
	if !w.allJoined() {
		t.Fatalf("%d of 3 nodes are members", w.members())
	}
	if got := w.grantors().Grantors; len(got) != 1 {
		t.Errorf("the grantors are %v, want only the founder while no timestamp is resolved", got)
	}
	w.resolvedStuck = false
	if !w.until(20*time.Second, w.hasExpectedGrantors) {
		t.Errorf("grantors are %v, want all three", w.sites[0].disk.Epoch.GrantorSet("r0").Grantors)
	}
}

// A member reports that its grants have expired only Config.GrantExpiry after its start or a change
// of grantors.
func TestGrantsExpireBeforeTheNextChange(t *testing.T) {
	cfg := membership.DefaultConfig()
	hardState := membership.HardState{Epoch: epochOf(1, "b", "a", "b")}
	const start = time.Hour
	a := newNodeA(cfg, hardState)
	round := uint64(0)
	expired := func(now time.Duration) bool {
		round++
		a.Tick(now, func() []store.NodeID { return []store.NodeID{"b"} })
		m := &membership.Message{Step: membership.Prepare, Number: a.Epoch().Number + 1, Ballot: membership.Ballot{Round: round, Node: "b"}}
		a.Receive(now, "b", m)
		for _, env := range a.TakeMessages() {
			if env.Message.Step == membership.Promise {
				return !env.Message.GrantsExpired.IsZero()
			}
		}
		t.Fatalf("no promise at %v", now)
		return false
	}
	decide := func(now time.Duration, number, grantorsOf uint64) {
		next := hardState.Epoch
		next.Number = number
		next.GrantorSets = []membership.GrantorSet{{Grantors: []store.NodeID{"a", "b"}, Epoch: grantorsOf}}
		a.Receive(now, "b", &membership.Message{Step: membership.Decided, Value: next})
	}
	checkWait := func(cause string, from time.Duration) {
		t.Helper()
		for _, after := range []time.Duration{0, cfg.GrantExpiry - 1, cfg.GrantExpiry} {
			if got, want := expired(from+after), after == cfg.GrantExpiry; got != want {
				t.Errorf("%v after %s, the grants have expired: %v, want %v", after, cause, got, want)
			}
		}
	}
	checkWait("the start", start)
	decide(start+time.Minute, 2, 2)
	checkWait("a change of grantors", start+time.Minute)
	decide(start+time.Hour, 3, 2)
	if !expired(start + time.Hour) {
		t.Error("an epoch with the same grantors makes them wait again")
	}
}

// If a proposer fails after its Accept, every member tries to complete the ballot. In a large
// cluster they must not keep interrupting each other.
func TestManyProposersDecide(t *testing.T) {
	w := newNet(1, 0, 1)
	var members []membership.Member
	for i := range 80 {
		s := w.add(fmt.Sprintf("n%02d", i), "", "r")
		members = append(members, membership.Member{Node: s.id, Region: "r", Since: clock.Timestamp{Wall: 1}})
	}
	for _, s := range w.sites {
		s.membership.Bootstrap(members...)
		next := *s.membership.Epoch()
		next.Number++
		ballot := membership.Ballot{Round: 1, Node: "n00"}
		s.membership.Receive(w.now, "n00", &membership.Message{Step: membership.Accept, Number: next.Number, Ballot: ballot, Value: next})
		w.flush(s)
	}
	if !w.until(4*time.Second, func() bool { return w.decided[2] != "" }) {
		t.Errorf("epoch 2 is not decided after %v", w.now)
	}
	if w.failure != "" {
		t.Error(w.failure)
	}
}

func TestEveryStepHasAName(t *testing.T) {
	for step := range membership.Introduction + 2 {
		exists := membership.JoinRequest <= step && step <= membership.Introduction
		if named := step.String() != "unknown"; named != exists {
			t.Errorf("step %d has the name %q", step, step)
		}
	}
}

// A node that has proposed a newcomer holds back the resolved timestamp, so ballots for a change of
// grantors come to nothing and are repeated. They must not keep that node from trying again.
func TestInterruptedAdmissionIsRepeated(t *testing.T) {
	cfg := membership.DefaultConfig()
	a := newNodeA(cfg, membership.HardState{Epoch: epochOf(1, "a", "a", "b", "c")})
	peers := func() []store.NodeID { return []store.NodeID{"b", "c", "new"} }
	now := time.Second
	round := uint64(1)
	interrupt := func() {
		round++
		a.Receive(now, "c", &membership.Message{Step: membership.Prepare, Number: 2, Ballot: membership.Ballot{Round: round, Node: "c"}})
	}
	hasSent := func(step membership.Step) bool {
		return slices.ContainsFunc(a.TakeMessages(), func(env membership.Envelope) bool { return env.Message.Step == step })
	}

	a.Receive(now, "new", &membership.Message{Step: membership.JoinRequest})
	a.Tick(now, peers)
	interrupt()
	a.Receive(now, "b", &membership.Message{Step: membership.Promise, Number: 2, Ballot: membership.Ballot{Round: 1, Node: "a"}})
	if !hasSent(membership.Accept) {
		t.Fatal("the newcomer was not proposed")
	}

	for end := now + 2*cfg.RetryTimeout; now <= end; now += cfg.RetryTimeout / 4 {
		interrupt()
		a.Tick(now, peers)
	}
	if !hasSent(membership.Prepare) {
		t.Errorf("no new ballot within %v", 2*cfg.RetryTimeout)
	}
}

func TestLatestIsAboveEveryTimestampOfAnEpoch(t *testing.T) {
	high := clock.Timestamp{Wall: 9, Logical: 1}
	for name, field := range map[string]func(*membership.Epoch) *clock.Timestamp{
		"the last admission":   func(e *membership.Epoch) *clock.Timestamp { return &e.MinTimestamp },
		"an earlier admission": func(e *membership.Epoch) *clock.Timestamp { return &e.Members[1].Since },
		"a removal":            func(e *membership.Epoch) *clock.Timestamp { return &e.Removed[1].MaxTimestamp },
		"a loss of grantors":   func(e *membership.Epoch) *clock.Timestamp { return &e.GrantorSets[1].MinResolved },
		"a recovery":           func(e *membership.Epoch) *clock.Timestamp { return &e.Recovery.Timestamp },
	} {
		e := epochOf(2, "a", "a", "b")
		e.Members[0].Since = clock.Timestamp{Wall: 9}
		e.Removed = make([]membership.Removed, 2)
		e.GrantorSets = make([]membership.GrantorSet, 2)
		*field(&e) = high
		if got := e.Latest(); got != high {
			t.Errorf("Latest = %v, want %v, the timestamp of %s", got, high, name)
		}
	}
}

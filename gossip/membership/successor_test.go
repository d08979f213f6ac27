package membership_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A wallOwner is an Owner whose wall clock stands at the given time.
type wallOwner struct {
	stubOwner
	wall int64
}

func (o wallOwner) Wall() int64 { return o.wall }

// restartAt returns node a with the given hard state, and with a wall clock that stands at wall.
func restartAt(wall int64, saved membership.HardState) *membership.Membership {
	owner := wallOwner{stubOwner: func() clock.Timestamp { return clock.Timestamp{Wall: 1} }, wall: wall}
	return membership.New(nodeA, membership.DefaultConfig(), saved, owner, func(string, uint64, uint64) uint64 { return 0 })
}

// announce returns the announcement of e by a node with the given wall clock, which has measured the given
// age of the recovery.
func announce(e membership.Epoch, wall int64, age time.Duration) *membership.Message {
	return &membership.Message{Step: membership.Decided, Value: e, Timestamp: clock.Timestamp{Wall: wall}, RecoveryAge: age}
}

// splitEpochs returns an epoch of a and b, and the successor that b has made of it when its clock showed
// the given time.
func splitEpochs(recoveredAt int64) (own, successor membership.Epoch) {
	own = membership.Epoch{Number: 4, Cluster: 1, Members: []membership.Member{{Node: "a"}, {Node: "b"}}}
	recovery := membership.Recovery{Replaces: []uint64{1}, Epoch: 5, Timestamp: clock.Timestamp{Wall: recoveredAt}}
	return own, membership.Epoch{Number: 5, Cluster: 9, Members: own.Members[1:], Recovery: recovery}
}

func TestForeignEpoch(t *testing.T) {
	members := func(ids ...store.NodeID) (all []membership.Member) {
		for _, id := range ids {
			all = append(all, membership.Member{Node: id})
		}
		return all
	}
	// The last recovery is made at time 50.
	recovered := func(number uint64, ids []membership.Member, replaces ...uint64) membership.Epoch {
		recovery := membership.Recovery{Replaces: replaces, Epoch: number, Timestamp: clock.Timestamp{Wall: 50}}
		return membership.Epoch{Number: number + 1, Cluster: 9, Members: ids, Recovery: recovery}
	}
	successor := recovered(5, members("b"), 1)
	twice := recovered(7, members("b"), 1, 2)
	twice.Removed = []membership.Removed{{Node: "a", Epoch: 5, MaxTimestamp: clock.Timestamp{Wall: 20}}}

	member := membership.Epoch{Number: 4, Cluster: 1, Members: members("a", "b")}
	waiting := membership.Epoch{Number: 8, Cluster: 1, Members: members("b")}
	founder := membership.Epoch{Number: 1, Cluster: 1, Members: members("a")}
	removedB := membership.Epoch{Number: 5, Cluster: 1, Members: members("a"), Removed: []membership.Removed{{Node: "b", Epoch: 5}}}
	vote := membership.Epoch{Number: 5, Cluster: 3, Members: members("a", "b"), Recovery: membership.Recovery{Replaces: []uint64{1}, Epoch: 5}}
	off := []membership.Downtime{{From: 40, Until: 60}}

	const ignores, adopts, stops = "ignores", "adopts", "stops"
	for _, tt := range []struct {
		name               string
		own, voted, theirs membership.Epoch
		downtimes          []membership.Downtime
		want               string
	}{
		{name: "a lone founder meets a larger cluster", own: founder, theirs: membership.Epoch{Number: 2, Cluster: 9, Members: members("b", "c")}, want: ignores},
		{name: "an unrelated cluster was recovered", own: member, theirs: recovered(5, members("c"), 2), downtimes: off, want: ignores},
		{name: "a survivor missed the decision", own: member, theirs: recovered(5, members("a"), 1), want: adopts},
		{name: "a node was waiting to join", own: waiting, theirs: successor, want: adopts},
		{name: "a survivor went on in the old cluster", own: member, theirs: recovered(4, members("a"), 1), want: stops},
		{name: "it voted for a recovery that was superseded", own: member, voted: vote, theirs: recovered(5, members("b"), 3, 1), want: stops},
		{name: "it was off", own: member, theirs: successor, downtimes: off, want: stops},
		{name: "it was off, and has restarted since", own: member, theirs: successor, downtimes: append(off, membership.Downtime{From: 70, Until: 80}), want: stops},
		{name: "it was off, but had removed a survivor", own: removedB, theirs: successor, downtimes: off, want: ignores},
		{name: "it was never off", own: member, theirs: successor, want: ignores},
		{name: "it was off before and after", own: member, theirs: successor, downtimes: []membership.Downtime{{From: 10, Until: 49}, {From: 51, Until: 60}}, want: ignores},
		{name: "it was off during two recoveries", own: member, theirs: twice, downtimes: []membership.Downtime{{From: 10, Until: 60}}, want: stops},
		{name: "it was off only during the second of two", own: member, theirs: twice, downtimes: off, want: ignores},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := restartAt(100, membership.HardState{Epoch: tt.own, Value: tt.voted})
			r.SetDowntimes(tt.downtimes)
			r.Receive(0, "b", announce(tt.theirs, 100, 50))
			saved, _ := r.Save()
			r = restartAt(100, saved)
			got := ignores
			switch {
			case r.Replaced():
				got = stops
			case r.Epoch().Cluster == 9:
				got = adopts
			}
			if got != tt.want {
				t.Errorf("the node %s the epoch, want: it %s it", got, tt.want)
			}
			r.AnnounceEpoch("f")
			if silent := len(r.TakeMessages()) == 0; silent != r.Replaced() {
				t.Error("a node must announce its cluster exactly if that was not replaced")
			}
		})
	}
}

// The survivor's clock was ahead, so the recovery's timestamp falls into a downtime that begins after this
// node has met the successor.
func TestRunningNodeNeverObeysLater(t *testing.T) {
	own, successor := splitEpochs(50)
	r := restartAt(30, membership.HardState{Epoch: own})
	r.Receive(0, "b", announce(successor, 55, 5))
	own.Number++
	r.Receive(0, "c", &membership.Message{Step: membership.Decided, Value: own})
	saved, _ := r.Save()

	r = restartAt(61, saved)
	r.SetDowntimes([]membership.Downtime{{From: 40, Until: 60}})
	r.Receive(0, "b", announce(successor, 61, 6)) // the survivor was off too, and its clock is right again
	if r.Replaced() {
		t.Error("the node obeys a recovery that it had already outlived")
	}
}

// The node was off from 40 to 60, and meets the successor at 100. The recovery's timestamp is always 50.
func TestRecoveryIsDatedByOwnClock(t *testing.T) {
	for _, tt := range []struct {
		name string
		wall int64         // the survivor's clock at 100
		age  time.Duration // for how long the survivor has run since the recovery
		want bool
	}{
		{name: "made at 50", wall: 100, age: 50, want: true},
		{name: "made at 50, and the survivor was off briefly", wall: 100, age: 45, want: true},
		{name: "made at 55 with a clock that is behind", wall: 95, age: 45, want: true},
		{name: "made at 80 with a clock that is behind", wall: 70, age: 20},
		{name: "made at 80 with a clock that was behind", wall: 100, age: 20},
		{name: "made at 80 with a clock that was behind, and the survivor was off", wall: 100, age: 5},
		{name: "made at 20 with a clock that is ahead", wall: 130, age: 80},
		{name: "made at 20 with a clock that was ahead", wall: 100, age: 80},
		{name: "made at 20 with a clock that is ahead, and the survivor was off", wall: 130, age: 50},
	} {
		own, successor := splitEpochs(50)
		r := restartAt(100, membership.HardState{Epoch: own})
		r.SetDowntimes([]membership.Downtime{{From: 40, Until: 60}})
		r.Receive(0, "b", announce(successor, tt.wall, tt.age))
		if r.Replaced() != tt.want {
			t.Errorf("%s: the node obeys: %v, want %v", tt.name, r.Replaced(), tt.want)
		}
	}
}

func TestDelayedAnnouncementIsNotFinal(t *testing.T) {
	own, successor := splitEpochs(50)
	r := restartAt(100, membership.HardState{Epoch: own})
	r.SetDowntimes([]membership.Downtime{{From: 40, Until: 60}})
	r.Receive(0, "b", announce(successor, 70, 20))
	if r.Replaced() || !r.Departed("b") {
		t.Fatalf("after a delayed announcement, Replaced = %v and Departed = %v, want false and true", r.Replaced(), r.Departed("b"))
	}
	r.Receive(0, "b", announce(successor, 100, 50))
	if !r.Replaced() {
		t.Error("the node does not obey a timely announcement")
	}
}

// A node learns the age of the recovery with its epoch, adds the time for which it runs, and keeps nearly all
// of that across a restart.
func TestRecoveryAgeIsALowerBound(t *testing.T) {
	_, recovered := splitEpochs(50)
	announcedAge := func(r *membership.Membership) time.Duration {
		r.TakeMessages()
		r.AnnounceEpoch("f")
		return r.TakeMessages()[0].Message.RecoveryAge
	}
	const learned, ran = time.Minute, 24 * time.Hour
	r := restartAt(100, membership.HardState{})
	r.Receive(time.Hour, "b", announce(recovered, 100, learned))
	var disk membership.HardState
	writes := 0
	for now := time.Hour; now <= time.Hour+ran; now += time.Second {
		r.Tick(now, noPeers)
		if saved, dirty := r.Save(); dirty {
			disk = saved
			writes++
		}
	}
	if got := announcedAge(r); got != learned+ran || writes > 200 {
		t.Errorf("the node announces the age %v after %d writes, want %v after at most 200", got, writes, learned+ran)
	}
	r = restartAt(100, disk)
	r.Tick(1000*time.Hour, noPeers) // the monotonic clock may start anywhere
	if got := announcedAge(r); got > learned+ran || got < ran*9/10 {
		t.Errorf("after a restart the node announces the age %v, want a little less than %v", got, learned+ran)
	}
}

// Two of the three nodes of a region have left in a mistaken recovery. They grant no more leases in the old
// cluster, so it can remove them although they are running and keep announcing their epoch.
func TestDepartedMembersCanBeForgotten(t *testing.T) {
	w := grownNet(t, 1, 6)
	asked := w.sites[0]
	old := asked.disk.Epoch
	departed := []store.NodeID{"n1", "n3"}
	successor := membership.Epoch{
		Number:   old.Number + 1,
		Cluster:  old.Cluster + 1,
		Members:  []membership.Member{{Node: "n1"}, {Node: "n3"}},
		Recovery: membership.Recovery{Replaces: []uint64{old.Cluster}, Epoch: old.Number + 1},
	}
	w.sites[1].down = true
	w.sites[3].down = true
	removed := func() bool {
		for _, id := range departed {
			asked.membership.Receive(w.now, id, &membership.Message{Step: membership.Decided, Value: successor})
		}
		return w.allKnow("n1", false) && w.allKnow("n3", false)
	}
	w.until(10*time.Second, removed)
	if err := asked.membership.Forget(w.now, departed, false); err != nil {
		t.Fatal(err)
	}
	if !w.until(time.Minute, removed) {
		t.Errorf("the members are still %v", asked.disk.Epoch.Members)
	}
}

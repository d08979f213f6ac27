package membership_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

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
			stamp := stubOwner(func() clock.Timestamp { return clock.Timestamp{Wall: 1} })
			rand := func(string, uint64, uint64) uint64 { return 0 }
			r := membership.New(nodeA, membership.DefaultConfig(), membership.HardState{Epoch: tt.own, Value: tt.voted}, stamp, rand)
			r.SetDowntimes(tt.downtimes)
			r.Receive(0, "b", &membership.Message{Step: membership.Decided, Value: tt.theirs})
			saved, _ := r.Save()
			r = membership.New(nodeA, membership.DefaultConfig(), saved, stamp, rand)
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
	stamp := stubOwner(func() clock.Timestamp { return clock.Timestamp{Wall: 1} })
	rand := func(string, uint64, uint64) uint64 { return 0 }
	own := membership.Epoch{Number: 4, Cluster: 1, Members: []membership.Member{{Node: "a"}, {Node: "b"}}}
	successor := &membership.Message{Step: membership.Decided, Value: membership.Epoch{
		Number:   5,
		Cluster:  9,
		Members:  own.Members[1:],
		Recovery: membership.Recovery{Replaces: []uint64{1}, Epoch: 5, Timestamp: clock.Timestamp{Wall: 50}},
	}}
	r := membership.New(nodeA, membership.DefaultConfig(), membership.HardState{Epoch: own}, stamp, rand)
	r.Receive(0, "b", successor)
	own.Number++
	r.Receive(0, "c", &membership.Message{Step: membership.Decided, Value: own})
	saved, _ := r.Save()

	r = membership.New(nodeA, membership.DefaultConfig(), saved, stamp, rand)
	r.SetDowntimes([]membership.Downtime{{From: 40, Until: 60}})
	r.Receive(0, "b", successor)
	if r.Replaced() {
		t.Error("the node obeys a recovery that it had already outlived")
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

package membership_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/store"
)

// restart returns node a with the given hard state, after its first input.
func restart(saved membership.HardState) *membership.Membership {
	a := newNodeA(membership.DefaultConfig(), saved)
	a.Tick(bootedAt, noPeers)
	return a
}

// bootedAt is the time of a node's first input, because a monotonic clock may start anywhere.
const bootedAt = time.Hour

func TestForeignEpoch(t *testing.T) {
	members := func(ids ...store.NodeID) (all []membership.Member) {
		for _, id := range ids {
			all = append(all, membership.Member{Node: id})
		}
		return all
	}
	recovered := func(number uint64, ids []membership.Member, replaces ...uint64) membership.Epoch {
		recovery := membership.Recovery{Replaces: replaces, Epoch: number}
		return membership.Epoch{Number: number + 1, Cluster: 9, Members: ids, Recovery: recovery}
	}
	successor := recovered(5, members("b"), 1)
	unrelated := membership.Epoch{Number: 2, Cluster: 9, Members: members("b", "c")}

	member := membership.Epoch{Number: 4, Cluster: 1, Members: members("a", "b", "c")}
	waiting := membership.Epoch{Number: 8, Cluster: 1, Members: members("b")}
	founder := membership.Epoch{Number: 1, Cluster: 1, Members: members("a")}

	const ignores, adopts, yields = "ignores", "adopts", "yields to"
	for _, tt := range []struct {
		name        string
		own, theirs membership.Epoch
		met         store.NodeID  // a member that has treated the node as a fellow member
		after       time.Duration // since the node started
		want        string
	}{
		{name: "a lone founder meets a larger cluster", own: founder, theirs: unrelated, want: ignores},
		{name: "an unrelated cluster was recovered", own: member, theirs: recovered(5, members("c"), 2), want: ignores},
		{name: "a survivor missed the decision", own: member, theirs: recovered(5, members("a"), 1), want: adopts},
		{name: "a survivor's disk was rolled back", own: member, theirs: recovered(7, members("a"), 1), want: adopts},
		{name: "it was rolled back past two recoveries", own: member, theirs: recovered(7, members("a"), 1, 2), want: adopts},
		{name: "a node was waiting to join", own: waiting, theirs: successor, want: adopts},
		{name: "a survivor went on in the old cluster", own: member, theirs: recovered(4, members("a"), 1), want: yields},
		{name: "a lost node returns", own: member, theirs: successor, after: membership.YieldWindow - 1, want: yields},
		{name: "two lost nodes return together", own: member, theirs: successor, met: "c", want: yields},
		{name: "a lost node returns after two recoveries", own: member, theirs: recovered(7, members("b"), 1, 2), want: yields},
		{name: "the node has been running", own: member, theirs: successor, after: membership.YieldWindow, want: ignores},
		{name: "the node started just before the partition", own: member, theirs: successor, met: "b", want: ignores},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a := restart(membership.HardState{Epoch: tt.own})
			a.ObservePeer(bootedAt, "b", tt.own.Number) // an epoch arrives over a connection
			if tt.met != "" {
				a.Meet(tt.met)
			}
			a.Receive(bootedAt+tt.after, "b", &membership.Message{Step: membership.Decided, Value: tt.theirs})
			got := ignores
			switch {
			case a.Yields():
				got = yields
			case a.Epoch().Cluster == tt.theirs.Cluster:
				got = adopts
			}
			if got != tt.want {
				t.Errorf("the node %s the epoch, want: it %s it", got, tt.want)
			}
			if saved, _ := a.Save(); restart(saved).Yields() {
				t.Error("the node still yields after a restart")
			}
		})
	}
}

// Two of the three nodes of a region have left in a mistaken recovery. They grant no more leases in
// the old cluster, so it can remove them although they are running and keep announcing their epoch.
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
	announceSuccessor := func() {
		for _, id := range departed {
			asked.membership.Receive(w.now, id, &membership.Message{Step: membership.Decided, Value: successor})
		}
	}
	runUntilRemoved := func(d time.Duration) bool {
		return w.until(d, func() bool {
			announceSuccessor()
			return w.allExclude(departed...)
		})
	}
	runUntilRemoved(10 * time.Second) // nothing removes them yet, but they fall silent
	if err := asked.membership.Forget(w.now, departed, unforced); err != nil {
		t.Fatal(err)
	}
	if !runUntilRemoved(time.Minute) {
		t.Errorf("the members are still %v", asked.disk.Epoch.Members)
	}
}

func TestSurvivorThatMissedTheRecoveryIsTold(t *testing.T) {
	old := epochOf(4, "b", "b", "lost")
	successor := epochOf(6, "b", "a", "b")
	successor.Cluster = 9
	successor.Recovery = membership.Recovery{Replaces: []uint64{old.Cluster}, Epoch: 5}
	for from, want := range map[store.NodeID]bool{"b": true, "lost": false} {
		a := restart(membership.HardState{Epoch: successor})
		a.TakeMessages()
		a.Receive(bootedAt, from, &membership.Message{Step: membership.Decided, Value: old})
		told := slices.ContainsFunc(a.TakeMessages(), func(env membership.Envelope) bool { return env.Message.Step == membership.Decided })
		if told != want {
			t.Errorf("%s gets the new epoch in response to the old one: %t, want %t", from, told, want)
		}
	}
}

package gossip_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// joinRequest returns the request of the node id, whose clock shows wall.
func joinRequest(id store.NodeID, wall int64) *gossip.MembershipMessage {
	return &gossip.MembershipMessage{Message: membership.Message{
		Step:      membership.JoinRequest,
		Newcomer:  membership.Member{Node: id, Region: regionOf(id)},
		Timestamp: clock.Timestamp{Wall: clock.Time(wall)},
	}}
}

// The request overtakes the newcomer's first status, so it is all that the member knows.
func TestAdmissionNeedsTheClock(t *testing.T) {
	for _, tt := range []struct {
		name     string
		wall     int64
		admitted bool
	}{
		{"the clocks agree", startWall, true},
		{"the request took a second", startWall - int64(time.Second), true},
		{"the member's clock is ahead", startWall - int64(time.Minute), false},
		{"the newcomer's clock is ahead", startWall + int64(time.Minute), false},
		{"the newcomer's clock shows 1970", 0, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNet(t, gossip.DefaultConfig(), "a1")
			n.lose = loseAll
			n.join("a2")
			n.deliver("a2", "a1", joinRequest("a2", tt.wall))
			n.run(3 * n.cfg.Membership.RetryTimeout)
			if _, admitted := n.sites[0].Membership().Epoch().Member("a2"); admitted != tt.admitted {
				t.Errorf("admitted = %t, want %t", admitted, tt.admitted)
			}
		})
	}
}

// Their first statuses are lost, as if their sides of the connections had come up first.
func TestNodesThatJoinTogetherShareAnEpoch(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3")
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool { return regionOf(from) == "b" && isStatus(m) }
	before := n.sites[0].Membership().Epoch().Number
	for _, name := range []string{"b1", "b2", "b3"} {
		n.join(name)
	}
	n.run(2 * n.cfg.Membership.BatchDelay)
	if e := n.sites[0].Membership().Epoch(); e.Number != before+1 || len(e.Members) != len(n.sites) {
		t.Errorf("epoch %d has %d members, want epoch %d with %d", e.Number, len(e.Members), before+1, len(n.sites))
	}
}

// A request that was delayed shows a clock that is behind. In a large cluster the newcomer sends no
// statuses to most members, unless they ask.
func TestMemberAsksANewcomerForItsClock(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1")
	n.lose = loseAll
	n.join("a2")
	n.run(time.Second)

	asked := false
	n.lose = func(from, _ store.NodeID, m gossip.Message) bool {
		if status, ok := m.(*gossip.Status); ok && from == "a1" && status.RequestFull {
			asked = true
		}
		return isMembership(m) || (from == "a2" && !asked)
	}
	n.deliver("a2", "a1", joinRequest("a2", startWall-int64(time.Minute)))
	n.until("the newcomer is admitted", func() bool { return len(n.sites[0].Membership().Epoch().Members) == 2 })
}

// A new node is not admitted if its clock is far from the proposer's. A lead is no obstacle.
func TestNodeWithAnotherTimeIsNotAdmitted(t *testing.T) {
	tests := []struct {
		name         string
		apart        time.Duration // lead of the new node's clock over the proposer's
		stampedAhead time.Duration // lead of the proposer's timestamps over its clock
		want         int           // the number of members
	}{
		{"both clocks are correct", 0, 0, 2},
		{"the clocks differ within the limit", 900 * time.Millisecond, 0, 2},
		{"the new node's clock is ahead", time.Minute, 0, 1},
		{"the proposer's clock is ahead", -time.Minute, 0, 1},
		{"the proposer's timestamps are ahead", 0, time.Minute, 2},
	}
	for _, tt := range tests {
		n := newUnclustered(t, gossip.DefaultConfig(), "a1")
		a := n.sites[0]
		a.Membership().Bootstrap()
		a.replica.last = max(a.replica.last, clock.TimeOf(n.now.Wall).Add(tt.stampedAhead))
		n.run(time.Second)
		n.lose = n.misreportClock("a2", tt.apart)
		n.join("a2")
		n.run(20 * time.Second)
		if got := len(a.Membership().Epoch().Members); got != tt.want {
			t.Errorf("%s: %d members, want %d", tt.name, got, tt.want)
		}
	}
}

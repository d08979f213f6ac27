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
		Timestamp: clock.Timestamp{Wall: wall},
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

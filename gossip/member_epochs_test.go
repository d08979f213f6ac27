package gossip_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A peer that never receives the epoch sends an outdated status every 50 ms.
func TestEpochIsRepeatedWithBackoff(t *testing.T) {
	// Between regions, the first wait is 650 ms: 1.5 times Config.UnknownRTT, plus
	// Config.QueueDelay. Each further wait is twice as long, up to the RetryTimeout of 2 s. A node
	// that is no relay always waits that long.
	const interval = 50 * time.Millisecond
	regular, answer := &gossip.Status{Hash: anyHash}, &gossip.Status{}
	for _, tt := range []struct {
		name   string
		peer   store.NodeID
		status *gossip.Status
		want   []int64 // the times of the first copies, in milliseconds
	}{
		{name: "in the region", peer: "a2", status: regular, want: []int64{50, 100}},
		{name: "by a relay", peer: "b1", status: regular, want: []int64{650, 1950, 3950, 5950}},
		{name: "by another node", peer: "b1", status: answer, want: []int64{2000, 4000, 6000}},
		{name: "to a non-member", peer: "c1", status: regular, want: []int64{650, 1950, 3950, 5950}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNet(t, gossip.DefaultConfig())
			n.lose = loseAll // so that no round trip is measured
			n.form("a1", "a2", "b1")
			n.join("c1")
			n.settle()
			var got []int64
			for len(got) < len(tt.want) && n.now.Mono < time.Minute {
				n.run(interval)
				n.sent = nil
				n.deliver(tt.peer, "a1", tt.status)
				n.settle()
				if slices.ContainsFunc(n.sent, func(m sent) bool { return m.To == tt.peer && isDecided(m.Message) }) {
					got = append(got, n.now.Mono.Milliseconds())
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("the epoch was sent after %v ms, want %v", got, tt.want)
			}
		})
	}
}

func TestNewcomerGetsOneEpochFromEachRegion(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3", "b1", "b2", "b3")
	n.lose = isolate("c1")
	n.sent = nil
	newcomer := n.join("c1")
	n.settle()
	var senders []store.NodeID
	for _, m := range n.sent {
		if m.To == "c1" && isDecided(m.Message) {
			senders = append(senders, m.From)
		}
	}
	if want := []store.NodeID{"a1", "b1"}; !slices.Equal(senders, want) {
		t.Errorf("%v sent the epoch, want %v", senders, want)
	}
	n.lose = nil
	n.run(5 * time.Second)
	if !newcomer.Membership().IsMember() {
		t.Error("the newcomer did not join after those copies were lost")
	}
}

// Neither node had a cluster at the time of the handshake, and b2 still has none when a2 introduces
// itself.
func TestIntroductionSeparatesClusters(t *testing.T) {
	n := newUnclustered(t, gossip.DefaultConfig(), "a2", "b2")
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return to == "a1" || to == "b1" || isDecided(m) }
	for _, s := range n.sites {
		region := s.peer.Region
		first := membership.Member{Node: store.NodeID(region + "1"), Region: region}
		s.Membership().Bootstrap(first, membership.Member{Node: s.peer.ID, Region: region})
		n.run(time.Second)
	}
	if got := n.site("b2").Foreign(); len(got) != 1 {
		t.Errorf("the foreign peers of b2 are %v, want a2", got)
	}
}

package gossip_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/gossip/progress"
	"hearsay/store"
)

// isRegularOrFull reports whether m is a status other than an answer.
func isRegularOrFull(m gossip.Message) bool {
	s, ok := m.(*gossip.Status)
	return ok && !s.IsAnswer()
}

// neighbors runs one status interval, and returns the sites to which each site sent a regular or
// full status.
func (n *net) neighbors() map[store.NodeID][]store.NodeID {
	n.t.Helper()
	n.sent = nil
	n.run(n.cfg.StatusInterval)
	to := map[store.NodeID][]store.NodeID{}
	for _, m := range n.sent {
		if isRegularOrFull(m.Message) && !slices.Contains(to[m.From], m.To) {
			to[m.From] = append(to[m.From], m.To)
		}
	}
	return to
}

// region returns the given number of names in region a.
func region(size int) []string {
	names := make([]string, size)
	for i := range names {
		names[i] = fmt.Sprintf("a%02d", i)
	}
	return names
}

// countReached returns the number of sites that statuses of from reach, directly or through others.
func countReached(to map[store.NodeID][]store.NodeID, from store.NodeID) int {
	seen := []store.NodeID{from}
	for i := 0; i < len(seen); i++ {
		for _, id := range to[seen[i]] {
			if !slices.Contains(seen, id) {
				seen = append(seen, id)
			}
		}
	}
	return len(seen)
}

// A region stays connected, whichever of its nodes fail.
func TestNeighborsConnectARegion(t *testing.T) {
	const maxNeighbors = 6
	for _, size := range []int{2, 7, 8, 9, 20, 28} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			n := newUnclustered(t, gossip.DefaultConfig(), region(size)...)
			rng := rand.New(rand.NewPCG(uint64(size), 1))
			for len(n.sites) > 1 {
				to := n.neighbors()
				for _, s := range n.sites {
					id := s.peer.ID
					if got := len(to[id]); got > maxNeighbors {
						t.Fatalf("%s sends its status to %d others, want at most %d", id, got, maxNeighbors)
					}
					if got, others := len(to[id]), len(n.sites)-1; others <= maxNeighbors && got != others {
						t.Fatalf("%s sends its status to %d others, want all %d", id, got, others)
					}
					if got := countReached(to, id); got != len(n.sites) {
						t.Fatalf("the status of %s reaches %d of %d sites", id, got, len(n.sites))
					}
				}
				for range 1 + rng.IntN(5) {
					if len(n.sites) == 1 {
						break
					}
					i := rng.IntN(len(n.sites))
					gone := n.sites[i].peer.ID
					n.sites = slices.Delete(n.sites, i, i+1)
					for _, s := range n.sites {
						s.PeerDown(n.now, gone)
					}
				}
			}
		})
	}
}

// In a large region each neighbor gets every other status, and still learns of every change to the
// version vector.
func TestHalfOfNeighborsAtATime(t *testing.T) {
	n := newCluster(t, region(20)...)
	n.run(3 * time.Second) // let the grantors settle
	now, next := n.neighbors(), n.neighbors()
	for _, s := range n.sites {
		id := s.peer.ID
		if len(now[id]) != 3 || len(next[id]) != 3 {
			t.Errorf("%s sends its status to %v and then %v, want three at a time", id, now[id], next[id])
		}
		both := slices.Concat(now[id], next[id])
		slices.Sort(both)
		if len(slices.Compact(both)) != 6 {
			t.Errorf("%s sends its status to %v and then %v, want six different nodes", id, now[id], next[id])
		}
	}
	n.write(n.sites[0], "k", 10)
	n.sent = nil
	n.run(time.Second)
	for _, m := range n.sent {
		if s, ok := m.Message.(*gossip.Status); ok && s.RequestFull {
			t.Errorf("%s asks %s for its full version vector, though nothing was lost", m.From, m.To)
		}
	}
}

// In an edge deployment, each node may be in a region of its own.
func TestStatusReachesAllRegions(t *testing.T) {
	var names []string
	for r := 'a'; r <= 'z'; r++ {
		names = append(names, string(r)+"1")
	}
	n := newCluster(t, append(names, "a2", "b2")...)
	for i := range 100 {
		n.write(n.sites[i%len(n.sites)], fmt.Sprint(i), 10)
		n.run(20 * time.Millisecond)
		n.checkResolved()
	}
	to := n.neighbors()
	for _, s := range n.sites {
		n.checkLag(s, 10*n.cfg.StatusInterval)
		if got := len(to[s.peer.ID]); got > 7 {
			t.Errorf("%s sends its status to %d others, want at most 7", s.peer.ID, got)
		}
		if got := countReached(to, s.peer.ID); got != len(n.sites) {
			t.Errorf("the status of %s reaches %d of %d sites", s.peer.ID, got, len(n.sites))
		}
	}
}

// A node tells every peer that it meets that it needs a snapshot, but afterwards sends statuses
// only to its neighbors. The other peers must still find out that it wants their writes.
func TestPushesResumeAfterASnapshot(t *testing.T) {
	var cities []string
	for r := 'a'; r <= 'r'; r++ {
		cities = append(cities, string(r)+"1")
	}
	for name, names := range map[string][]string{"among 18 regions": cities, "in a region of 9 nodes": region(9)} {
		t.Run(name, func(t *testing.T) {
			n := newNet(t, gossip.DefaultConfig(), names...)
			n.run(time.Second)
			joined := n.sites[0]
			for _, s := range n.sites[1:] {
				n.deliver(joined.peer.ID, s.peer.ID, &gossip.Status{Facts: gossip.Facts{NeedsSnapshot: true}})
			}
			n.run(2 * time.Second)
			for _, s := range n.sites[1:] {
				n.write(s, "k", 10)
				n.settle() // no time passes, so only a push can deliver the write
				n.checkCovered(joined, s.origin, 1)
			}
		})
	}
}

func TestOneNeighborInEachOtherRegion(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "b1", "b2", "b3", "c1", "c2", "c3")
	to := n.neighbors()
	for _, s := range n.sites {
		for _, region := range []string{"a", "b", "c"} {
			if region == s.peer.Region {
				continue
			}
			if got := inRegion(to[s.peer.ID], region); len(got) != 1 {
				t.Errorf("%s sends its status to %v of region %s, want one", s.peer.ID, got, region)
			}
		}
	}
}

// Most sites send each other nothing.
func TestResolvedSpreadsThroughOthers(t *testing.T) {
	n := newCluster(t, append(region(20), "b1", "b2", "c1")...)
	for i := range 100 {
		n.write(n.sites[i%len(n.sites)], fmt.Sprint(i), 10)
		n.run(20 * time.Millisecond)
		n.checkResolved()
	}
	for _, s := range n.sites {
		n.checkLag(s, 5*n.cfg.StatusInterval)
	}
}

// Regions a and c are cut off from each other. Their writes reach one node of region b first.
func TestStatusCrossesAThirdRegion(t *testing.T) {
	n := newCluster(t, "a1", "a2", "b1", "b2", "c1", "c2")
	n.lose = func(from, to store.NodeID, _ gossip.Message) bool {
		return (regionOf(from) == "a" && regionOf(to) == "c") || (regionOf(from) == "c" && regionOf(to) == "a")
	}
	for i := range 200 {
		n.write(n.sites[i%len(n.sites)], fmt.Sprint(i), 10)
		n.run(20 * time.Millisecond)
		n.checkResolved()
	}
	n.run(2 * time.Second)
	for _, s := range n.sites {
		n.checkLag(s, 5*n.cfg.StatusInterval)
		for _, o := range n.sites {
			n.checkCovered(s, o.origin, o.replica.vector.At(o.origin))
		}
	}
}

// A site without writes must still notice that its neighbor is silent, and return to it later.
func TestSilentNeighborIsReplaced(t *testing.T) {
	n := newCluster(t, "a1", "b1", "b2", "b3")
	first := inRegion(n.neighbors()["a1"], "b")[0]
	n.lose = partition("a1", first)
	n.run(4 * time.Second)
	if got := inRegion(n.neighbors()["a1"], "b"); len(got) != 2 || !slices.Contains(got, first) {
		t.Errorf("a1 sends its status to %v of region b, want %s, which is silent, and another", got, first)
	}
	for _, s := range n.sites {
		n.checkLag(s, 4*n.cfg.StatusInterval)
	}
	n.lose = nil
	n.run(2 * time.Second)
	if got := inRegion(n.neighbors()["a1"], "b"); !slices.Equal(got, []store.NodeID{first}) {
		t.Errorf("a1 sends its status to %v of region b, want %s alone, which answers again", got, first)
	}
}

// A report is ignored if it has more or fewer lags than there are members.
func TestLagsOfOtherLengthAreNotUsed(t *testing.T) {
	n := newCluster(t, "a1", "b1", "c1")
	a := n.sites[0]
	n.lose = isolate("a1")
	right := progress.LagBytes(len(n.sites))
	for _, size := range []int{right - 1, right + 1} {
		before := a.Progress()
		n.deliver("b1", "a1", &gossip.Status{
			Hash:     gossip.HashVector(a.replica.vector),
			Facts:    gossip.Facts{Epoch: a.Membership().Epoch().Number},
			Progress: &progress.Report{Closed: a.Resolved().Next(), Lags: make([]byte, size)},
		})
		if got := a.Progress(); !slices.Equal(got, before) {
			t.Errorf("%d bytes of lags for 3 members changed the progress from %v to %v", size, before, got)
		}
	}
}

// The round trip is known before the first write needs a relay.
func TestRoundTripIsMeasuredWhenPeersMeet(t *testing.T) {
	n := newUnclustered(t, gossip.DefaultConfig(), "a1")
	const oneWay = 50 * time.Millisecond
	n.delay = wanDelay(oneWay)
	n.join("b1")
	n.join("b2")
	n.run(500 * time.Millisecond)
	a := n.sites[0]
	n.sent = nil
	n.lose = func(from, to store.NodeID, m gossip.Message) bool { return isLogBatch(m) && to == relayOfSent(n) }
	n.write(a, "k", 10)
	n.run(relayTimeout(n.cfg, oneWay) + oneWay + 3*timeStep)
	if got := a.replica.count("wan_hedge_sent"); got != 1 {
		t.Errorf("%d hedges within one and a half round trips and %v, want 1", got, n.cfg.Hedge)
	}
}

// A new connection often loses its first statuses. A node that took the wait for an answer for the
// distance would move its region's tiebreaker to a region that is further away.
func TestLostStatusesDoNotLengthenTheDistance(t *testing.T) {
	const oneWay = 30 * time.Millisecond
	n := newCluster(t, "b1")
	n.delay = wanDelay(oneWay)
	a := n.join("a1")
	n.lose = isolate("a1")
	n.run(500 * time.Millisecond)
	n.lose = nil
	n.run(2 * time.Second)
	if got := a.Layout().Latency; got != oneWay {
		t.Errorf("a1 believes that region b is %v away, want %v", got, oneWay)
	}
}

// relayOfSent returns the receiver of the first log batch.
func relayOfSent(n *net) store.NodeID {
	for _, m := range n.sent {
		if isLogBatch(m.Message) {
			return m.To
		}
	}
	return ""
}

// A status that announces a new lease tag may be lost. The version vector of a later status must
// not be attributed to the old tag.
func TestVectorComesWithItsLeaseTag(t *testing.T) {
	n := newCluster(t, "a1", "a2", "a3")
	a := n.sites[0]
	n.run(5 * time.Second)
	n.sent = nil
	for range 10 {
		n.write(a, "k", 10)
		n.run(300 * time.Millisecond)
	}
	statuses := 0
	for _, m := range n.sent {
		s, ok := m.Message.(*gossip.Status)
		if !ok || m.To != a.peer.ID {
			continue
		}
		if _, held := s.Vector.Find(a.origin); held {
			statuses++
			if s.Tag == (lease.Tag{}) {
				t.Fatalf("%s sends %v without a lease tag", m.From, s.Vector)
			}
		}
	}
	if statuses == 0 {
		t.Fatal("no status names the writes")
	}
}

package gossip_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// timeToReadClocks is long enough for a few readings of each peer's clock, which statuses carry
// every 3 s.
const timeToReadClocks = 9 * time.Second

func TestClockSkew(t *testing.T) {
	cfg := gossip.DefaultConfig()
	late := cfg.UnknownRTT + 1250*time.Millisecond // the delay of a reading that clockcheck allows for
	const drift = 2 * time.Millisecond             // what it allows for on top, for a reading that is a few seconds old
	tests := []struct {
		name  string
		sites []string
		by    time.Duration // error of the local clock
		quiet time.Duration // time without messages
		want  time.Duration
	}{
		{"a correct clock", []string{"a1", "a2", "a3"}, 0, 0, 0},
		{"a clock that is behind", []string{"a1", "a2", "a3"}, -time.Second, 0, time.Second},
		{"a clock that is ahead", []string{"a1", "a2", "a3"}, 2 * time.Second, 0, late - 2*time.Second},
		{"a lead that network delay explains", []string{"a1", "a2", "a3"}, late, 0, 0},
		{"one peer cannot overrule the node", []string{"a1", "a2"}, -time.Second, 0, 0},
		{"a node without peers", []string{"a1"}, -time.Second, 0, 0},
		{"peers in other regions count", []string{"a1", "b1", "c1"}, -time.Second, 0, time.Second},
		{"readings outlast a short silence", []string{"a1", "a2", "a3"}, -time.Second, 5 * time.Second, time.Second},
		{"readings expire in a long silence", []string{"a1", "a2", "a3"}, -time.Second, 21 * time.Second, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := newNet(t, cfg, tt.sites...)
			n.run(timeToReadClocks)
			if tt.quiet > 0 {
				n.lose = loseAll
				n.run(tt.quiet)
			}
			now := n.now
			if got := n.sites[0].ClockSkew(now); got != 0 {
				t.Errorf("ClockSkew of a correct clock = %v, want 0", got)
			}
			now.Wall += int64(tt.by)
			if got := n.sites[0].ClockSkew(now); got < tt.want-50*time.Millisecond || got > tt.want+drift {
				t.Errorf("ClockSkew = %v, want %v", got, tt.want)
			}
		})
	}
}

// A node accepts no writes until it has compared its clock with two others, so it must learn them
// quickly. Here the first full status of each local peer is lost, as if that peer's side of the
// connection had come up first.
func TestClocksAreKnownAtOnce(t *testing.T) {
	for _, sites := range [][]string{{"a1", "a2", "a3"}, {"a1", "a2", "b1", "b2"}} {
		for i := range sites {
			cfg := gossip.DefaultConfig()
			n := newNet(t, cfg, sites...)
			s := n.sites[i]
			lostOne := map[store.NodeID]bool{}
			n.lose = func(from, to store.NodeID, m gossip.Message) bool {
				status, ok := m.(*gossip.Status)
				first := ok && status.Full && to == s.peer.ID && regionOf(from) == regionOf(to) && !lostOne[from]
				lostOne[from] = lostOne[from] || first
				return first
			}
			n.restart(s)
			n.run(3 * cfg.StatusInterval)
			if got := s.ClocksCompared(); got < 2 {
				t.Errorf("in the cluster %v, %s compared %d clocks, want at least 2", sites, s.peer.ID, got)
			}
		}
	}
}

// Delayed readings, for example after a pause, are not mistaken for clocks that went back.
func TestLateReadingsDoNotCount(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3")
	n.run(timeToReadClocks)
	n.delay = func(_, to store.NodeID, _ gossip.Message) time.Duration {
		if to == "a1" {
			return 3 * time.Second
		}
		return 0
	}
	n.run(4 * time.Second)
	if got := n.sites[0].ClockSkew(n.now); got != 0 {
		t.Errorf("ClockSkew with readings 3 s late = %v, want 0", got)
	}
}

// A flag on each peer saves a search in the table of clocks. The two must agree while connections
// come up, are replaced and go down, and while statuses are lost.
func TestKnownClocksAreThoseInTheTable(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "b1")
	random := rand.New(rand.NewPCG(1, 0))
	n.lose = func(store.NodeID, store.NodeID, gossip.Message) bool { return random.IntN(3) == 0 }
	s := n.sites[0]
	seen := map[bool]int{}
	for step := range 1000 {
		switch other := n.sites[1+random.IntN(3)].peer; random.IntN(6) {
		case 0:
			s.PeerDown(n.now, other.ID)
		case 1, 2:
			s.PeerUp(n.now, other)
		default:
			n.run(50 * time.Millisecond)
		}
		for _, other := range n.sites[1:] {
			known, inTable := s.KnowsClock(other.peer.ID)
			if known != inTable {
				t.Fatalf("step %d: the clock of %s is known = %v, but in the table = %v", step, other.peer.ID, known, inTable)
			}
			seen[known]++
		}
	}
	if seen[true] == 0 || seen[false] == 0 {
		t.Errorf("clocks were known %d times and unknown %d times, want both", seen[true], seen[false])
	}
}

// A node that starts with a clock far ahead finds every status late, so it learns its peers' clocks
// from probes alone.
func TestClockThatIsAheadIsFoundAfterARestart(t *testing.T) {
	const ahead = 10 * time.Second
	for _, sites := range [][]string{{"a1", "a2", "a3"}, {"a1", "b1", "c1"}} {
		n := newNet(t, gossip.DefaultConfig(), sites...)
		s := n.sites[0]
		n.lose = func(_, to store.NodeID, m gossip.Message) bool {
			if status, ok := m.(*gossip.Status); ok && to == s.peer.ID && status.Wall > 0 {
				status.Wall = n.now.Wall - int64(ahead)
			}
			if probe, ok := m.(*gossip.ClockProbe); ok && to == s.peer.ID && probe.Wall > 0 {
				probe.Wall = n.now.Wall - int64(ahead)
			}
			return false
		}
		n.restart(s)
		n.run(time.Second)
		if got := s.ClockSkew(n.now); got > -ahead+2*time.Second {
			t.Errorf("in the cluster %v, ClockSkew = %v, want %v less the usual delay", sites, got, -ahead)
		}
	}
}

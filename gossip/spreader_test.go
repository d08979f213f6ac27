package gossip_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/sim/strategy"
	"hearsay/store"
)

// newStrategyNet returns three regions of three nodes that have finished forming a cluster.
func newStrategyNet(t *testing.T, spec strategy.Spec) *net {
	t.Helper()
	cfg := gossip.DefaultConfig()
	strategy.NewCluster(spec, 0).Configure(&cfg)
	n := newNet(t, cfg, "a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2", "c3")
	n.run(5 * time.Second)
	n.sent = nil
	return n
}

func TestWhoPushesAWrite(t *testing.T) {
	for _, tt := range []struct {
		strategy       strategy.Spec
		writer, others int // the batches that the writer sends, and those of all other nodes together
	}{
		{"relay", 2 + 2, 2 * 2}, // two local peers and two relays, each of which has two local peers
		{"broadcast", 8, 0},
		{"pull", 2, 0},
		{"epidemic fanout=0", 2, 0},
		{"epidemic fanout=100", 8, 8 * 8},
	} {
		n := newStrategyNet(t, tt.strategy)
		a := n.sites[0]
		n.write(a, "k", 10)
		n.settle()
		writer := len(batchesFrom(n, "a1"))
		others := 0
		for _, s := range n.sites[1:] {
			others += len(batchesFrom(n, s.peer.ID))
		}
		if writer != tt.writer || others != tt.others {
			t.Errorf("%v: the writer sent %d batches and the others %d, want %d and %d", tt.strategy, writer, others, tt.writer, tt.others)
		}
		n.run(time.Second)
		n.checkCoveredByAll(a.origin, 1)
	}
}

func TestEveryStrategyRepairsLostPushes(t *testing.T) {
	for _, name := range strategy.Names() {
		n := newStrategyNet(t, strategy.Spec(name))
		n.lose = func(_, _ store.NodeID, m gossip.Message) bool {
			batch, ok := m.(*gossip.LogBatch)
			return ok && batch.Kind != gossip.PulledBatch
		}
		a := n.sites[0]
		n.write(a, "k", 10)
		n.run(3 * time.Second)
		n.checkCoveredByAll(a.origin, 1)
	}
}

// A region of two nodes needs its tiebreaker for a majority, so no strategy may leave that node to
// pull.
func TestTiebreakerIsPushedToWithoutRelays(t *testing.T) {
	for _, spec := range []strategy.Spec{"broadcast", "epidemic fanout=1", "pull"} {
		cfg := gossip.DefaultConfig()
		strategy.NewCluster(spec, 0).Configure(&cfg)
		n := newNet(t, cfg, "a1", "a2", "b1", "b2", "b3")
		// A tiebreaker is chosen by its round-trip time, which is measured when a connection opens.
		n.delay = func(store.NodeID, store.NodeID, gossip.Message) time.Duration { return 10 * time.Millisecond }
		for _, s := range n.sites {
			n.connect(s)
		}
		n.run(15 * time.Second)
		a := n.sites[0]
		tiebreakers := inRegion(a.Membership().Epoch().GrantorSet("a").Grantors, "b")
		if len(tiebreakers) != 1 {
			t.Fatalf("%v: the tiebreakers of region a are %v, want one", spec, tiebreakers)
		}
		for range 10 {
			n.sent = nil
			n.write(a, "k", 10)
			n.settle()
			if to := slices.DeleteFunc(batchesFrom(n, "a1"), func(id store.NodeID) bool { return id != tiebreakers[0] }); len(to) != 1 {
				t.Fatalf("%v: the writer sent %d batches to the tiebreaker, want 1", spec, len(to))
			}
		}
	}
}

// The version vector does not include a batch above a gap, so it cannot tell a node that it has
// passed that batch on before. The gap is no reason to pull either, because batches overtake each
// other.
func TestEpidemicAboveAGap(t *testing.T) {
	n := newStrategyNet(t, "epidemic fanout=8")
	a := n.sites[0]
	n.delay = func(_, to store.NodeID, m gossip.Message) time.Duration {
		if batch, ok := m.(*gossip.LogBatch); ok && batch.From == 0 && regionOf(to) != "a" {
			return 100 * time.Millisecond
		}
		return 0
	}
	n.write(a, "first", 10)
	n.settle()
	n.sent = nil
	n.write(a, "second", 10)
	n.settle()
	for _, s := range n.sites[3:] {
		if s.replica.count("gap_found") < 2 {
			t.Fatalf("%s did not get the second batch twice above the gap", s.peer.ID)
		}
		if got := len(batchesFrom(n, s.peer.ID)); got != 8 {
			t.Errorf("%s sent %d batches, want the fanout of 8", s.peer.ID, got)
		}
	}
	n.run(time.Second)
	n.checkCoveredByAll(a.origin, 2)
	for _, s := range n.sites {
		if got := s.replica.count("pull_sent"); got > 0 {
			t.Errorf("%s sent %d pulls for a batch that was in flight", s.peer.ID, got)
		}
	}
}

// A remote peer that is not a neighbor never says that it has installed the snapshot that it once
// needed.
func TestBroadcastIgnoresOutdatedFacts(t *testing.T) {
	n := newStrategyNet(t, "broadcast")
	a := n.sites[0]
	for _, s := range n.sites[3:] {
		n.deliver(s.peer.ID, "a1", &gossip.Status{Facts: gossip.Facts{NeedsSnapshot: true}})
	}
	n.write(a, "k", 10)
	n.settle()
	if got := batchesFrom(n, "a1"); len(got) != 8 {
		t.Errorf("a1 sent batches to %v, want to all 8 peers", got)
	}
}

func TestLayout(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig())
	n.delay = func(from, to store.NodeID, _ gossip.Message) time.Duration {
		if from == "c1" || to == "c1" {
			return 100 * time.Millisecond
		}
		return 10 * time.Millisecond
	}
	n.form("a1", "b1", "b2", "c1")
	n.run(time.Second)
	if got, want := n.sites[0].Layout(), (gossip.Layout{Regions: 3, RegionSize: 2, Latency: 100 * time.Millisecond}); got != want {
		t.Errorf("Layout() = %+v, want %+v", got, want)
	}
}

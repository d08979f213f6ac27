package gossip_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/compare"
	"hearsay/store"
)

// newComparing returns a cluster that compares replicas often. Every site holds the given number of
// entries.
func newComparing(t *testing.T, entries int, names ...string) *net {
	t.Helper()
	cfg := gossip.DefaultConfig()
	cfg.CompareInterval = 500 * time.Millisecond
	n := newClusterWith(t, cfg, names...)
	for i := range entries {
		n.write(n.sites[i%len(n.sites)], fmt.Sprint(i), 10)
	}
	n.run(5 * time.Second)
	return n
}

func (n *net) comparisons() (count int) {
	for _, m := range n.sent {
		if _, ok := m.Message.(*gossip.Comparison); ok {
			count++
		}
	}
	return count
}

func (n *net) countEvents(event string) (count int) {
	for _, s := range n.sites {
		count += s.replica.count(event)
	}
	return count
}

// The nodes report a lost entry and leave it lost, because they cannot tell it from a collected
// one.
func TestLostEntryIsReported(t *testing.T) {
	n := newComparing(t, 300, "a1", "b1")
	e := n.wrote[123]
	damaged := n.sites[1]
	delete(damaged.replica.entries, e.Key)
	n.run(2 * time.Second)
	for _, s := range n.sites {
		if got := s.Mismatches(); len(got) != 1 {
			t.Errorf("%s reports %+v, want one mismatch", s.peer.ID, got)
		}
	}
	if damaged.replica.entries[e.Key] != nil {
		t.Error("the lost entry was copied back, want it only reported")
	}
	n.write(n.sites[0], e.Key.Name, 10)
	n.run(2 * time.Second)
	if got := n.countEvents("replica_mismatch_ended"); got != 2 {
		t.Errorf("%d mismatches ended after the key was written again, want both", got)
	}
}

// A write that has not reached a site yet is not a mismatch.
func TestNewWriteIsNoDifference(t *testing.T) {
	n := newComparing(t, 300, "a1", "b1", "c1")
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return to == "c1" && isLogBatch(m) }
	for i := range 300 {
		n.write(n.sites[i%2], fmt.Sprint(i), 10)
		n.run(10 * time.Millisecond)
	}
	if got := n.countEvents("replica_mismatch"); got != 0 {
		t.Errorf("%d mismatches were reported while a site lacked rows, want none", got)
	}
}

// Two sites compare only writes that both have resolved, and only if their epochs and stable
// timestamps are equal.
func TestComparisonNeedsEqualScope(t *testing.T) {
	n := newComparing(t, 100, "a1", "b1")
	a := n.sites[0]
	epoch := a.Membership().Epoch().Number
	for _, tt := range []struct {
		name     string
		message  gossip.Comparison
		answered bool
	}{
		{"the same scope", gossip.Comparison{Epoch: epoch, Stable: a.Stable(), Through: a.Resolved()}, true},
		{"another epoch", gossip.Comparison{Epoch: epoch + 1, Stable: a.Stable(), Through: a.Resolved()}, false},
		{"another stable timestamp", gossip.Comparison{Epoch: epoch, Stable: clock.Timestamp{Wall: 1}, Through: a.Resolved()}, false},
		{"beyond its resolved timestamp", gossip.Comparison{Epoch: epoch, Stable: a.Stable(), Through: a.Resolved().Next()}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m := tt.message
			m.Step = compare.Sums
			m.Sums = make([]uint64, compare.Parts)
			n.sent = nil
			n.deliver("b1", "a1", &m)
			n.settle()
			if got := n.comparisons() > 0; got != tt.answered {
				t.Errorf("a comparison was answered: %v, want %v", got, tt.answered)
			}
		})
	}
}

package repair_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/repair"
	"hearsay/store"
)

// A node is a replica with its repairer.
type node struct {
	id       store.NodeID
	entries  map[store.Key]*store.Entry
	bad      map[int]bool // buckets that Recount finds bad
	repairer *repair.Repairer
	net      *net
	events   []repair.Event
}

// A net delivers messages in order.
type net struct {
	nodes []*node
	queue []func() error
	sent  int
}

const (
	stable   = int64(time.Minute)
	resolved = int64(time.Hour)
)

// newNet returns nodes that hold the same entries: ten at or below the stable timestamp, the rest
// above.
func newNet(nodes, entries int) *net {
	n := &net{}
	for i := range nodes {
		nd := &node{id: store.NodeID('a' + rune(i)), entries: map[store.Key]*store.Entry{}, bad: map[int]bool{}, net: n}
		nd.repairer = repair.New(repair.Config{Interval: time.Minute, Scrub: store.Buckets, MaxBytes: 1 << 20}, 0)
		for j := range entries {
			e := entry(j)
			nd.entries[e.Key] = e
		}
		n.nodes = append(n.nodes, nd)
	}
	return n
}

func entry(i int) *store.Entry {
	wall := int64(i) + 1
	if i >= 10 {
		wall += stable
	}
	return &store.Entry{Key: store.Key{Name: fmt.Sprint(i)}, Value: []byte("right"), Seq: uint64(i) + 1, Version: store.Version{Timestamp: clock.Timestamp{Wall: wall}}}
}

// compare runs comparisons of the first two nodes until they have nothing to say.
func (n *net) compare(t *testing.T) {
	t.Helper()
	for round := range 4 {
		now := clock.Reading{Mono: time.Duration(round) * time.Minute}
		a, b := n.nodes[round%2], n.nodes[1-round%2]
		if due := a.repairer.NextTick(); due > now.Mono {
			t.Fatalf("at %v the next comparison is due at %v", now.Mono, due)
		}
		if err := a.repairer.Tick(now, a); err != nil {
			t.Fatal(err)
		}
		if err := a.repairer.Begin(a, b.id, 1, clock.Timestamp{Wall: stable}, clock.Timestamp{Wall: resolved}); err != nil {
			t.Fatal(err)
		}
		for len(n.queue) > 0 {
			next := n.queue[0]
			n.queue = n.queue[1:]
			if err := next(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func (n *node) Send(to store.NodeID, m *repair.Message) {
	for _, other := range n.net.nodes {
		if other.id != to || other == n {
			continue
		}
		n.net.sent++
		n.net.queue = append(n.net.queue, func() error {
			return other.repairer.Receive(clock.Reading{}, other, n.id, m)
		})
	}
}

func (n *node) Digest() ([]store.Bucket, error) {
	digest := make([]store.Bucket, store.Buckets)
	for _, e := range n.entries {
		digest[e.Key.Bucket()].Replace(nil, e)
	}
	return digest, nil
}

func (n *node) Bucket(i int) (entries []*store.Entry, err error) {
	for _, e := range n.entries {
		if e.Key.Bucket() == i {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b *store.Entry) int { return cmp.Compare(a.Key.Hash(), b.Key.Hash()) })
	return entries, nil
}

func (n *node) Recount(i int) (bad, done bool) { return n.bad[i], true }

func (n *node) Repair(_ clock.Reading, key store.Key, e *store.Entry, replace bool) (repaired, incomplete bool) {
	switch {
	case e == nil:
		delete(n.entries, key)
	case !replace && !e.Supersedes(n.entries[key]):
		return false, false
	default:
		n.entries[key] = e
	}
	return true, false
}

func (n *node) FetchValue(clock.Reading, store.NodeID, *store.Entry, bool) {}
func (n *node) Rand(_ string, a, b uint64) uint64                          { return a ^ b }
func (n *node) Observe(e repair.Event)                                     { n.events = append(n.events, e) }

func TestEqualReplicasSayLittle(t *testing.T) {
	n := newNet(2, 1000)
	n.compare(t)
	if n.sent != 4 || len(n.nodes[0].events)+len(n.nodes[1].events) > 0 {
		t.Errorf("four comparisons of equal replicas took %d messages, with the events %v; want 4, without any", n.sent, n.nodes[0].events)
	}
}

func TestDifferencesAreRepaired(t *testing.T) {
	const old, young = 3, 500 // at or below the stable timestamp, and above it
	lose := func(n *node, e *store.Entry) { delete(n.entries, e.Key) }
	change := func(n *node, e *store.Entry) {
		c := *e
		c.Value = []byte("wrong")
		n.entries[e.Key] = &c
	}
	tests := []struct {
		name     string
		entry    int
		spoil    func(*node, *store.Entry)
		bad      bool // and the node knows that its disk is bad
		repaired bool
	}{
		{"lost", young, lose, false, true},
		{"changed", young, change, false, false},
		{"changed on a bad disk", young, change, true, true},
		{"old, and lost or collected", old, lose, false, false},
		{"old, and lost on a bad disk", old, lose, true, true},
		{"old, and changed on a bad disk", old, change, true, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := newNet(2, 1000)
			e, spoilt := entry(tt.entry), n.nodes[1]
			tt.spoil(spoilt, e)
			spoilt.bad[e.Key.Bucket()] = tt.bad
			n.compare(t)
			got := spoilt.entries[e.Key]
			if repaired := got != nil && string(got.Value) == "right"; repaired != tt.repaired {
				t.Errorf("repaired: %v, want %v; events %v", repaired, tt.repaired, spoilt.events)
			}
			if got := n.nodes[0].entries[e.Key]; got == nil || string(got.Value) != "right" {
				t.Errorf("the node that was right holds %v", got)
			}
		})
	}
}

// A bad disk may bring back an entry that was collected.
func TestCollectedEntryIsRemoved(t *testing.T) {
	for _, bad := range []bool{false, true} {
		n := newNet(2, 1000)
		e := entry(3)
		delete(n.nodes[0].entries, e.Key)
		n.nodes[1].bad[e.Key.Bucket()] = bad
		n.compare(t)
		if removed := n.nodes[1].entries[e.Key] == nil; removed != bad || n.nodes[0].entries[e.Key] != nil {
			t.Errorf("bad disk: %v; removed there: %v; back at the other node: %v", bad, removed, n.nodes[0].entries[e.Key] != nil)
		}
	}
}

func TestUnsettledBucketIsNotCompared(t *testing.T) {
	n := newNet(2, 1000)
	young := entry(2000)
	young.Version.Timestamp.Wall = resolved
	n.nodes[0].entries[young.Key] = young
	before := maps.Clone(n.nodes[1].entries)
	n.compare(t)
	if !maps.Equal(n.nodes[1].entries, before) || len(n.nodes[0].events) > 0 {
		t.Errorf("a write that may be under way counts as a difference: %v", n.nodes[0].events)
	}
}

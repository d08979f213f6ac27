package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
)

// With a wrong clock, the staleness is unknown.
func TestStalenessNeedsAClock(t *testing.T) {
	readView := node.ReadView{AckedThrough: clock.Timestamp{Wall: 98 * second}, Clock: at(100), MaxSkew: 500 * time.Millisecond}
	off := readView
	off.ClockSkewed = true
	corrected := readView
	corrected.Wall = 3700 * second
	allSetBack := readView
	allSetBack.AckedThrough.Wall = 160 * second
	set := func(by time.Duration) clock.Reading {
		now := at(101)
		now.Wall += int64(by)
		return now
	}
	tests := []struct {
		name     string
		readView node.ReadView
		now      clock.Reading
		want     time.Duration
		saw      bool
	}{
		{"right", readView, set(0), 3500 * time.Millisecond, true},
		{"slewed", readView, set(-250 * time.Millisecond), 3250 * time.Millisecond, true},
		{"set back since", readView, set(-251 * time.Millisecond), 0, false},
		{"set ahead since", readView, set(251 * time.Millisecond), 0, false},
		{"an hour ahead earlier", corrected, set(0), 3500 * time.Millisecond, true},
		{"known to be off", off, set(0), 0, false},
		{"all clocks a minute ahead earlier", allSetBack, set(0), 0, false},
	}
	for _, tt := range tests {
		if got, known := tt.readView.Staleness(tt.now); got != tt.want || known != tt.saw {
			t.Errorf("%s: Staleness = %v, %v, want %v, %v", tt.name, got, known, tt.want, tt.saw)
		}
	}
}

// A node that reaches no peer after starting accepts writes after a timeout. If
// a peer defers it, the timeout restarts, because another process of this node
// may be connected to that peer.
func TestDeferredNodeTakesNoWrites(t *testing.T) {
	p := newPair(t)
	p.run(8 * time.Second) // b is admitted
	p.partitioned = true
	p.start("b")
	for range 5 {
		p.run(4 * time.Second)
		if err := p.nodes["b"].Ready(p.now); !errors.Is(err, node.ErrNotReady) {
			t.Fatalf("put off a moment ago, b is ready: %v", err)
		}
		p.nodes["b"].Apply(p.now, node.Deferred{})
	}
	p.run(6 * time.Second)
	if err := p.nodes["b"].Ready(p.now); err != nil {
		t.Errorf("with nobody there b takes no writes: %v", err)
	}
}

// The cluster may have removed a node while it was down, so the node waits to
// hear from a member before it serves reads.
func TestReadsAwaitStatusAfterStart(t *testing.T) {
	p := newPair(t)
	p.run(8 * time.Second) // b is admitted
	p.start("b")
	p.partitioned = true
	p.run(time.Second)
	if p.last["b"].ReadView.CaughtUp() {
		t.Error("b has heard nobody for a second since its start, and answers reads")
	}
	p.run(time.Second)
	if !p.last["b"].ReadView.CaughtUp() {
		t.Error("b is cut off, and refuses reads for longer than they wait by default")
	}
	p.start("b")
	p.partitioned = false
	for i, id := range []store.NodeID{"a", "b"} {
		p.nodes[id].Apply(p.now, node.PeerUp{Peer: gossip.Peer{ID: []store.NodeID{"b", "a"}[i], Region: "r"}})
	}
	p.run(200 * time.Millisecond)
	if !p.last["b"].ReadView.CaughtUp() {
		t.Error("b has heard a, and refuses reads")
	}
}

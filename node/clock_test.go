package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/node"
)

// A node that reaches no peer after starting accepts writes after a timeout. If a peer defers it,
// the timeout restarts, because another process of this node may be connected to that peer.
func TestRefusedNodeAcceptsNoWrites(t *testing.T) {
	p := formedPair(t)
	p.partitioned = true
	p.start("b")
	for range 5 {
		p.run(4 * time.Second)
		if err := p.nodes["b"].Ready(p.now); !errors.Is(err, node.ErrNotReady) {
			t.Fatalf("Ready within 4 s of a deferral = %v, want ErrNotReady", err)
		}
		p.nodes["b"].Apply(p.now, node.RefusedByPeer{})
	}
	p.run(6 * time.Second)
	if err := p.nodes["b"].Ready(p.now); err != nil {
		t.Errorf("Ready 6 s after the last deferral = %v, want nil", err)
	}
}

// A restarted node waits for its clock only once. A small step back right after that wait is as
// harmless as at any other time.
func TestWaitAfterRestartDoesNotResume(t *testing.T) {
	disk := bootstrapped(t, "a")
	now := at(10)
	n := open(t, "a", disk)
	n.Prepare(now, nil)
	write(t, n, now, put("k", "old"))

	n = open(t, "a", disk)
	if err := n.Ready(now); !errors.Is(err, node.ErrNotReady) {
		t.Fatalf("Ready right after a restart = %v, want ErrNotReady", err)
	}
	const tick = 10 * time.Millisecond
	for n.Ready(now) != nil {
		if now.Mono > at(12).Mono {
			t.Fatalf("Ready 2 s after a restart = %v, want nil", n.Ready(now))
		}
		now.Mono += tick
		now.Wall += int64(tick)
		step(t, n, now)
	}
	before := write(t, n, now, put("k", "before")).ReadView.LastTimestamp

	now.Wall -= int64(100 * time.Millisecond)
	if err := n.Ready(now); err != nil {
		t.Fatalf("Ready after the clock was set back by 100 ms = %v, want nil", err)
	}
	if after := write(t, n, now, put("k", "after")).ReadView.LastTimestamp; after.Compare(before) <= 0 {
		t.Errorf("a write after the step has the timestamp %v, want one above %v", after, before)
	}
}

// The cluster may have removed a node while it was down, so the node waits to hear from a member
// before it serves reads.
func TestReadsAwaitStatusAfterStart(t *testing.T) {
	p := formedPair(t)
	p.start("b")
	p.partitioned = true
	p.run(time.Second)
	if p.views["b"].CaughtUp() {
		t.Error("b serves reads 1 s after its start without a status, want them to wait")
	}
	p.run(time.Second)
	if !p.views["b"].CaughtUp() {
		t.Error("b still delays reads 2 s after its start, want them served before they time out")
	}
	p.start("b")
	p.partitioned = false
	p.connect()
	p.run(200 * time.Millisecond)
	if !p.views["b"].CaughtUp() {
		t.Error("b delays reads after a status from a, want them served")
	}
}

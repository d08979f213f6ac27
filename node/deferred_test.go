package node_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
)

// later returns the reading d after at(s).
func later(s int64, d time.Duration) clock.Reading {
	now := at(s)
	now.Wall += int64(d)
	now.Mono += d
	return now
}

// A status with no new information does not cause a step of its own, but is
// still delivered soon.
func TestRoutineStatusIsDeferred(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
	for n.Pending() || n.NextStep() <= at(1).Mono {
		n.Prepare(at(1), nil)
		flush(t, n)
	}
	routine := &gossip.Status{Hash: 1}
	n.Apply(at(1), node.Received{From: "b", Message: routine})
	n.Prepare(at(1), nil)
	if n.Pending() {
		t.Error("a routine status causes a step, want it deferred")
	}
	due := n.NextStep()
	if wait := due - at(1).Mono; wait <= 0 || wait > 50*time.Millisecond {
		t.Errorf("the next step is due %v after a routine status, want 50ms at most", wait)
	}
	n.Prepare(later(1, due-at(1).Mono), nil)
	if !n.Pending() {
		t.Error("the deferred status causes no step when it is due")
	}
	flush(t, n)
	n.Apply(at(2), node.Received{From: "b", Message: &gossip.Status{Hash: 1, RequestFull: true}})
	if !n.Pending() {
		t.Error("a request for a full status is deferred, want a step at once")
	}
}

func TestDeferredMessagesAreBounded(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Prepare(at(1), nil)
	flush(t, n)
	for i := range 64 {
		n.Apply(at(1), node.Received{From: "b", Message: &gossip.Status{Hash: 1}})
		if n.Pending() {
			t.Fatalf("status %d causes a step, want 64 to be deferred", i+1)
		}
	}
	n.Apply(at(1), node.Received{From: "b", Message: &gossip.Status{Hash: 1}})
	if !n.Pending() {
		t.Error("65 statuses are deferred, want at most 64")
	}
}

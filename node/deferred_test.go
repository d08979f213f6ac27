package node_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node"
)

// A status with no new information does not cause a step of its own, but is still delivered soon.
func TestRoutineStatusIsDeferred(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
	for n.Pending() || n.NextStep() <= at(1).Mono { // until the node is idle
		step(t, n, at(1))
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
	commit(t, n)
	n.Apply(at(2), node.Received{From: "b", Message: &gossip.Status{Hash: 1, RequestFull: true}})
	if !n.Pending() {
		t.Error("a request for a full status is deferred, want a step at once")
	}
}

func TestDeferredMessagesAreBounded(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	const maxDeferred = 64
	step(t, n, at(1))
	for i := range maxDeferred {
		n.Apply(at(1), node.Received{From: "b", Message: &gossip.Status{Hash: 1}})
		if n.Pending() {
			t.Fatalf("status %d causes a step, want %d to be deferred", i+1, maxDeferred)
		}
	}
	n.Apply(at(1), node.Received{From: "b", Message: &gossip.Status{Hash: 1}})
	if !n.Pending() {
		t.Errorf("more than %d statuses are deferred", maxDeferred)
	}
}

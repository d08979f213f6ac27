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
	now.Wall = now.Wall + int64(d)
	now.Mono = now.Mono + d
	return now
}

// A status with no new information does not cause a step of its own, but is
// still delivered soon.
func TestRenewalsAreDeferred(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Apply(at(1), node.PeerUp{Peer: gossip.Peer{ID: "b"}})
	for n.Pending() || n.NextStep() <= at(1).Mono {
		n.Prepare(at(1), nil)
		flush(t, n)
	}
	renewal := &gossip.Status{Hash: 1}
	n.Apply(at(1), node.Received{From: "b", Message: renewal})
	n.Prepare(at(1), nil)
	if n.Pending() {
		t.Error("a renewal makes a step at once")
	}
	due := n.NextStep()
	if wait := due - at(1).Mono; wait <= 0 || wait > 50*time.Millisecond {
		t.Errorf("the next step is due %v after a renewal, want 50ms at most", wait)
	}
	n.Prepare(later(1, due-at(1).Mono), nil)
	if !n.Pending() {
		t.Error("no step when the renewal has waited long enough")
	}
	flush(t, n)
	n.Apply(at(2), node.Received{From: "b", Message: &gossip.Status{Hash: 1, RequestFull: true}})
	if !n.Pending() {
		t.Error("a question waits")
	}
}

func TestDeferredMessagesAreBounded(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	n.Prepare(at(1), nil)
	flush(t, n)
	for i := range 64 {
		if n.Apply(at(1), node.Received{From: "b", Message: &gossip.Status{Hash: 1}}); n.Pending() {
			t.Fatalf("renewal %d does not wait, want 64 that do", i+1)
		}
	}
	if n.Apply(at(1), node.Received{From: "b", Message: &gossip.Status{Hash: 1}}); !n.Pending() {
		t.Error("65 renewals wait, want 64 at most")
	}
}

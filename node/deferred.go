package node

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip"
)

// Every step has a fixed cost, however few inputs it has. In a large cluster most messages only
// refresh timestamps and leases, and each peer sends several per second. The node defers such
// messages to its next step instead of running a step for each.

const (
	// maxDeferral is the longest that a message is deferred.
	maxDeferral = 50 * time.Millisecond
	// maxDeferred is the maximum number of deferred messages.
	maxDeferred = 64
)

// deferMessage queues r for the next step if it can be deferred, and reports whether it did.
func (n *Node) deferMessage(now clock.Reading, r Received) bool {
	if n.step.dirty || len(n.deferred) == maxDeferred || !gossip.Deferrable(r.Message) {
		return false
	}
	n.deferred = append(n.deferred, r)
	n.due = min(n.due, now.Mono+maxDeferral)
	return true
}

// receiveDeferred delivers the deferred messages to the engine.
func (n *Node) receiveDeferred(now clock.Reading) {
	for _, r := range n.deferred {
		n.receive(now, r)
	}
	clear(n.deferred)
	n.deferred = n.deferred[:0]
}

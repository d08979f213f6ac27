package node

import (
	"slices"
	"time"

	"hearsay/clock"
)

// This file lets a node that is about to stop wait until the other regions have its writes.

// UnconfirmedRegions returns the other regions that have not confirmed all writes of this node,
// sorted by name. The caller owns the result.
func (n *Node) UnconfirmedRegions() []string { return n.engine.UnconfirmedRegions() }

// maxReleaseWait is how long a node that is about to stop waits for the other regions to confirm
// its writes.
const maxReleaseWait = 5 * time.Second

// A pendingRelease is a ReleaseRequest that has not been answered yet.
type pendingRelease struct {
	ticket Ticket
	due    time.Duration // on the monotonic clock
}

// replyToRelease answers the ReleaseRequests once the connected regions have this node's writes.
func (n *Node) replyToRelease(now clock.Reading) {
	n.propagation.releases = slices.DeleteFunc(n.propagation.releases, func(r pendingRelease) bool {
		done := now.Mono >= r.due || !n.engine.AskUnconfirmedRegions()
		if done {
			n.reply(Reply{Ticket: r.ticket})
		}
		return done
	})
	if len(n.propagation.releases) > 0 {
		n.engine.Flush()
	}
}

package node

import (
	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// Apply applies inputs without committing, so that tests can inspect the node in the middle of a
// step.
func (n *Node) Apply(now clock.Reading, inputs ...Input) {
	for _, in := range inputs {
		in.apply(n, now)
	}
}

// Pending reports whether the open step has anything to commit.
func (n *Node) Pending() bool { return n.step.dirty }

// Write applies a single write without committing. If the node rejects the write, it returns the
// error that the Reply would have.
func (n *Node) Write(now clock.Reading, t Ticket, w Write) error {
	n.Apply(now, WriteRequest{Ticket: t, Writes: []Write{w}})
	last := len(n.step.replies) - 1
	if last < 0 {
		return n.err
	}
	if reply := n.step.replies[last]; reply.Ticket == t && reply.Err != nil {
		n.step.replies = n.step.replies[:last]
		return reply.Err
	}
	return n.err
}

// Drain applies a DrainRequest within the open step, and returns its error.
func (n *Node) Drain(now clock.Reading) error {
	n.Apply(now, DrainRequest{})
	last := len(n.step.replies) - 1
	err := n.step.replies[last].Err
	n.step.replies = n.step.replies[:last]
	return err
}

// SavedWall returns the wall time on the node's disk.
func (n *Node) SavedWall() int64 { return n.savedTimes.wall }

// Laggard returns the member that the node would blame if its members had this progress.
func (n *Node) Laggard(members []gossip.MemberProgress) store.NodeID { return n.laggard(members) }

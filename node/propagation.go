package node

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// MinPropagationBound is the least Config.PropagationBound. Statuses come a few times a second, from
// half the globe away.
const MinPropagationBound = time.Second

// Progress is how far a node is, for operators.
type Progress struct {
	Resolved clock.Timestamp // as in ReadView
	Epoch    uint64          // of the membership
	// Members are sorted by node.
	Members []gossip.MemberProgress
	// Grantors are those of the node's region, sorted.
	Grantors []store.NodeID
	// LateSince is since when the propagation bound is exceeded, in nanoseconds since the Unix
	// epoch; 0 while it is met.
	LateSince int64
	// Snapshot is how far the present snapshot is, nil for none.
	Snapshot *gossip.SnapshotProgress
	// ClockRejections are the nodes whose timestamps this one rejects, sorted by node.
	ClockRejections []gossip.ClockRejection
	// Foreign are the connected nodes of other clusters of the same name, sorted.
	Foreign []gossip.Peer
}

// Progress returns how far the node was at its last Commit. The caller owns it.
func (n *Node) Progress() Progress {
	var snapshot *gossip.SnapshotProgress
	if c, ok := n.engine.SnapshotProgress(); ok {
		snapshot = &c
	}
	return Progress{
		Snapshot:        snapshot,
		Resolved:        n.engine.Resolved(),
		Epoch:           n.engine.Membership().Epoch().Number,
		Members:         n.engine.Progress(),
		Grantors:        slices.Clone(n.engine.Membership().Epoch().GrantorSet(n.cfg.Region).Grantors),
		LateSince:       n.propagation.lateSince,
		ClockRejections: n.engine.ClockRejections(),
		Foreign:         n.engine.Foreign(),
	}
}

// PeerLags returns how the node compared with each connected peer at its last Commit, sorted by id.
// The caller owns the result.
func (n *Node) PeerLags() []gossip.PeerLag { return n.engine.PeerLags() }

// TakingSnapshot reports whether the node installs a snapshot.
func (n *Node) TakingSnapshot() bool {
	_, taking := n.engine.SnapshotProgress()
	return taking
}

// ExceedsBound reports whether the node may lack a write that is older than Config.PropagationBound.
func (n *Node) ExceedsBound() bool { return n.propagation.lateSince != 0 }

// propagation is whether this node shows each write within Config.PropagationBound of its
// acknowledgement.
type propagation struct {
	startWall int64 // of the first commit, or the least since
	lateSince int64 // see Progress
}

// watchPropagationBound reports when the bound begins to be exceeded, and when it is met again. A
// node that has just started has as long to catch up.
func (n *Node) watchPropagationBound() {
	wall := n.step.now.Wall
	if n.clocks.skewReported {
		wall = n.clocks.wall // a clock that was set back must not end the report
	}
	if n.published == nil || wall < n.propagation.startWall {
		n.propagation.startWall = wall
	}
	ackedThrough := n.engine.AckedThrough()
	due := max(ackedThrough.Wall, n.propagation.startWall) + int64(n.cfg.PropagationBound)
	switch late := wall > due; {
	case late && n.propagation.lateSince == 0:
		n.propagation.lateSince = due
		n.observe(PropagationBoundExceeded{Bound: n.cfg.PropagationBound, AckedThrough: ackedThrough, Laggard: laggard(n.engine.Progress())})
	case !late && n.propagation.lateSince != 0:
		n.observe(PropagationBoundMet{After: time.Duration(max(wall-n.propagation.lateSince, 0))})
		n.propagation.lateSince = 0
	}
}

// laggard returns the member whose writes are the latest here, "" for none.
func laggard(members []gossip.MemberProgress) store.NodeID {
	if len(members) == 0 {
		return ""
	}
	return slices.MinFunc(members, func(a, b gossip.MemberProgress) int { return a.AckedThrough.Compare(b.AckedThrough) }).Node
}

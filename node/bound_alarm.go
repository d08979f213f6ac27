package node

import (
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/store"
)

// ExceedsBound reports whether the node may be missing a write that is older than
// Config.PropagationBound.
func (n *Node) ExceedsBound() bool { return n.propagation.lateSince != 0 }

// propagation tracks whether writes become readable on this node within Config.PropagationBound of
// their acknowledgment.
type propagation struct {
	// startWall is the wall time of the first commit, from which a new node gets one propagation
	// bound to catch up. It is lowered if the clock steps back.
	startWall int64
	lateSince int64 // see Progress.LateSince

	writtenBytes uint64 // see Progress.WrittenBytes
	releases     []pendingRelease
}

// watchPropagationBound emits an event when the propagation bound is exceeded and when it is met
// again. A node that has just started is given the length of the bound to catch up.
func (n *Node) watchPropagationBound() {
	wall := n.step.now.Wall
	behind := n.engine.ClockSkew(n.step.now)
	switch {
	case behind > 0:
		wall = max(wall, n.clocks.wall) // setting the clock back must not make the bound appear met
	case behind < 0:
		wall += int64(behind) // nor must a clock that is ahead make it appear exceeded
	}
	if n.published == nil || wall < n.propagation.startWall {
		n.propagation.startWall = wall
	}

	ackedThrough := n.engine.AckedThrough()
	due := max(ackedThrough.Wall, n.propagation.startWall) + int64(n.cfg.PropagationBound)
	// The estimated error of a clock that is ahead wavers, which alone must not end an alarm.
	stillLate := behind < 0 && due == n.propagation.lateSince
	switch late := wall > due || stillLate; {
	case late && n.propagation.lateSince == 0:
		n.propagation.lateSince = due
		n.observe(PropagationBoundExceeded{
			Bound:        n.cfg.PropagationBound,
			AckedThrough: ackedThrough,
			Laggard:      n.laggard(n.engine.Progress()),
		})
	case !late && n.propagation.lateSince != 0:
		n.observe(PropagationBoundMet{After: time.Duration(max(wall-n.propagation.lateSince, 0))})
		n.propagation.lateSince = 0
	}
}

// laggard returns the member that most likely keeps this node from meeting its bound, or "" if
// members is empty.
//
// The oldest AckedThrough alone would often blame a healthy member. A member that has restarted
// closes no timestamp until all others have confirmed its disk, so it falls behind together with a
// dead one. Its region may vouch for both, which makes them look as fresh as the rest, although
// vouching counts only for a minority. A disconnected member therefore goes first, unless it is
// vouched for while another member is overdue.
func (n *Node) laggard(members []gossip.MemberProgress) store.NodeID {
	if len(members) == 0 {
		return ""
	}
	suspects := prefer(members, func(m gossip.MemberProgress) bool {
		return m.AckedThrough.Wall+int64(n.cfg.PropagationBound) < n.step.now.Wall
	})
	suspects = prefer(suspects, func(m gossip.MemberProgress) bool {
		return m.Node != n.cfg.ID && !n.engine.Connected(m.Node)
	})
	return slices.MinFunc(suspects, func(a, b gossip.MemberProgress) int { return a.AckedThrough.Compare(b.AckedThrough) }).Node
}

// prefer returns the members that match, or all of them if none does.
func prefer(members []gossip.MemberProgress, match func(gossip.MemberProgress) bool) []gossip.MemberProgress {
	if !slices.ContainsFunc(members, match) {
		return members
	}
	return slices.DeleteFunc(slices.Clone(members), func(m gossip.MemberProgress) bool { return !match(m) })
}

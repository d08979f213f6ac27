package node

import (
	"errors"
	"time"

	"hearsay/clock"
)

// A node fences itself when its timestamps have run far ahead of the cluster's clocks. This happens
// if its clock was wrong while it had no peer to compare it with. A fenced node keeps running, but
// it rejects writes, and marks its reads as stale. The members that are not fenced remove it, and
// it rejoins as a new node (see gossip/DESIGN.md). If a majority is fenced, the nodes instead
// resume once their clocks have caught up with their timestamps.

// ErrAllAhead accompanies ErrNotReady if no member is left that could remove this node. Clients
// then have no better node to read from.
var ErrAllAhead = errors.New("the timestamps of all reachable members are ahead of their clocks")

// allAhead reports whether ErrAllAhead applies. A node without other members is never fenced, but
// after a restart it waits for its clock in the same way.
func (n *Node) allAhead(now clock.Reading) bool {
	if n.alone() && now.Ahead(n.clocks.restartBound) > n.maxAhead()+clockBoundLead {
		return true
	}
	return n.fenced != nil && n.engine.MajorityFenced() && !n.clockSkewed(now)
}

// maxAhead returns the furthest that a valid timestamp can be ahead of this machine's clock. That
// is twice the maximum skew: the writer's clock may be ahead of this one by the skew, and the
// writer may have accepted a timestamp that is as far ahead of its own.
func (n *Node) maxAhead() time.Duration { return 2 * n.cfg.MaxSkew }

// alone reports whether the node is the only member of its cluster.
func (n *Node) alone() bool {
	members := n.Epoch().Members
	return len(members) == 1 && members[0].Node == n.cfg.ID
}

// lead returns how far the node's timestamps are ahead of its clock, or 0 if there is no other
// member that could reject them. The result is meaningful only while the clock is known to be
// correct.
func (n *Node) lead(now clock.Reading) time.Duration {
	if n.alone() {
		return 0
	}
	return max(0, now.Ahead(n.hlc.Last()))
}

// A fence records how far the node's timestamps were ahead when it was fenced.
type fence struct {
	Lead time.Duration
	at   clock.Reading // when the node was fenced, or when it restarted if that is later
}

// watchLead marks the node as fenced if its timestamps are too far ahead of its clock, and lets it
// resume when that is safe. The threshold includes clockBoundLead, because an ordinary restart can
// put the timestamps ahead by that much.
func (n *Node) watchLead(now clock.Reading) {
	if n.awaitingClocks(now) || n.clockSkewed(now) {
		return
	}
	lead := n.lead(now)
	switch {
	case n.fenced == nil && n.membership.member && lead > n.maxAhead()+clockBoundLead:
		n.observe(ClockAhead{By: lead})
		n.setFenced(&fence{Lead: lead, at: now})
	case n.fenced != nil && lead <= n.maxAhead() && (n.wasBehind(now) || n.engine.MajorityFenced()):
		n.setFenced(nil)
	}
}

// wasBehind reports whether the wall clock has been stepped forward since the node was fenced, by
// about as much as the timestamps were ahead of it. In that case the timestamps were correct, and
// the clock was behind.
func (n *Node) wasBehind(now clock.Reading) bool {
	return n.fenced.Lead-clockStep(n.fenced.at, now) <= n.maxAhead()
}

// setFenced fences the node, or lifts the fence if f is nil.
func (n *Node) setFenced(f *fence) {
	n.fenced = f
	n.engine.SetFenced(f != nil)
	n.engine.SetReadOnly(n.disk.full || f != nil)
	n.saveMeta(metaFenced, f)
}

// ClockAhead is emitted when the node stops accepting writes because its timestamps are too far
// ahead of the cluster's clocks. By is the difference.
type ClockAhead struct{ By time.Duration }

func (ClockAhead) EventName() string { return "clock_ahead" }

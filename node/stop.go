package node

import (
	"time"

	"hearsay/clock"
)

// A node stops when its timestamps have run far ahead of the cluster's clocks: its clock was wrong, and
// there was no other to compare it with. A stopped node takes no writes, and serves only reads that
// accept stale data. The members that did not stop remove it, and it starts as another node (see
// gossip/DESIGN.md). If all have stopped, they go on once the lead has passed.

// maxAhead bounds how far a timestamp may be ahead of this machine's clock. Two right clocks are never
// further apart.
func (n *Node) maxAhead() time.Duration { return 2 * n.cfg.MaxSkew }

// alone reports whether the node is the only member of its cluster.
func (n *Node) alone() bool {
	members := n.Epoch().Members
	return len(members) == 1 && members[0].Node == n.cfg.ID
}

// lead returns how far the node's timestamps are ahead of its clock, 0 if there is no member to reject
// them. It is meaningful only while the clock is known to be right.
func (n *Node) lead(now clock.Reading) time.Duration {
	if n.alone() {
		return 0
	}
	return max(0, now.Ahead(n.hlc.Last()))
}

// A stop says how far the timestamps were ahead when the node stopped.
type stop struct {
	Lead time.Duration
	at   clock.Reading // in this life, since Reading.Mono begins again with each
}

// watchLead stops the node if its timestamps run ahead. A restart alone sets them ahead by
// clockBoundLead.
func (n *Node) watchLead(now clock.Reading) {
	if n.awaitingClocks(now) || n.clockSkewed(now) {
		return
	}
	lead := n.lead(now)
	switch {
	case n.stopped == nil && n.membership.member && lead > n.maxAhead()+clockBoundLead:
		n.observe(ClockAhead{By: lead})
		n.setStopped(&stop{Lead: lead, at: now})
	case n.stopped != nil && lead <= n.maxAhead() && (n.wasBehind(now) || n.engine.MajorityStopped()):
		n.setStopped(nil)
	}
}

// wasBehind reports whether the node stopped because its clock was behind: the clock has been set
// forward by the lead since.
func (n *Node) wasBehind(now clock.Reading) bool {
	set := time.Duration(now.Wall-n.stopped.at.Wall) - (now.Mono - n.stopped.at.Mono)
	return n.stopped.Lead-set <= n.maxAhead()
}

// setStopped stops the node, or makes it go on if s is nil.
func (n *Node) setStopped(s *stop) {
	n.stopped = s
	n.engine.SetStopped(s != nil)
	n.engine.SetReadOnly(n.disk.full || s != nil)
	n.saveMeta(metaStopped, s)
}

// ClockAhead says that the node's timestamps are so far ahead of the cluster's clocks that
// it has stopped.
type ClockAhead struct{ By time.Duration }

func (ClockAhead) EventName() string { return "clock_ahead" }

package membership

import (
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// This file decides what a node does when it meets a successor, which is a cluster that a recovery has
// put in the place of the node's own.
//
// A recovery rests on an operator's claim that the lost members are switched off. Each of those members
// knows whether the claim was true of itself, so it obeys the recovery only if it was. Otherwise one
// mistaken command at a partitioned node would stop a healthy cluster.

// A Downtime is an interval in which a node did not run. Its ends are wall times, in nanoseconds since the
// Unix epoch.
type Downtime struct{ From, Until int64 }

// SetDowntimes sets the intervals in which this node did not run. The caller must not modify them
// afterwards.
func (m *Membership) SetDowntimes(downtimes []Downtime) { m.downtimes = downtimes }

// Replaced reports whether this node has obeyed a recovery that replaced its cluster without it. The node
// then sends and handles no membership messages, even after a restart.
func (m *Membership) Replaced() bool { return m.hardState.Replaced }

// Departed reports whether the member id has moved on to a successor that this node does not obey. Such a
// member never returns, but it counts towards majorities until it is removed like any silent member.
func (m *Membership) Departed(id store.NodeID) bool {
	_, departed := slices.BinarySearch(m.departed, id)
	return departed
}

// receiveForeignEpoch handles an epoch of another cluster, which the node from has announced. Two
// clusters never merge, so the epoch matters only if its cluster is a successor.
func (m *Membership) receiveForeignEpoch(from store.NodeID, e Epoch) {
	own, replaces := &m.hardState.Epoch, e.Recovery.Replaces
	if !slices.Contains(replaces, own.Cluster) {
		return
	}
	named := e.hasMember(m.self.Node)
	survived := named && replaces[len(replaces)-1] == own.Cluster && e.Recovery.Epoch == own.Number+1
	if survived || !m.IsMember() {
		m.adopt(e)
		return
	}
	if own.hasMember(from) {
		m.departed = insert(m.departed, from)
	}
	voted := named || m.Recovering()
	// A verdict is final. Otherwise a later restart could happen to cover the timestamp of a survivor whose
	// clock was ahead.
	judged := m.hardState.Outlived != 0 && e.Continues(m.hardState.Outlived)
	switch {
	case voted || !judged && m.wasOffWhenLost(&e) && !m.hasRemovedMemberOf(&e):
		m.hardState.Replaced = true
		m.dirty = true
	case !judged:
		m.hardState.Outlived = e.Cluster
		m.dirty = true
	}
}

// wasOffWhenLost reports whether this node was switched off during the last recovery of the successor.
// If an earlier recovery had already removed the node, it must have been off during that one too.
func (m *Membership) wasOffWhenLost(successor *Epoch) bool {
	removed, listed := successor.WasRemoved(m.self.Node)
	return m.wasOff(successor.Recovery.Timestamp) && (!listed || m.wasOff(removed.MaxTimestamp))
}

func (m *Membership) wasOff(at clock.Timestamp) bool {
	return slices.ContainsFunc(m.downtimes, func(d Downtime) bool { return d.From < at.Wall && at.Wall < d.Until })
}

// hasRemovedMemberOf reports whether this node's cluster has removed a member of the successor. The
// recovery then started from an outdated epoch, and this node has the newer data.
func (m *Membership) hasRemovedMemberOf(successor *Epoch) bool {
	return slices.ContainsFunc(successor.Members, func(member Member) bool {
		_, removed := m.hardState.Epoch.findRemoved(member.Node)
		return removed
	})
}

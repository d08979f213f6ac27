package membership

import (
	"slices"
	"time"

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

func (d Downtime) contains(wall int64) bool { return d.From < wall && wall < d.Until }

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
func (m *Membership) receiveForeignEpoch(from store.NodeID, msg *Message) {
	e := msg.Value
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
	judged := m.hardState.Outlived != 0 && e.Continues(m.hardState.Outlived)
	downtime, wasOff := m.downtimeWhenLost(&e)
	switch {
	case voted:
		m.obey()
	case judged:
	case !wasOff || m.hasRemovedMemberOf(&e):
		// This verdict is final. Otherwise a later restart could happen to cover the timestamp of a survivor
		// whose clock was ahead.
		m.hardState.Outlived = e.Cluster
		m.dirty = true
	case m.confirmsDate(msg, downtime):
		m.obey()
	}
}

func (m *Membership) obey() {
	m.hardState.Replaced = true
	m.dirty = true
}

// downtimeWhenLost returns the downtime of this node that contains the timestamp of the successor's last
// recovery. If an earlier recovery had already removed the node, it must have been off during that one too.
func (m *Membership) downtimeWhenLost(successor *Epoch) (Downtime, bool) {
	if removed, listed := successor.WasRemoved(m.self.Node); listed {
		if _, wasOff := m.downtimeAt(removed.MaxTimestamp); !wasOff {
			return Downtime{}, false
		}
	}
	return m.downtimeAt(successor.Recovery.Timestamp)
}

func (m *Membership) downtimeAt(at clock.Timestamp) (Downtime, bool) {
	for _, d := range m.downtimes {
		if d.contains(at.Wall) {
			return d, true
		}
	}
	return Downtime{}, false
}

// confirmsDate reports whether an announcement confirms that its recovery was made during d. The recovery's
// timestamp alone does not, because the survivors' clocks may have been wrong. The node therefore dates the
// recovery twice more by its own clock: by the age that the sender has measured, and by the age that the
// sender's wall clock implies. The first date is never too early, and the second is right if that clock is as
// wrong now as it was then. A delayed announcement makes both too late, so the next one may still confirm d.
func (m *Membership) confirmsDate(announcement *Message, d Downtime) bool {
	now := m.owner.Wall()
	ageByWall := announcement.Timestamp.Wall - announcement.Value.Recovery.Timestamp.Wall
	return d.contains(now-int64(announcement.RecoveryAge)) && d.contains(now-ageByWall)
}

// dateRecovery adds to a Decided what confirmsDate needs.
func (m *Membership) dateRecovery(msg *Message) {
	if msg.Value.Recovery.Epoch == 0 {
		return
	}
	msg.Timestamp = clock.Timestamp{Wall: max(0, m.owner.Wall())}
	if msg.Value.Cluster == m.hardState.Epoch.Cluster { // otherwise the recovery is being decided now
		msg.RecoveryAge = m.recoveryAge()
	}
}

// recoveryAge returns a lower bound on the time since this cluster was recovered, or 0 if it never was. It
// omits the time for which this node was off, unless another node has reported a greater age since.
func (m *Membership) recoveryAge() time.Duration {
	if m.hardState.Epoch.Recovery.Epoch == 0 {
		return 0
	}
	return m.now - m.recoveredBy
}

// saveRecoveryAge keeps the saved age within a second and a sixteenth of the current one, which takes fewer
// than 300 writes in a year.
func (m *Membership) saveRecoveryAge() {
	saved := m.hardState.RecoveryAge
	if age := m.recoveryAge(); age-saved > time.Second+saved/16 {
		m.hardState.RecoveryAge = age
		m.dirty = true
	}
}

// hasRemovedMemberOf reports whether this node's cluster has removed a member of the successor. The
// recovery then started from an outdated epoch, and this node has the newer data.
func (m *Membership) hasRemovedMemberOf(successor *Epoch) bool {
	return slices.ContainsFunc(successor.Members, func(member Member) bool {
		_, removed := m.hardState.Epoch.findRemoved(member.Node)
		return removed
	})
}

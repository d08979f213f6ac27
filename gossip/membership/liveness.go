package membership

import (
	"time"

	"hearsay/store"
)

func (m *Membership) markSeen(id store.NodeID) {
	if _, tracked := m.lastSeen[id]; tracked {
		m.lastSeen[id] = m.now
	}
}

// resetLastSeen rebuilds lastSeen for a new epoch. Members that were not in the old epoch count as
// seen now.
func (m *Membership) resetLastSeen(old *Epoch) {
	lastSeen := map[store.NodeID]time.Duration{}
	for _, n := range m.newcomers {
		lastSeen[n.Node] = m.lastSeen[n.Node]
	}
	for _, member := range m.hardState.Epoch.Members {
		lastSeen[member.Node] = m.lastSeen[member.Node]
		if !old.hasMember(member.Node) {
			lastSeen[member.Node] = m.now
		}
	}
	m.lastSeen = lastSeen
}

// silence returns how long the node id has been disconnected. It is at most the time since this node
// started.
func (m *Membership) silence(id store.NodeID) time.Duration {
	return m.now - max(m.lastSeen[id], m.startedAt)
}

func (m *Membership) leastSilence(ids []store.NodeID) time.Duration {
	least := never
	for _, id := range ids {
		least = min(least, m.silence(id))
	}
	return least
}

func (m *Membership) silent(id store.NodeID) bool { return m.silence(id) >= m.cfg.Silence }

package membership

import (
	"time"

	"hearsay/store"
)

// seenAt returns the time at which the node id was last connected, for the caller to read or
// update. It returns nil unless id is a member or a newcomer.
func (m *Membership) seenAt(id store.NodeID) *time.Duration {
	if i, isMember := m.hardState.Epoch.find(id); isMember {
		return &m.lastSeen[i]
	}
	if i, waits := m.findNewcomer(id); waits {
		return &m.newcomers[i].lastSeen
	}
	return nil
}

func (m *Membership) markSeen(id store.NodeID) {
	if at := m.seenAt(id); at != nil {
		*at = m.now
	}
}

// markAllSeen calls markSeen for each of ids. It needs no search where ids lists consecutive
// members.
func (m *Membership) markAllSeen(ids []store.NodeID) {
	members := m.hardState.Epoch.Members
	next := 0
	for _, id := range ids {
		if next == len(members) || members[next].Node != id {
			var isMember bool
			next, isMember = m.hardState.Epoch.find(id)
			if !isMember {
				m.markSeen(id)
				continue
			}
		}
		m.lastSeen[next] = m.now
		next++
	}
}

// resetLastSeen rebuilds lastSeen for a new epoch. Members that were not in the old epoch count as
// seen now.
func (m *Membership) resetLastSeen(old *Epoch) {
	lastSeen := make([]time.Duration, len(m.hardState.Epoch.Members))
	for i, member := range m.hardState.Epoch.Members {
		lastSeen[i] = m.now
		if j, was := old.find(member.Node); was {
			lastSeen[i] = m.lastSeen[j]
		}
	}
	m.lastSeen = lastSeen
}

// silence returns how long the node id has been disconnected. It is at most the time since this
// node started.
func (m *Membership) silence(id store.NodeID) time.Duration {
	if at := m.seenAt(id); at != nil {
		return m.silenceSince(*at)
	}
	return m.silenceSince(0)
}

func (m *Membership) silenceSince(lastSeen time.Duration) time.Duration {
	return m.now - max(lastSeen, m.startedAt)
}

// silentMembers returns the other members that are silent, sorted.
func (m *Membership) silentMembers() (silent []store.NodeID) {
	for i, at := range m.lastSeen {
		if member := &m.hardState.Epoch.Members[i]; m.silenceSince(at) >= m.cfg.Silence && member.Node != m.self.Node {
			silent = append(silent, member.Node)
		}
	}
	return silent
}

// reportSilence returns the Message.Silence for a ballot that removes ids.
func (m *Membership) reportSilence(ids []store.NodeID) []time.Duration {
	silence := make([]time.Duration, len(ids))
	for i, id := range ids {
		if id != m.self.Node && !m.owner.Connected(id) { // lastSeen is only as recent as the last Tick
			silence[i] = m.silence(id)
		}
	}
	return silence
}

func (m *Membership) silent(id store.NodeID) bool { return m.silence(id) >= m.cfg.Silence }

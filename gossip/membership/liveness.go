package membership

import (
	"time"

	"hearsay/store"
)

func (r *Membership) markSeen(id store.NodeID) {
	if _, tracked := r.lastSeen[id]; tracked {
		r.lastSeen[id] = r.now
	}
}

// resetLastSeen counts members that old lacks as seen now.
func (r *Membership) resetLastSeen(old *Epoch) {
	lastSeen := map[store.NodeID]time.Duration{}
	for _, m := range r.newcomers {
		lastSeen[m.Node] = r.lastSeen[m.Node]
	}
	for _, m := range r.hardState.Epoch.Members {
		lastSeen[m.Node] = r.lastSeen[m.Node]
		if !old.hasMember(m.Node) {
			lastSeen[m.Node] = r.now
		}
	}
	r.lastSeen = lastSeen
}

// silence returns how long there was no stream to id, at most since this node's start.
func (r *Membership) silence(id store.NodeID) time.Duration {
	return r.now - max(r.lastSeen[id], r.startedAt)
}

func (r *Membership) leastSilence(ids []store.NodeID) time.Duration {
	least := never
	for _, id := range ids {
		least = min(least, r.silence(id))
	}
	return least
}

func (r *Membership) silent(id store.NodeID) bool { return r.silence(id) >= r.cfg.Silence }

package gossip

import (
	"hearsay/gossip/membership"
	"hearsay/store"
)

// routes computes which node of this region is the relay for a writer. Even with a Spreader, that
// node pulls the rows that the whole region lacks. routes has no state of its own.
type routes struct {
	self       Peer
	cfg        *Config
	membership epochSource
	peers      *peerSet
}

// An epochSource returns the latest epoch that the membership has adopted.
type epochSource interface {
	Epoch() *membership.Epoch
}

// RelayedByOther reports whether another node of this region is the relay for origin. If so, it is
// that relay's job to pull missing rows from other regions, and this node waits for it.
func (r *routes) RelayedByOther(origin store.Origin) bool { return r.RelayOf(origin.Node) != r.self.ID }

// Upstream returns the node that pushes this node the rows of writer, which is in another region.
func (r *routes) Upstream(writer store.NodeID) store.NodeID {
	if relay := r.RelayOf(writer); relay != r.self.ID {
		return relay
	}
	return writer
}

// RelayOf returns writer's preferred relay in this region, which may be this node.
func (r *routes) RelayOf(writer store.NodeID) store.NodeID {
	if tiebreaker := r.localTiebreakerOf(writer); tiebreaker != "" {
		return tiebreaker
	}
	hash := hashText(string(writer))
	best := r.self.ID
	highest := relayRank(hash, r.cfg.ringPosition(string(r.self.ID)))
	for _, p := range r.peers.Local() {
		if rank := relayRank(hash, p.ringPos); rank > highest {
			best = p.ID
			highest = rank
		}
	}
	return best
}

// localTiebreakerOf returns the tiebreaker of writer's region if that is this node or a connected
// node of this region. Otherwise it returns the empty ID.
func (r *routes) localTiebreakerOf(writer store.NodeID) store.NodeID {
	epoch := r.membership.Epoch()
	w, member := epoch.Member(writer)
	if !member || w.Region == r.self.Region {
		return ""
	}
	for _, id := range epoch.GrantorSet(w.Region).Grantors {
		if p := r.peers.Get(id); id == r.self.ID || (p != nil && !p.far) {
			return id
		}
	}
	return ""
}

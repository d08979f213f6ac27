package gossip

import (
	"cmp"
	"slices"
)

const (
	// maxLocalNeighbors limits the neighbors in this node's own region.
	maxLocalNeighbors = 6
	// maxNeighborRegions limits the other regions in which this node has neighbors.
	maxNeighborRegions = 16
)

// chooseNeighbors returns the peers that get regular statuses. All other nodes learn of this node's
// progress indirectly, through them. The neighbors are:
//
//   - Some nodes of the same region, both adjacent and distant on a hash ring. The ring keeps the region
//     connected whichever nodes fail, and the distant neighbors keep paths short.
//   - In other regions, the highest-ranked peer that can relay and all peers ranked above it. Those stay
//     neighbors so that this node notices when they recover.
func chooseNeighbors(self Peer, peers *peerSet) []*peer {
	chosen := ringNeighbors(peers.Local(), maxLocalNeighbors, ringPosition(string(self.ID)), func(p *peer) uint64 { return p.ringPos })
	remote := slices.DeleteFunc(slices.Clone(peers.Regions()), func(r *region) bool { return r.name == self.Region })
	for _, region := range ringNeighbors(remote, maxNeighborRegions, ringPosition(self.Region), func(r *region) uint64 { return r.ringPos }) {
		for _, p := range region.peers {
			chosen = append(chosen, p)
			if p.CanRelay() {
				break
			}
		}
	}
	return chosen
}

// ringNeighbors returns all candidates if there are at most limit. Otherwise it places them on a hash
// ring, on which own is this node's position, and returns six: in each direction the nearest one and two
// more distant ones.
func ringNeighbors[T any](candidates []T, limit int, own uint64, position func(T) uint64) []T {
	ring := slices.Clone(candidates)
	if len(ring) <= limit {
		return ring
	}
	// Sort clockwise, starting after own.
	slices.SortFunc(ring, func(a, b T) int { return cmp.Compare(position(a)-own, position(b)-own) })
	// With strides of 1, a and a², where a is the cube root of the ring's size, every position is within
	// about 3a/2 hops.
	a := 1
	for (a+1)*(a+1)*(a+1) <= len(ring)+1 {
		a++
	}
	var neighbors []T
	for _, stride := range []int{1, a, a * a} {
		neighbors = append(neighbors, ring[stride-1], ring[len(ring)-stride])
	}
	return neighbors
}

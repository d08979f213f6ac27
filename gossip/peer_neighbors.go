package gossip

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxLocalNeighbors limits the neighbors in this node's own region.
	maxLocalNeighbors = 6
	// maxNeighborRegions limits the other regions in which this node has neighbors.
	maxNeighborRegions = 16
)

// A Layout has the properties of a cluster that determine how fast statuses cross it.
type Layout struct {
	Regions    int
	RegionSize int           // the number of nodes in the largest region
	Latency    time.Duration // the longest one-way delay between two regions
}

// ProgressDelay estimates how old a node's knowledge of the other members' progress gets in a
// healthy cluster that uses relays. That knowledge travels from neighbor to neighbor, and waits up
// to statusInterval at each hop. A test in package sim/engine confirms that the estimate errs on
// the high side, for latencies of up to 600ms.
func (l Layout) ProgressDelay(statusInterval time.Duration) time.Duration {
	wan := hops(l.Regions-1, maxNeighborRegions)
	local := hops(l.RegionSize-1, maxLocalNeighbors)
	delay := time.Duration(wan)*(statusInterval+l.Latency) + time.Duration(local)*statusInterval
	// A progress.Report rounds short lags up to eighths of a second, and longer ones by about a
	// third.
	const minRounding = 250 * time.Millisecond
	return delay + max(minRounding, delay/3)
}

// hops returns about how many rounds a status needs to reach a number of other nodes or regions, if
// all of them are neighbors up to the given limit; see chooseNeighbors.
func hops(others, limit int) int {
	switch {
	case others <= 0:
		return 0
	case others <= limit:
		return 1
	}
	return max(3, cubeRoot(others+1))
}

// cubeRoot returns the cube root of n, rounded down. n must be positive.
func cubeRoot(n int) int {
	a := 1
	for (a+1)*(a+1)*(a+1) <= n {
		a++
	}
	return a
}

// HasManyRegions reports whether there are too many other regions to have neighbors in all of them.
func (s *peerSet) HasManyRegions() bool { return len(s.RegionRing()) > maxNeighborRegions }

// chooseNeighbors returns the peers that get regular statuses. All other nodes learn of this node's
// progress indirectly, through them. The neighbors are:
//
//   - Some nodes of the same region, both adjacent and distant on a hash ring. The ring keeps the
//     region connected whichever nodes fail, and the distant neighbors keep paths short.
//   - In other regions, the highest-ranked peer that can relay and all peers ranked above it. Those
//     stay neighbors so that this node notices when they recover.
//
// Among many regions it chooses only some, unless the node batches, because each hop would then
// take a whole interval.
func chooseNeighbors(self Peer, cfg *Config, peers *peerSet) []*peer {
	chosen := slices.Clone(peers.Local())
	if len(chosen) > maxLocalNeighbors {
		own := cfg.ringPosition(string(self.ID))
		slices.SortFunc(chosen, func(p, q *peer) int { return cmp.Compare(p.ringPos-own, q.ringPos-own) })
		chosen = ringNeighbors(chosen)
	}
	remote := peers.Regions()
	if peers.HasManyRegions() && !cfg.Batches {
		remote = ringNeighbors(peers.RegionRing())
	}
	for _, region := range remote {
		if region.name == self.Region {
			continue
		}
		for _, p := range region.peers {
			chosen = append(chosen, p)
			if p.CanRelay() {
				break
			}
		}
	}
	return chosen
}

// ringNeighbors returns six elements of a hash ring, which is sorted clockwise and starts after
// this node: in each direction the nearest one and two more distant ones.
func ringNeighbors[T any](ring []T) []T {
	// With strides of 1, a and a², where a is the cube root of the ring's size, every position is
	// within about 3a/2 hops.
	a := cubeRoot(len(ring) + 1)
	var neighbors []T
	for _, stride := range []int{1, a, a * a} {
		neighbors = append(neighbors, ring[stride-1], ring[len(ring)-stride])
	}
	return neighbors
}

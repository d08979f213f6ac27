package invariant

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// PropagationBound holds only while the links can carry the writes. This file extends the deadline
// of a machine that has a backlog to fetch, over links of limited bandwidth, onto a slow disk, or
// in the small batches that some seeds choose.

func (c *checker) noteCoverage(m sim.Machine) {
	if c.cfg.Network.Rate > 0 || c.hasSmallBatches() || c.plansSlowDisk() {
		view := m.ReadView()
		c.state[m.Index()].vectors.add(c.cluster.Now(), view.Vector, view.Stable)
	}
}

func (c *checker) hasSmallBatches() bool {
	rows, _ := c.cluster.MaxBatch()
	return rows < gossip.DefaultConfig().MaxBatchRows
}

// longRoundTrip is the round-trip time between the most distant regions, including some jitter.
const longRoundTrip = 400 * time.Millisecond

// batchTime returns a round trip for each small batch of the writes that m lacked at the time
// since.
func (c *checker) batchTime(m sim.Machine, since time.Duration) time.Duration {
	if !c.hasSmallBatches() {
		return 0
	}
	rows, _ := c.cluster.MaxBatch()
	batches := len(c.lacked(m, since)) / rows
	return time.Duration(batches) * longRoundTrip
}

func (c *checker) plansSlowDisk() bool {
	return slices.ContainsFunc(c.cfg.Faults, func(f sim.Fault) bool { return fault.Is[fault.DiskSlow](f.Spec) })
}

// syncTime returns how long the slow disks in g need for the writes that m lacked at the time
// since. A node syncs once for every node.MaxStepBytes, and later writes may take half of each
// step. Only the disks in the regions of m and of a's writer count, unless route passes through a
// further machine.
func (c *checker) syncTime(g graph, m sim.Machine, a *ack, route chain, since time.Duration) time.Duration {
	home, writer := c.cfg.Topology.Home, c.cluster.Machine(a.Origin.Node)
	isOnRoute := func(machine int) bool {
		return route.links > 1 || home[machine] == home[m.Index()] || home[machine] == home[writer.Index()]
	}
	var perSync time.Duration
	for _, f := range g.faults {
		if s, ok := f.Spec.(fault.DiskSlow); ok && slices.ContainsFunc(f.On, isOnRoute) {
			perSync += s.By
		}
	}
	if perSync == 0 || route.isHealthy() {
		return 0
	}
	var bytes int64
	for _, w := range withoutSkipped(c.lacked(m, since)) {
		bytes += sizeWithChunks(w.entry)
	}
	return 2 * time.Duration(bytes/node.MaxStepBytes) * perSync
}

// slowStartTime returns how long the congestion window needs to grow for the large value of a, or
// for the backlog of a detour, on its way to m. That is two round trips for each doubling of a
// chunk, whatever the bandwidth.
func (c *checker) slowStartTime(m sim.Machine, a *ack, route chain) time.Duration {
	direct := c.roundTrip(c.cluster.Machine(a.Origin.Node).Index(), m.Index())
	// The small values that piled up while the nodes were looking for route cross a connection that
	// may have been idle.
	bytes := max(c.largestSince(a), c.writtenBefore(a, route.detour))
	return 2 * time.Duration(doublings(bytes)) * max(direct, route.roundTrip)
}

// doublings returns how often a chunk must be doubled to exceed the given size.
func doublings(bytes int64) int { return bits.Len64(uint64(bytes / store.ChunkBytes)) }

// writtenBefore returns the size of the small values that the origin of a wrote in the given
// period, which ends with a.
func (c *checker) writtenBefore(a *ack, period time.Duration) (bytes int64) {
	for seq := a.seq; seq > 0; seq-- {
		w := c.findWrite(a.Origin, seq)
		if w == nil || w.at <= a.at-period {
			break
		}
		bytes += int64(w.valueBytes)
	}
	return bytes
}

// transferTime returns how long links of limited bandwidth need for the writes that m lacked at the
// time since. Each write counts once for each link, however often the nodes have sent it, so
// congestion of their own making is no excuse.
//
// Normally the writes of each region have a link of their own. If a fault has affected route or has
// caused the backlog, those of all regions may share each link of route, and later writes may take
// half of it. However much is written later, the result does not grow, except that a larger version
// of its key may travel in place of the write a.
func (c *checker) transferTime(m sim.Machine, a *ack, route chain, since time.Duration) time.Duration {
	rate := c.cfg.Network.Rate
	if rate == 0 {
		return 0
	}
	home := c.cfg.Topology.Home
	byRegion := make([]int64, c.cfg.Regions)
	var total int64
	oldest := since
	for _, w := range withoutSkipped(c.lacked(m, since)) {
		e := w.entry
		oldest = min(oldest, w.at)
		writer := c.cluster.Machine(e.Version.Origin.Node)
		byRegion[home[writer.Index()]] += sizeWithChunks(e)
		total += sizeWithChunks(e)
	}
	byRegion[home[m.Index()]] = 0
	bytes := slices.Max(byRegion) + c.largestSince(a)
	if !route.isHealthy() || c.hadFaultyLink(m, min(oldest, a.at)) {
		bytes = 2 * int64(max(route.links, 1)) * (total + c.largestSince(a))
	}
	return time.Duration(bytes*1000/rate) * time.Millisecond
}

// lacked returns the writes that had been made by the given time, and that m did not have then.
func (c *checker) lacked(m sim.Machine, at time.Duration) (writes []*write) {
	vector, stable := c.state[m.Index()].vectors.at(at)
	for _, id := range c.timeline.writes {
		w := c.findWrite(id.Origin, id.seq)
		if w != nil && w.entry != nil && w.at <= at && !c.covers(vector, stable, id.Origin, id.seq) {
			writes = append(writes, w)
		}
	}
	return writes
}

// withoutSkipped leaves out the large values that need not travel. Of those that one origin has
// written to one key, a node fetches at most the one in progress and the newest, so the two largest
// remain.
func withoutSkipped(writes []*write) []*write {
	type stream struct {
		key    *keyHistory
		origin store.Origin
	}
	count := map[stream]int{}
	slices.SortStableFunc(writes, func(a, b *write) int { return cmp.Compare(b.entry.ValueSize(), a.entry.ValueSize()) })
	return slices.DeleteFunc(writes, func(w *write) bool {
		if w.entry.Manifest == nil {
			return false
		}
		s := stream{key: w.key, origin: w.entry.Version.Origin}
		count[s]++
		return count[s] > 2
	})
}

// sizeWithChunks is like Entry.Size, but includes the chunks of a large value.
func sizeWithChunks(e *store.Entry) int64 { return int64(e.Size()-len(e.Value)) + e.ValueSize() }

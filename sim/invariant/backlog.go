package invariant

import (
	"math/bits"
	"slices"
	"time"

	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// PropagationBound holds only while the links can carry the writes. This file extends the deadline of a machine
// that has a backlog to fetch, over links of limited bandwidth or in the small batches that some seeds choose.

func (c *checker) noteCoverage(m sim.Machine) {
	if c.cfg.Network.Rate > 0 || c.hasSmallBatches() {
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

// batchTime returns a round trip for each small batch of the writes that m lacked at the time since.
func (c *checker) batchTime(m sim.Machine, since time.Duration) time.Duration {
	if !c.hasSmallBatches() {
		return 0
	}
	rows, _ := c.cluster.MaxBatch()
	batches := len(c.lacked(m, since)) / rows
	return time.Duration(batches) * longRoundTrip
}

// slowStartTime returns how long the congestion window needs to grow for the large value of a, on its way to m. That is two
// round trips for each doubling of a chunk, whatever the bandwidth.
func (c *checker) slowStartTime(m sim.Machine, a *ack) time.Duration {
	home := c.cfg.Topology.Home
	writer := c.cluster.Machine(a.Origin.Node)
	doublings := bits.Len64(uint64(c.largestSince(a) / store.ChunkBytes))
	return 2 * time.Duration(doublings) * c.cfg.Network.RoundTrip(home[writer.Index()], home[m.Index()])
}

// transferTime returns how long links of limited bandwidth need for the writes that m lacked at the time since. Each
// write counts once for each link, however often the nodes have sent it, so congestion of their own making is no excuse.
//
// Normally the writes of each region have a link of their own. If a link of m or of route is faulty, those of all regions
// may share each link of route, and later writes may take half of it. However much is written later, the result does not grow,
// except that a larger version of its key may travel in place of the write a.
func (c *checker) transferTime(m sim.Machine, a *ack, route chain, since time.Duration) time.Duration {
	rate := c.cfg.Network.Rate
	if rate == 0 {
		return 0
	}
	home := c.cfg.Topology.Home
	byRegion := make([]int64, c.cfg.Regions)
	var total int64
	for _, e := range c.lacked(m, since) {
		writer := c.cluster.Machine(e.Version.Origin.Node)
		byRegion[home[writer.Index()]] += sizeWithChunks(e)
		total += sizeWithChunks(e)
	}
	byRegion[home[m.Index()]] = 0
	bytes := slices.Max(byRegion) + c.largestSince(a)
	if !route.isHealthy() || c.hadFaultyLink(m, since) {
		bytes = 2 * int64(max(route.links, 1)) * (total + c.largestSince(a))
	}
	return time.Duration(bytes*1000/rate) * time.Millisecond
}

// lacked returns the entries that had been written by the given time, and that m did not have then.
func (c *checker) lacked(m sim.Machine, at time.Duration) (entries []*store.Entry) {
	vector, stable := c.state[m.Index()].vectors.at(at)
	for _, id := range c.timeline.writes {
		w := c.findWrite(id.Origin, id.seq)
		if w != nil && w.entry != nil && w.at <= at && !c.covers(vector, stable, id.Origin, id.seq) {
			entries = append(entries, w.entry)
		}
	}
	return entries
}

// sizeWithChunks is like Entry.Size, but includes the chunks of a large value.
func sizeWithChunks(e *store.Entry) int64 { return int64(e.Size()-len(e.Value)) + e.ValueSize() }

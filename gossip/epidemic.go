package gossip

import (
	"slices"

	"hearsay/store"
)

// epidemicRouter implements Epidemic, in the form that is called "infect and die" (Eugster, Guerraoui,
// Kermarrec and Massoulié, "Epidemic information dissemination in distributed systems", 2004).
//
// It passes batches on as OutOfOrderBatch. Each batch takes its own random path, so a gap below one is
// normal and must not cause an immediate pull.
type epidemicRouter struct {
	cfg   *Config
	rand  Rand
	peers *peerSet

	seen seenBatches
}

func (*epidemicRouter) UsesRelays() bool { return false }

func (*epidemicRouter) Upstream(store.NodeID) store.NodeID { return "" }

// Receivers returns Config.Fanout distinct random peers other than the writer, the first time that it is
// given a batch. It does so even if this node has already pulled the rows, because the epidemic would
// otherwise die out sooner the faster nodes pull.
func (e *epidemicRouter) Receivers(from store.NodeID, batch *LogBatch) ([]*peer, BatchKind) {
	forwardedPull := batch.Kind == FreshBatch && from != batch.Origin.Node
	if forwardedPull || !e.seen.Add(batch) {
		return nil, OutOfOrderBatch
	}
	peers := slices.DeleteFunc(slices.Clone(e.peers.All()), func(p *peer) bool { return p.ID == batch.Origin.Node })
	fanout, id := min(e.cfg.Fanout, len(peers)), HashDot(batch.Origin, batch.Through())
	for i := range fanout { // the first steps of a Fisher-Yates shuffle
		j := i + int(e.rand("infect", id, uint64(i))%uint64(len(peers)-i))
		peers[i], peers[j] = peers[j], peers[i]
	}
	return peers[:fanout], OutOfOrderBatch
}

// maxSeenBatches limits the size of seenBatches.
const maxSeenBatches = 4096

// seenBatches remembers the newest batches that this node has passed on. The version vector cannot serve
// that purpose, because it does not include the batches above a gap.
type seenBatches struct {
	// versions has the version of each batch's last write, in ascending order. That version identifies
	// the batch, because batches are passed on as their writer made them.
	versions []store.Version
}

// Add records batch and reports whether it is new. Once the table is full, a batch that is older than
// all of its entries counts as seen. No batch is therefore passed on twice, whatever the load.
func (s *seenBatches) Add(batch *LogBatch) bool {
	if len(batch.Rows) == 0 {
		return false
	}
	last := store.Version{Timestamp: batch.Rows[len(batch.Rows)-1].Timestamp, Origin: batch.Origin}
	i, found := slices.BinarySearchFunc(s.versions, last, store.Version.Compare)
	full := len(s.versions) == maxSeenBatches
	if found || full && i == 0 {
		return false
	}
	if s.versions = slices.Insert(s.versions, i, last); full {
		s.versions = s.versions[1:]
	}
	return true
}

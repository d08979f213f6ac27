package gossip

import (
	"slices"
	"time"

	"hearsay/store"
)

// A forwarder does this node's work as a relay: it pushes the rows that arrive from other regions
// to the other nodes of this region.
type forwarder struct {
	cfg     *Config
	out     *outbox
	peers   *peerSet
	routes  *routes
	applied *appliedRows
	reader  *batchReader
	windows *windows

	queue []forward // sorted by origin; at most Config.MaxOrigins
}

// A forward is the rows (from, through] of origin, which have yet to be forwarded.
type forward struct {
	origin        store.Origin
	from, through uint64
}

// NoteBatch queues a batch from another region for forwarding, if this node is acting as the relay:
// either the writer sent the batch directly, or this node is the origin's relay and pulled it.
// applied is the last row that this node has applied. Any rows between applied and the batch are
// queued too, so that the rest of the region need not pull them across the WAN.
func (f *forwarder) NoteBatch(p *peer, batch *LogBatch, applied uint64) {
	if batch.Kind != PulledBatch && !f.cfg.usesRelays() {
		return
	}
	if !p.far || (p.ID != batch.Origin.Node && f.routes.RelayedByOther(batch.Origin)) {
		return
	}
	if batch.Through() <= applied || len(f.peers.Local()) == 0 {
		return
	}
	switch i, found := f.find(batch.Origin); {
	case found:
		f.queue[i].through = max(f.queue[i].through, batch.Through())
	case len(f.queue) < f.cfg.MaxOrigins:
		f.queue = slices.Insert(f.queue, i, forward{origin: batch.Origin, from: applied, through: batch.Through()})
	}
}

// Send forwards the queued rows in order, as far as they have been applied.
func (f *forwarder) Send(now time.Duration) error {
	kept := f.queue[:0]
	for _, rows := range f.queue {
		applied := f.applied.Through(rows.origin)
		for rows.from < applied {
			batch, err := f.reader.Read(rows.origin, Span{From: rows.from, Through: applied}, f.cfg.MaxBatchBytes)
			if err != nil {
				return err
			}
			rows.from = batch.Through()
			if !f.push(now, batch) {
				rows.from = applied // a node that lacks the rest will pull it
			}
		}
		if rows.from < rows.through {
			kept = append(kept, rows)
		}
	}
	f.queue = kept
	return nil
}

// SendOutOfOrder immediately forwards a batch that a remote writer pushed and that arrived above a
// gap. The region can then read the new writes before the gap is filled. Send later forwards the
// same rows again, in order.
func (f *forwarder) SendOutOfOrder(now time.Duration, from store.NodeID, batch *LogBatch) {
	if batch.Kind == PulledBatch || from != batch.Origin.Node || !f.cfg.usesRelays() {
		return
	}
	// The writer may not be a peer yet, because its connection to this node can be up before the
	// one in the other direction. Its region therefore comes from the epoch.
	writer, member := f.routes.membership.Epoch().Member(from)
	if !member || writer.Region == f.routes.self.Region {
		return
	}
	if batch.fits(f.cfg.MaxBatchBytes) {
		f.push(now, batch.withKind(OutOfOrderBatch))
	}
}

// push sends batch to the local peers that are not known to have it, and reports whether any took
// it.
func (f *forwarder) push(now time.Duration, batch *LogBatch) bool {
	sent := 0
	for _, p := range f.peers.Local() {
		needsBatch := p.AppliedThrough(batch.Origin) < batch.Through() && !p.needsSnapshot
		if needsBatch && f.windows.TryPush(now, p, batch) {
			sent++
		}
	}
	if sent > 0 {
		f.out.Observe(BatchRelayed{Origin: batch.Origin, Rows: len(batch.Rows), Peers: sent})
	}
	return sent > 0
}

// SkipTrimmed skips the rows of origin up to seq, which are being trimmed.
func (f *forwarder) SkipTrimmed(origin store.Origin, seq uint64) {
	if i, found := f.find(origin); found {
		f.queue[i].from = max(f.queue[i].from, seq)
	}
}

// RemoveOrigin drops the queued rows of origin.
func (f *forwarder) RemoveOrigin(origin store.Origin) {
	if i, found := f.find(origin); found {
		f.queue = slices.Delete(f.queue, i, i+1)
	}
}

// Clear drops all queued rows.
func (f *forwarder) Clear() { f.queue = nil }

func (f *forwarder) find(origin store.Origin) (int, bool) {
	return slices.BinarySearchFunc(f.queue, origin, func(rows forward, origin store.Origin) int { return rows.origin.Compare(origin) })
}

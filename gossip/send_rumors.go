package gossip

import (
	"slices"
	"time"

	"hearsay/store"
)

// rumors connects the Spreader to the engine. It presents log batches to the Spreader as rumors,
// and sends the messages that the Spreader asks for. On a node that uses relays, it does nothing.
type rumors struct {
	cfg     *Config
	out     *outbox
	peers   *peerSet
	windows *windows

	spreader Spreader // nil if the node uses relays
	heard    rumorTable
}

func newRumors(self Peer, cfg *Config, rand Rand, out *outbox, peers *peerSet, windows *windows) *rumors {
	r := &rumors{cfg: cfg, out: out, peers: peers, windows: windows}
	if !cfg.usesRelays() {
		r.spreader = cfg.NewSpreader(Host{Self: self, Rand: rand, Knows: r.heard.Has})
	}
	return r
}

// Start hands a batch of this node's own writes to the Spreader. Whatever the Spreader does, the
// batch also goes to the confirmers, which are the peers whose confirmations clients may be waiting
// for. If the Spreader pushes it to one of them at once, a single message serves both purposes.
func (r *rumors) Start(now time.Duration, batch *LogBatch, confirmers []*peer) {
	r.hear(now, batch.Origin.Node, batch)
	id := rumorOf(batch)
	sends := r.spreader.TakeSends()
	for _, p := range confirmers {
		i := slices.IndexFunc(sends, func(s Send) bool { return s.To == p.ID && s.Rumor == id })
		if i < 0 {
			r.push(now, p, batch)
			continue
		}
		r.push(now, p, batch.asRumor(FreshBatch, sends[i].Tag))
		sends = slices.Delete(sends, i, i+1)
	}
	r.send(now, sends)
}

// NoteBatch tells the Spreader about a batch whose rows this node has applied, if another Spreader
// pushed it. The batch is news even if this node had already pulled its rows, because a rumor would
// otherwise die out sooner the faster nodes pull.
func (r *rumors) NoteBatch(now time.Duration, from store.NodeID, batch *LogBatch) {
	if r.spreader != nil && batch.IsRumor && len(batch.Rows) > 0 && batch.fits(r.cfg.MaxBatchBytes) {
		r.hear(now, from, batch)
	}
}

func (r *rumors) hear(now time.Duration, from store.NodeID, batch *LogBatch) {
	id := rumorOf(batch)
	again := !r.heard.Add(id, batch)
	r.spreader.Heard(now, Push{Rumor: id, From: from, Again: again, Tag: batch.Tag})
}

// ReceiveSignal passes a signal to the Spreader.
func (r *rumors) ReceiveSignal(now time.Duration, p *peer, signal *Signal) {
	if r.spreader != nil {
		r.spreader.Signaled(now, p.ID, *signal)
	}
}

// NotePeer tells the Spreader that the connection to p has opened or broken.
func (r *rumors) NotePeer(now time.Duration, p *peer, up bool) {
	if r.spreader != nil {
		r.spreader.PeerChanged(now, p.Peer, up)
	}
}

// Tick fires the timers of the Spreader.
func (r *rumors) Tick(now time.Duration) {
	if r.spreader != nil {
		r.spreader.Tick(now)
	}
}

// NextTick returns when Tick next has work to do.
func (r *rumors) NextTick() time.Duration {
	if r.spreader == nil {
		return never
	}
	return r.spreader.NextTick()
}

// Send sends the messages that the Spreader has asked for, or drops them if the node may not send
// entries.
func (r *rumors) Send(now time.Duration, mode mode) {
	if r.spreader == nil {
		return
	}
	sends := r.spreader.TakeSends()
	if mode.servesEntries() {
		r.send(now, sends)
	}
}

// send carries out sends, except those for unknown peers or rumors. Rumors on different paths
// overtake each other, so they travel as OutOfOrderBatch, which does not make the receiver pull the
// earlier rows at once.
func (r *rumors) send(now time.Duration, sends []Send) {
	for _, s := range sends {
		switch p := r.peers.Get(s.To); {
		case p == nil:
		case s.Signal != nil:
			r.windows.TrySignal(now, p, s.Signal)
		case r.heard.Has(s.Rumor):
			r.push(now, p, r.heard.Batch(s.Rumor).asRumor(OutOfOrderBatch, s.Tag))
		}
	}
}

func (r *rumors) push(now time.Duration, p *peer, batch *LogBatch) {
	if r.windows.TryPush(now, p, batch) && p.far {
		r.out.Observe(WANBatchSent{WANBatch: newWANBatch(p.ID, batch)})
	}
}

// rumorOf identifies a batch by its last write. That is enough because rumors are passed on as
// their writer made them.
func rumorOf(batch *LogBatch) Rumor { return Rumor(HashDot(batch.Origin, batch.Through())) }

// A rumorTable has the batches of the newest MaxRumors rumors. The log cannot serve that purpose,
// because it lacks the batches above a gap and includes the ones that were pulled.
type rumorTable struct {
	batches map[Rumor]*LogBatch
	byAge   []*LogBatch // oldest first
}

// Batch returns the batch of a rumor, or nil.
func (t *rumorTable) Batch(id Rumor) *LogBatch { return t.batches[id] }

// Has reports whether the table has a rumor.
func (t *rumorTable) Has(id Rumor) bool { return t.batches[id] != nil }

// Add records a rumor and reports whether it is new. Once the table is full, a rumor that is older
// than all of its entries does not count as new. No rumor is therefore new twice, whatever the
// load.
func (t *rumorTable) Add(id Rumor, batch *LogBatch) bool {
	if t.Has(id) {
		return false
	}
	if t.batches == nil {
		t.batches = map[Rumor]*LogBatch{}
	}
	byTimestamp := func(a, b *LogBatch) int { return a.Rows[0].Timestamp.Compare(b.Rows[0].Timestamp) }
	i, _ := slices.BinarySearchFunc(t.byAge, batch, byTimestamp)
	t.byAge = slices.Insert(t.byAge, i, batch)
	t.batches[id] = batch
	if len(t.byAge) > MaxRumors {
		delete(t.batches, rumorOf(t.byAge[0]))
		t.byAge = t.byAge[1:]
	}
	return t.Has(id)
}

package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/largevalue"
	"hearsay/store"
)

// offers is the sending side of large values. It offers a value to the other nodes of the region
// before the value is written.
type offers struct {
	cfg   *Config
	out   *outbox
	peers *peerSet

	open largevalue.Offers
}

// Add starts offering a large value to the other nodes of this region.
func (o *offers) Add(now clock.Reading, manifest *store.Manifest) {
	var ids []store.NodeID
	for _, p := range o.peers.Local() {
		ids = append(ids, p.ID)
	}
	o.open.Add(now.Mono, manifest, ids)
}

// Finish reports whether an offer has ended, because every node has the value or is no longer
// waited for.
func (o *offers) Finish(upload store.Upload) bool { return o.open.Finish(upload) }

// Clear cancels all offers.
func (o *offers) Clear() { o.open.Clear() }

// Tick sends or repeats the offers that are due.
func (o *offers) Tick(now clock.Reading) {
	connected := func(id store.NodeID) bool { return o.peers.Get(id) != nil }
	for _, due := range o.open.Tick(now.Mono, o.cfg.OfferPatience, o.cfg.StatusInterval, connected) {
		o.out.Send(due.To, &Offer{Manifest: due.Manifest})
	}
}

// NextTick returns when Tick next has work to do.
func (o *offers) NextTick() time.Duration { return o.open.NextTick(never) }

// ReceiveHas records that p has finished downloading a value.
func (o *offers) ReceiveHas(p *peer, has *Has) { o.open.NoteHas(p.ID, has.Upload) }

// ReceiveFetch records that p is making progress with the values that it was offered.
func (o *offers) ReceiveFetch(now time.Duration, p *peer, fetch *Fetch) {
	for _, piece := range fetch.Pieces {
		if !piece.IsProbe() {
			o.open.NoteFetch(now, p.ID, piece.Upload)
		}
	}
}

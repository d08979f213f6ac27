package gossip

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A tiebreakerSource returns the tiebreaker of this node's region, or the empty ID if it has none.
type tiebreakerSource interface {
	Tiebreaker() store.NodeID
}

// relays pushes this node's own writes to every peer of its region and to one peer, the relay, in each
// other region. The relay forwards them within its region, so that they cross the WAN only once. If a
// relay does not confirm a batch in time, relays hedges: it sends the rows again through another one.
//
// Under a Strategy without relays, the writes go to the peers that the router names instead.
type relays struct {
	region  string // this node's region
	cfg     *Config
	out     *outbox
	peers   *peerSet
	own     *ownWrites
	reader  *batchReader
	windows *pushWindows
	router  router
	leases  tiebreakerSource

	sentLocally uint64                   // the last row that was pushed within this region
	cursors     map[string]*regionCursor // for each other region that has a peer
	watched     []*peer                  // relays that may have unconfirmed batches
	hedging     bool                     // a cursor was moved back, so SendOwnWrites has rows to resend
}

// A regionCursor says how much of this node's log was pushed to another region.
type regionCursor struct {
	sent   uint64 // the last row that was pushed
	hedged uint64 // the last row that was pushed to a relay which then failed
}

// resentRows is how many recent writes are pushed to a region that was unreachable. If the region had
// to pull them in order, they would arrive only after everything else that it missed.
const resentRows = 32

func newRelays(region string, cfg *Config, out *outbox, peers *peerSet, own *ownWrites, reader *batchReader, windows *pushWindows, router router, leases tiebreakerSource) *relays {
	return &relays{region: region, cfg: cfg, out: out, peers: peers, own: own, reader: reader, windows: windows, router: router, leases: leases, cursors: map[string]*regionCursor{}}
}

// AddPeer starts pushing to the region of p, if p is its first peer.
func (r *relays) AddPeer(p *peer) {
	if p.far && r.cursors[p.Region] == nil {
		r.cursors[p.Region] = &regionCursor{sent: r.resumeAfter(0)}
	}
}

// RemovePeer redirects the unconfirmed batches of p, whose connection broke, to another relay. The
// peerSet must already have taken p out of its region.
func (r *relays) RemovePeer(p *peer) {
	r.watched = withoutPeer(r.watched, p)
	if len(r.peers.InRegion(p.Region)) == 0 {
		delete(r.cursors, p.Region)
	} else if p.far {
		r.hedge(p)
	}
}

// BeginOrigin resets all cursors because this node now writes under a new origin. Pushing continues with
// the row after sent.
func (r *relays) BeginOrigin(sent uint64) {
	r.sentLocally = sent
	for _, region := range r.peers.Regions() {
		if cursor := r.cursors[region.name]; cursor != nil {
			*cursor = regionCursor{sent: sent}
		}
	}
}

// LimitTrim returns how far the log of origin may be trimmed, which is at most seq. This node's own rows
// must stay until they have been pushed to the peers in its region.
func (r *relays) LimitTrim(origin store.Origin, seq uint64) uint64 {
	if origin == r.own.Origin() {
		return min(seq, r.sentLocally)
	}
	return seq
}

// SkipTrimmed moves the cursors past the rows of origin up to seq, which are being trimmed.
func (r *relays) SkipTrimmed(origin store.Origin, seq uint64) {
	if origin != r.own.Origin() {
		return
	}
	r.sentLocally = max(r.sentLocally, seq)
	for _, region := range r.peers.Regions() {
		if cursor := r.cursors[region.name]; cursor != nil {
			cursor.sent = max(cursor.sent, seq)
		}
	}
}

// SendOwnWrites pushes the writes made since the last call, and the rows that need a hedge.
func (r *relays) SendOwnWrites(now time.Duration) error {
	last := r.own.Last()
	if r.sentLocally == last && !r.hedging {
		return nil
	}
	r.hedging = false
	var batch *LogBatch
	read := func(from uint64) (err error) {
		if batch == nil || batch.From != from { // most regions get the same batch
			batch, err = r.reader.Read(r.own.Origin(), from, last)
		}
		return err
	}
	local, direct := r.peers.Local(), !r.router.UsesRelays()
	for ; r.sentLocally < last && (len(local) > 0 || direct); r.sentLocally = batch.Through() {
		if err := read(r.sentLocally); err != nil {
			return err
		}
		for _, p := range local {
			r.windows.Push(now, p, batch)
		}
		if direct {
			r.pushDirectly(batch)
		}
	}
	if r.sentLocally = last; direct {
		return nil
	}
	for _, region := range r.peers.Regions() {
		if region.name == r.region {
			continue
		}
		for cursor := r.cursors[region.name]; cursor.sent < last; cursor.sent = batch.Through() {
			relay := r.choose(region.name)
			if !r.windows.IsOpen(relay) {
				cursor.sent = r.resumeAfter(cursor.sent)
				break
			}
			if err := read(cursor.sent); err != nil {
				return err
			}
			r.push(now, relay, batch, cursor.sent < cursor.hedged)
		}
	}
	return nil
}

// pushDirectly sends a new batch to the peers that the router names. It also sends the batch to the
// region's tiebreaker, whose confirmation the writes may need in order to be acknowledged.
func (r *relays) pushDirectly(batch *LogBatch) {
	send := func(p *peer, batch *LogBatch) {
		if r.out.Send(p.ID, batch); p.far {
			r.out.Observe(WANBatchSent{newWANBatch(p.ID, batch)})
		}
	}
	tiebreaker := r.peers.Get(r.leases.Tiebreaker())
	if tiebreaker != nil {
		send(tiebreaker, batch)
	}
	receivers, kind := r.router.Receivers(batch.Origin.Node, batch)
	batch = batch.withKind(kind)
	for _, p := range receivers {
		if p != tiebreaker {
			send(p, batch)
		}
	}
}

func (r *relays) push(now time.Duration, relay *peer, batch *LogBatch, isHedge bool) {
	r.windows.Push(now, relay, batch)
	r.watch(relay)
	if isHedge {
		r.out.Observe(WANHedgeSent{newWANBatch(relay.ID, batch)})
	} else {
		r.out.Observe(WANBatchSent{newWANBatch(relay.ID, batch)})
	}
}

// resumeAfter returns the row after which pushing resumes for a region that has fallen behind. sent is
// the last row that was pushed to it. Only the most recent rows are pushed, and the region pulls the
// ones in between.
func (r *relays) resumeAfter(sent uint64) uint64 {
	last := r.own.Last()
	return max(sent, last-min(last, resentRows), r.reader.Trimmed(r.own.Origin()))
}

// choose returns the relay for a region: the highest-ranked peer that can relay. The tiebreaker of this
// node's region takes precedence, because it must receive every write anyway. If no peer can relay,
// choose returns the highest-ranked one, so that this node notices when it recovers.
func (r *relays) choose(region string) *peer {
	if p := r.peers.Get(r.leases.Tiebreaker()); p != nil && p.Region == region && p.CanRelay() {
		return p
	}
	candidates := r.peers.InRegion(region)
	return candidates[max(0, slices.IndexFunc(candidates, (*peer).CanRelay))]
}

// NoteConfirmed is called after a status from p has updated p's version vector. It drops the
// confirmed batches from p's window. If p had timed out, it may relay again once it confirms a
// batch, or answers with none outstanding. Otherwise, if p is in another region and the status is an
// answer that confirms a batch, NoteConfirmed samples the round-trip time and reports true.
func (r *relays) NoteConfirmed(now clock.Reading, p *peer, isAnswer bool) (measured bool) {
	sentAt, confirmed := r.windows.Confirm(now.Mono, p)
	if p.late {
		if _, _, waiting := r.windows.Oldest(p); confirmed || isAnswer && !waiting {
			r.peers.SetLate(p, false)
			r.watch(p)
		}
		return false // no sample, because the status may answer a later message
	}
	if measured = isAnswer && p.far && confirmed; measured {
		p.SampleRTT(now.Mono - sentAt)
	}
	return measured
}

func (r *relays) watch(relay *peer) {
	if !slices.Contains(r.watched, relay) {
		r.watched = append(r.watched, relay)
	}
}

// Tick gives up on the relays that have missed their deadlines.
func (r *relays) Tick(now clock.Reading) {
	r.watched = slices.DeleteFunc(r.watched, func(relay *peer) bool {
		if r.deadline(relay) <= now.Mono {
			r.GiveUp(relay)
		}
		return r.deadline(relay) == never
	})
}

// NextTick returns the earliest deadline of any relay.
func (r *relays) NextTick(mode mode) time.Duration {
	next := never
	if mode.servesEntries() {
		for _, relay := range r.watched {
			next = min(next, r.deadline(relay))
		}
	}
	return next
}

// deadline returns when a relay times out, or never if it owes no confirmation or is already late. Each
// confirmation extends the deadline, so a busy relay does not time out while it makes progress.
func (r *relays) deadline(relay *peer) time.Duration {
	_, idleSince, waiting := r.windows.Oldest(relay)
	if !waiting || relay.late {
		return never
	}
	return idleSince + r.peers.RTT(relay)*3/2 + r.cfg.Hedge
}

// GiveUp marks a relay as timed out, so that another peer of its region takes over until the relay
// responds again.
func (r *relays) GiveUp(relay *peer) {
	r.peers.SetLate(relay, true)
	r.hedge(relay)
	r.out.Observe(RelayTimedOut{Peer: relay.ID, Region: relay.Region})
}

// hedge moves the cursor of a failed relay's region back to the first unconfirmed row. It does nothing
// if another peer of the region already has the rows, or if no other peer can relay. In both cases the
// region pulls what it lacks.
func (r *relays) hedge(failed *peer) {
	from, _, waiting := r.windows.Oldest(failed)
	if !waiting || !r.choose(failed.Region).CanRelay() {
		return
	}
	from = max(from, r.reader.Trimmed(r.own.Origin()))
	for _, p := range r.peers.InRegion(failed.Region) {
		from = max(from, p.AppliedThrough(r.own.Origin()))
	}
	if cursor := r.cursors[failed.Region]; from < cursor.sent {
		cursor.hedged, cursor.sent, r.hedging = max(cursor.hedged, cursor.sent), from, true
	}
}

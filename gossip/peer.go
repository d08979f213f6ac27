package gossip

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/snapshot"
	"hearsay/gossip/progress"
	"hearsay/store"
)

// peers are the nodes to which there is a stream.
type peers struct {
	all     []*peer // sorted by ID
	byID    map[store.NodeID]*peer
	regions []*region // sorted by name
}

// A peer is what the engine knows of another node and owes it.
type peer struct {
	Peer
	far         bool   // it is in another region
	memberIndex int    // in the epoch that this node follows, -1 if it is no member
	ringPos     uint64 // on the ring of its region; see neighbors.go
	rank        uint64 // as this node's relay

	held          holdings
	epoch         uint64          // that it follows
	needsSnapshot bool            // it gives no entries, and takes none
	stopped       bool            // see SetStopped
	pendingReport *progress.Claim // what it says of the members, as far as this node lacks their writes
	lagging       lagging

	due          statusDue
	fullSentAt   time.Duration // when a full status left that it has not answered; 0 if there is none
	answeredAt   time.Duration // when it last answered one, or became a neighbor
	answerDue    time.Duration // when its next status is to be answered
	requestAfter time.Duration // when it may be asked for a full status again

	rtt     time.Duration // 0 if unknown
	late    bool          // a relay that confirmed nothing for too long
	fresh   freshBatches
	serving serving
	pull    pulling
}

// holdings are what a peer holds by its own word. They only grow while the stream is up.
type holdings struct {
	vector    store.VersionVector
	hash      uint64              // of vector
	applied   store.VersionVector // rows that it has applied, where that is past vector
	truncated store.VersionVector // rows that its log does not have any more
	stable    clock.Timestamp
	complete  clock.Timestamp // its stable timestamp when vector last was all that it holds
	prunable  bool            // vector or stable has changed; see prune

	// These are for PeerLags only.
	knownUntil   time.Duration   // Reading.Mono until which vector counts as all that it holds
	ackedThrough clock.Timestamp // see Status.AckedThrough
}

// statusDue is what the next status to a peer has to say.
type statusDue struct {
	queued      bool // there is a next status at the end of this step
	regular     bool // it has all that the neighbors get
	full        bool // it has the whole version vector
	requestFull bool // it asks for the same
	leaseNews   bool // this node has granted something
	// unconfirmed counts the bytes of the peer's log batches since the last status, received says
	// how far they went.
	unconfirmed int
	received    store.VersionVector
}

// freshBatches are those under way to a peer that did not ask for them.
type freshBatches struct {
	batches     []sent
	bytes       int
	confirmedAt time.Duration // when it last confirmed any
}

// sent is a fresh log batch under way.
type sent struct {
	origin        store.Origin
	from, through uint64
	bytes         int
	at            time.Duration // Reading.Mono of the step that sent it
}

// serving is what a peer pulls from this node.
type serving struct {
	cursors  store.VersionVector // the next batch of each stream begins past Seq
	snapshot snapshot.Cursor
	credit   int // bytes that the peer has room for
}

// pulling is what this node pulls from a peer.
type pulling struct {
	next       store.VersionVector // the streams to ask for in this step
	meter      meter
	progressAt time.Duration // when it last brought anything new
	sentAt     time.Duration // when the pull left that is being measured; 0 if there is none
}

// PeerUp tells the engine that there is a stream to p. A second call says that the stream broke and
// is there again, so what was under way is lost.
func (e *Engine) PeerUp(now clock.Reading, p Peer) {
	if e.isForeign(p.ID) {
		e.addForeign(p)
		return
	}
	if _, member := e.membership.Epoch().Member(p.ID); !member {
		e.membership.AnnounceEpoch(p.ID)
	}
	fresh := &peer{
		Peer: p, far: p.Region != e.self.Region, memberIndex: e.progress.Index(p.ID), held: holdings{hash: HashVector(nil)},
		ringPos: mix(hashText(string(p.ID))), rank: rank(e.self.ID, p.ID), requestAfter: now.Mono,
	}
	i, known := e.findPeer(p.ID)
	if known {
		old := e.peers.all[i]
		fresh.rtt, fresh.pendingReport = old.rtt, old.pendingReport // both stay true
		e.removeFromRegion(old)
		e.peers.all[i] = fresh
	} else {
		e.peers.all = slices.Insert(e.peers.all, i, fresh)
	}
	e.peers.byID[p.ID] = fresh
	e.own.awaited.confirmed = false
	e.addToRegion(fresh)
	e.status.neighborsStale = true
	e.releaseGaps(now, p.ID)
	e.downloads.release(now, p.ID)
	e.replica.Observe(PeerUp{Peer: p})
}

// PeerDown tells the engine that the stream to a peer is gone.
func (e *Engine) PeerDown(now clock.Reading, id store.NodeID) {
	i, known := e.findPeer(id)
	if !known {
		e.forgetForeign(id)
		return
	}
	p := e.peers.all[i]
	e.peers.all = slices.Delete(e.peers.all, i, i+1)
	delete(e.peers.byID, id)
	e.clocks.table.Remove(id)
	e.removeFromRegion(p)
	e.status.neighborsStale = true
	if p.pendingReport != nil {
		e.progress.pendingReports--
	}
	e.releaseGaps(now, id)
	e.downloads.release(now, id)
	e.replica.Observe(PeerDown{Peer: p.Peer})
}

func (e *Engine) findPeer(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(e.peers.all, id, func(p *peer, id store.NodeID) int { return comparePeer(p.Peer, id) })
}

func comparePeer(p Peer, id store.NodeID) int { return cmp.Compare(p.ID, id) }

// peer returns the peer with id, or nil if no stream to it is up.
func (e *Engine) peer(id store.NodeID) *peer { return e.peers.byID[id] }

// noteHeld notes that p holds origin up to seq. It reports false if p names more than maxOrigins.
func (p *peer) noteHeld(origin store.Origin, seq uint64, maxOrigins int) bool {
	old := p.held.vector.At(origin)
	if seq <= old {
		return true
	}
	if old == 0 && len(p.held.vector) >= maxOrigins {
		return false
	}
	p.held.prunable = p.held.prunable || old == 0
	p.held.vector.Set(origin, seq)
	p.held.hash += HashDot(origin, seq) - HashDot(origin, old)
	if seq >= p.held.applied.At(origin) {
		p.held.applied.Reset(origin, 0)
	}
	return true
}

// noteApplied notes that p has applied the rows of origin up to seq, which its version vector may
// not cover. It reports false if p names more than maxOrigins.
func (p *peer) noteApplied(origin store.Origin, seq uint64, maxOrigins int) bool {
	old := p.appliedThrough(origin)
	if seq <= old {
		return true
	}
	if old == 0 && len(p.held.vector)+len(p.held.applied) >= maxOrigins {
		return false
	}
	p.held.applied.Set(origin, seq)
	return true
}

// holds reports whether p is known to hold origin up to seq. It held all of an origin that it has
// removed: one that began below its stable timestamp, and that its version vector, once complete,
// did not name.
func (p *peer) holds(origin store.Origin, seq uint64) bool {
	have := p.held.vector.At(origin)
	return have >= seq || have == 0 && beganBelow(origin, p.held.complete)
}

func (p *peer) holdsAll(vector store.VersionVector) bool {
	return !slices.ContainsFunc(vector, func(m store.Dot) bool { return !p.holds(m.Origin, m.Seq) })
}

// appliedThrough returns up to where p can send rows of origin.
func (p *peer) appliedThrough(origin store.Origin) uint64 {
	return max(p.held.vector.At(origin), p.held.applied.At(origin))
}

// measureRTT takes one round trip into the smoothed one, as TCP does.
func (p *peer) measureRTT(d time.Duration) {
	if p.rtt == 0 {
		p.rtt = d
		return
	}
	p.rtt += (d - p.rtt) / 8
}

// rtt returns the round trip to p, measured or assumed.
func (e *Engine) rtt(p *peer) time.Duration {
	switch {
	case p.rtt > 0:
		return p.rtt
	case !p.far:
		return 0
	}
	return e.cfg.UnknownRTT
}

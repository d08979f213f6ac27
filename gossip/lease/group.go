package lease

import (
	"math"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// A Group is one node's share of a region's lease protocol. The node may belong to the region, be
// one of its grantors, or both. A Group is not safe for concurrent use.
type Group struct {
	self store.NodeID
	cfg  Config
	rand func(purpose string, a, b uint64) uint64

	// round numbers this node's lease requests, starting after firstRound. firstRound is random, so
	// that replies to an earlier process of this node are ignored. rounds has the times at which
	// the most recent requests were sent.
	firstRound, round uint64
	rounds            [32]clock.Reading

	hardState HardState
	dirty     bool // hardState has changed since the last Save
	isHolder  bool // the holder set in hardState includes this node

	peers        []*peer // sorted by ID, including this node
	byID         map[store.NodeID]*peer
	own          *peer   // this node, or nil if it is not in the group
	grantors     []*peer // sorted by ID
	grantorEpoch uint64

	now         clock.Reading // the time of the last input
	grantsFrom  time.Duration // no grants before this Reading.Mono, because forgotten leases may still be valid
	lease       Lease         // as of the last TakeMessages
	expectedBy  time.Duration // the Reading.Mono by which a lease that was given up should be replaced
	nextRequest time.Duration // the Reading.Mono at which to request a lease again
	patience    time.Duration // how long a renewal takes if it waits for rounds, or never if it must not
	out         []Envelope

	nextHolders []store.NodeID // a better holder set than the current one, or nil
	proposeAt   time.Duration  // the Reading.Mono at which to propose nextHolders
	nextCheck   time.Duration  // the Reading.Mono at which to run checkHolders again
	scratch     struct {       // memory that bestHolders reuses
		candidates []candidate
		holders    []store.NodeID
	}

	// reachableUntil is the Reading.Mono before which no peer can have fallen silent. It saves a
	// grantor from examining every node of the region for each request; see unreachable.
	reachableUntil time.Duration

	readOnly     bool // the disk is full
	stopping     bool // the node is about to stop, and hands back its lease
	grantsPaused bool
	lastWrite    store.Dot // the last write of this node
	confirmed    uint64    // the last write that may be acknowledged at level `region`
}

// A peer is a node of the region, a grantor, or both.
type peer struct {
	id           store.NodeID
	inRegion     bool
	grantor      bool
	knownHolders ID // the holder set that its last message named

	lastRequest time.Duration // Reading.Mono of its last request
	lastReply   time.Duration // Reading.Mono of the last request that it answered
	unreachable []store.NodeID

	grant        grant         // its grant to this node
	grantedUntil time.Duration // Reading.Mono at which this node's grant to it ends

	ack        ack // its acknowledgement of this node's writes
	pendingAck pendingAck
}

// A grant is what one grantor has granted this node under the current holder set.
type grant struct {
	received    bool                // the grantor has granted at least one request
	vector      store.VersionVector // the grantor's version vector at its first grant
	covered     bool                // this node has caught up with vector
	requestedAt clock.Reading
}

const (
	never   = time.Duration(math.MaxInt64)
	longAgo = -never / 2
)

// New returns a Group with the given hard state, which is zero on the first start. The Group does
// nothing until Configure is called.
func New(self store.NodeID, cfg Config, hardState HardState, now clock.Reading, rand func(purpose string, a, b uint64) uint64) *Group {
	firstRound := rand("view life", uint64(now.Wall), uint64(now.Mono)) >> 1 // halved so that round never overflows
	g := &Group{
		self:        self,
		cfg:         cfg,
		rand:        rand,
		firstRound:  firstRound,
		round:       firstRound,
		hardState:   hardState,
		isHolder:    hardState.Holders.Has(self),
		now:         now,
		nextRequest: now.Mono,
		patience:    never,
		nextCheck:   now.Mono,
	}
	if hardState.Granted.Number > 0 {
		g.grantsFrom = now.Mono + cfg.Lease + cfg.Slack
	}
	return g
}

// Configure sets the nodes of the region and its grantors, which package membership chooses. The
// same grantorEpoch must always come with the same grantors.
func (g *Group) Configure(grantorEpoch uint64, nodes, grantors []store.NodeID) {
	old := g.peers
	grantorsChanged := grantorEpoch != g.grantorEpoch
	g.peers = nil
	g.grantors = nil
	g.grantorEpoch = grantorEpoch

	ids := slices.Concat(nodes, grantors)
	slices.Sort(ids)
	byID := make(map[store.NodeID]*peer, len(ids))
	for _, id := range slices.Compact(ids) {
		p := g.peer(id)
		if p == nil {
			p = &peer{id: id, lastRequest: longAgo, lastReply: longAgo}
		}
		if grantorsChanged {
			// The vector that came with the old grant may lack writes that were acknowledged under
			// the new grantors, so start over.
			p.grant = grant{}
		}
		p.inRegion = slices.Contains(nodes, id)
		p.grantor = slices.Contains(grantors, id)
		g.peers = append(g.peers, p)
		byID[id] = p
		if p.grantor {
			g.grantors = append(g.grantors, p)
		}
	}
	g.byID = byID
	g.own = byID[g.self]

	g.reachableUntil = longAgo
	for _, p := range old {
		if g.peer(p.id) == nil {
			g.grantsFrom = max(g.grantsFrom, p.grantedUntil) // it may still hold a lease
		}
	}
	if grantorsChanged {
		g.giveUpLease()
	}
	g.nextRequest = g.now.Mono
	g.nextCheck = g.now.Mono
}

func (g *Group) peer(id store.NodeID) *peer { return g.byID[id] }

// alone reports whether this node is both the whole region and its only grantor.
func (g *Group) alone() bool { return len(g.peers) == 1 && g.own != nil }

func (g *Group) majority() int { return len(g.grantors)/2 + 1 }

// Tag returns the Tag that this node must attach when it tells a peer which writes it has.
func (g *Group) Tag() Tag { return Tag{Granted: g.hardState.Granted, GrantorEpoch: g.grantorEpoch} }

// SetReadOnly sets whether this node is unable to apply writes. If so, the others choose a holder
// set without it, so that their writes do not wait for it.
func (g *Group) SetReadOnly(readOnly bool) { g.readOnly = readOnly }

// Release hands back this node's lease, because the node is about to stop. The next Tick proposes a
// holder set without this node, so that the region's writes need not wait for the lease to expire.
// The node stays out of later sets until it restarts, but it continues to grant leases. If it is
// the only holder, no write waits for it, and it keeps its lease.
func (g *Group) Release() {
	g.stopping = true
	g.nextCheck = g.now.Mono
}

// PauseGrants sets whether this node refuses all requests.
func (g *Group) PauseGrants(paused bool) { g.grantsPaused = paused }

// Save returns the HardState, and whether it changed since the last call.
func (g *Group) Save() (HardState, bool) {
	dirty := g.dirty
	g.dirty = false
	return g.hardState, dirty
}

// Receive processes a message. An unexpected message is ignored, because its sender will ask again.
func (g *Group) Receive(now clock.Reading, from store.NodeID, m *Message) {
	g.now = now
	p := g.peer(from)
	if p == nil || g.own == nil {
		return
	}
	if len(m.Unreachable) > 0 {
		g.reachableUntil = longAgo // the list may name this node; see waitingSince
	}
	p.knownHolders = m.Holders.ID
	g.adoptHolders(m.Holders)
	switch m.Step {
	case Request:
		g.receiveRequest(p, m)
	case Reply:
		g.receiveReply(p, m)
	}
}

// adoptHolders switches to the holder set next if its ID is higher than that of the current one.
// This node then gives up the grants that it received under the old set.
func (g *Group) adoptHolders(next HolderSet) {
	if next.Compare(g.hardState.Holders.ID) <= 0 || len(next.Nodes) == 0 {
		return
	}
	g.hardState.Holders = next
	g.dirty = true
	g.giveUpLease()
	g.isHolder = next.Has(g.self)
	for _, p := range g.peers {
		p.grant = grant{}
	}
	g.nextRequest = g.now.Mono
	if g.stopping {
		g.nextCheck = g.now.Mono // the proposer may not have known that this node is stopping
	}
}

// Tick does the work that is due at now.
func (g *Group) Tick(now clock.Reading) {
	g.now = now
	if now.Mono >= g.nextCheck {
		g.checkHolders()
	}
	slept := now.Mono < g.lease.Until && !g.lease.Valid(now)
	if now.Mono >= g.nextRequest || slept {
		g.requestLease()
	}
}

// BeginRound tells the group that its owner takes a step now, and again within interval, as all
// other nodes do. The next Tick then does the periodic work that would need a step in between.
//
// A region with a grantor elsewhere keeps to Config.Renew, because its requests cross the WAN.
func (g *Group) BeginRound(now, interval time.Duration) {
	if g.nextCheck < now+interval {
		g.nextCheck = now
	}
	g.patience = never
	if slices.ContainsFunc(g.grantors, func(p *peer) bool { return !p.inRegion }) {
		return
	}
	if g.nextRequest < now+interval {
		g.nextRequest = now
	}
	// A request waits for the grantor's round, and the reply for this node's. The request of the
	// round before must not count as silence by then.
	if 3*interval <= g.cfg.Silence {
		g.patience = 2 * interval
	}
}

// NextTick returns the Reading.Mono at which Tick next has work to do.
func (g *Group) NextTick() time.Duration {
	if g.own == nil || !g.own.inRegion {
		return never
	}
	return min(g.nextRequest, g.nextCheck)
}

// TakeMessages updates Lease and Confirmed, and returns the messages to send. The HardState and the
// writes that vector covers must be durable before they are sent. The result is valid until the
// next call on the Group. covers reports whether this node has every write of another version
// vector.
func (g *Group) TakeMessages(vector store.VersionVector, covers func(store.VersionVector) bool) []Envelope {
	g.updateLease(covers)
	g.updateConfirmed()
	out := g.out
	g.out = g.out[:0]
	var shared store.VersionVector
	for i := range out {
		if m := &out[i].Message; m.Granted && !m.Known {
			if shared == nil {
				shared = vector.Clone()
			}
			m.Vector = shared
		}
	}
	return out
}

// send queues m for p, together with the current holder set. It omits the nodes of a set that p
// already knows.
func (g *Group) send(p *peer, m Message) {
	m.Holders = g.hardState.Holders
	if p.knownHolders == m.Holders.ID {
		m.Holders.Nodes = nil
	}
	hasNews := !m.Known || len(m.Holders.Nodes)+len(m.Unreachable) > 0
	m.CanWait = m.CanWait && !hasNews
	g.out = append(g.out, Envelope{To: p.id, Message: m})
}

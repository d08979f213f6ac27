package gossip

import (
	"slices"
	"time"

	"hearsay/gossip/membership"
	"hearsay/store"
)

// confirmations finds out whether peers have this node's writes. It asks a peer if its confirmation
// was lost, or if the peer had no reason to send one.
type confirmations struct {
	self     Peer
	replica  VectorReader
	peers    *peerSet
	own      *ownWrites
	statuses statusRequester

	// awaitLocal is this node's last write as of the previous round of statuses. The peers in this
	// region, and the region's tiebreaker, should have confirmed it by now.
	awaitLocal uint64
	// settled is set if all connected peers have confirmed the awaited writes, so none needs to be
	// checked.
	settled  bool
	backoffs perPeer[backoff]
	// laggard is the index of the member that was last found to lack an awaited write. The next
	// search starts there, because that member probably still lacks the write.
	laggard int
	// leftComplete has the regions of the members that had all writes of this node when they
	// disconnected. The next write clears it.
	leftComplete map[string]bool
}

// BeginOrigin forgets the awaited writes of the previous origin.
func (c *confirmations) BeginOrigin() {
	c.awaitLocal = 0
	c.settled = false
}

// Recheck makes the next RequestMissing check all peers, because the peers, the grantors or the
// awaited writes have changed.
func (c *confirmations) Recheck() { c.settled = false }

// NoteWrite records that this node has made a write, which no peer has yet.
func (c *confirmations) NoteWrite() {
	c.settled = false
	clear(c.leftComplete)
}

// RemovePeer drops the state of a peer whose connection broke.
func (c *confirmations) RemovePeer(p *peer) {
	delete(c.backoffs, p)
	if c.hasOwnWrites(p) {
		c.leftComplete[p.Region] = true
	}
}

// RequestMissing asks the peers that have not confirmed the awaited writes for an answer. A full
// status would do too, but it grows with the cluster. RequestMissing is called once per round.
func (c *confirmations) RequestMissing(now time.Duration, tiebreaker store.NodeID) {
	if !c.settled {
		c.settled = c.awaitLocal == c.own.Last()
		for _, p := range c.peers.All() {
			want := c.own.AwaitedByAll()
			if !p.far || p.ID == tiebreaker {
				want = c.awaitLocal
			}
			if have := p.Vector().At(c.own.Origin()); have < want {
				c.settled = false
				if c.backoffs.of(p).shouldRequest(now, have, c.peers.LongRTT(p)) {
					c.statuses.RequestAnswer(p)
				}
			}
		}
	}
	c.awaitLocal = c.own.Last()
}

// HeldByAll returns the sequence number up to which all members have this node's writes, or 0 if
// that is below oldest. A member that knows a later epoch confirms nothing until this node knows
// that epoch too, because it may have further members.
func (c *confirmations) HeldByAll(epoch *membership.Epoch, oldest uint64) uint64 {
	members := epoch.Members
	least := c.own.Last()
	for range members {
		c.laggard %= len(members)
		if id := members[c.laggard].Node; id != c.self.ID {
			p := c.peers.Get(id)
			if p == nil || p.Epoch() > epoch.Number {
				return 0
			}
			least = min(least, p.Vector().At(c.own.Origin()))
			if least < oldest {
				return 0
			}
		}
		c.laggard++
	}
	return least
}

// hasOwnWrites reports whether p is a member, and has confirmed all writes of this node, including
// those from before a restart.
func (c *confirmations) hasOwnWrites(p *peer) bool {
	return p.memberIndex >= 0 && p.HoldsAll(c.replica.VersionVector().Of(c.self.ID))
}

// UnconfirmedRegions returns the other regions of epoch in which no member has confirmed all writes
// of this node, sorted by name. It returns none if this node is not a member, because the cluster
// then accepts no more of its writes.
func (c *confirmations) UnconfirmedRegions(epoch *membership.Epoch) []string {
	_, member := epoch.Member(c.self.ID)
	if !member || len(c.replica.VersionVector().Of(c.self.ID)) == 0 {
		return nil
	}
	var regions []string
	for _, m := range epoch.Members {
		regions = append(regions, m.Region)
	}
	slices.Sort(regions)
	return slices.DeleteFunc(slices.Compact(regions), func(region string) bool {
		return region == c.self.Region || c.leftComplete[region] || slices.ContainsFunc(c.peers.InRegion(region), c.hasOwnWrites)
	})
}

// AskUnconfirmedRegions requests an answer from the peers in UnconfirmedRegions, and reports
// whether there are any.
func (c *confirmations) AskUnconfirmedRegions(epoch *membership.Epoch) (asked bool) {
	for _, region := range c.UnconfirmedRegions(epoch) {
		for _, p := range c.peers.InRegion(region) {
			c.statuses.RequestAnswer(p)
			asked = true
		}
	}
	return asked
}

// handoverCopies is how many other members must have the writes of a node before it leaves.
const handoverCopies = 2

// HandedOver reports whether enough other members have the writes in this node's version vector for
// this node to leave without losing data. Engine.HandedOver gives the rule.
func (c *confirmations) HandedOver(vector store.VersionVector, members int) bool {
	need := min(handoverCopies, members-1)
	if need < 1 {
		return false // this node is the only member
	}
	atRisk := slices.DeleteFunc(vector.Clone(), func(dot store.Dot) bool {
		writer := c.peers.Get(dot.Origin.Node)
		return writer != nil && writer.memberIndex >= 0
	})
	for _, p := range c.peers.All() {
		if p.memberIndex < 0 {
			continue
		}
		if p.HoldsAll(atRisk) {
			need--
		} else {
			c.statuses.Poll(p)
		}
	}
	return need <= 0
}

// CountKnowing returns how many of members, other than this node, have said that they have adopted
// the given epoch or a later one. It requests a status from each connected member that has not said
// so yet.
func (c *confirmations) CountKnowing(members []membership.Member, epoch uint64) int {
	know := 0
	for _, member := range members {
		switch p := c.peers.Get(member.Node); {
		case p == nil:
		case p.Epoch() >= epoch:
			know++
		default:
			c.statuses.Poll(p)
		}
	}
	return know
}

// A peer that makes no progress is asked eagerRequests times, a round trip apart, in case a
// response was lost. After that it is asked only once in backoffRounds, because its disk may be
// full for hours while every writer in the cluster is waiting for it.
const (
	eagerRequests = 8
	backoffRounds = 64
)

// A backoff spaces the requests for one peer's confirmation.
type backoff struct {
	have      uint64        // the last of this node's writes that the peer has confirmed
	rounds    int           // the rounds since the peer last made progress with this node's writes
	requests  int           // the requests in those rounds
	answerDue time.Duration // the Reading.Mono by which the last request should have been answered
}

// shouldRequest reports whether to ask the peer for an answer in this round. have is the last of
// this node's writes that the peer has confirmed.
func (b *backoff) shouldRequest(now time.Duration, have uint64, roundTrip time.Duration) bool {
	if have != b.have {
		b.have = have
		b.rounds = 0
		b.requests = 0
	}
	b.rounds++
	backingOff := b.requests >= eagerRequests && b.rounds%backoffRounds != 0
	if now < b.answerDue || backingOff {
		return false
	}
	b.requests++
	b.answerDue = now + roundTrip
	return true
}

package lease

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// An ack says up to which sequence number a peer has durably stored this node's writes.
type ack struct {
	tag Tag
	seq uint64
}

// A pendingAck is a write of this node that a peer has not confirmed. since is the Reading.Mono at
// which this node began to wait for that confirmation.
type pendingAck struct {
	seq   uint64
	since time.Duration
}

// RecordWrite records that the current step extends this node's log to dot.
func (g *Group) RecordWrite(now clock.Reading, dot store.Dot) {
	g.now = now
	if dot.Origin != g.lastWrite.Origin {
		g.confirmed = 0
		for _, p := range g.peers {
			p.ack = ack{tag: p.ack.tag}
			p.pendingAck = pendingAck{}
		}
	}
	g.lastWrite = dot
	for _, p := range g.peers {
		p.expectAck(dot.Seq, now.Mono)
	}
}

// RecordAck records that a peer has durably stored this node's writes up to dot, and that it had
// the given tag at that time.
func (g *Group) RecordAck(now clock.Reading, from store.NodeID, dot store.Dot, tag Tag) {
	g.now = now
	p := g.peer(from)
	if p == nil || dot.Origin != g.lastWrite.Origin {
		return
	}
	p.ack.seq = max(p.ack.seq, dot.Seq)
	// Both parts of a node's tag only increase, so keeping the maximum makes a delayed message
	// harmless.
	if tag.Granted.Compare(p.ack.tag.Granted) > 0 {
		p.ack.tag.Granted = tag.Granted
	}
	p.ack.tag.GrantorEpoch = max(p.ack.tag.GrantorEpoch, tag.GrantorEpoch)
	p.expectAck(g.lastWrite.Seq, now.Mono)
}

// expectAck starts to wait for p's confirmation of write seq, unless an earlier confirmation is
// still outstanding.
func (p *peer) expectAck(seq uint64, now time.Duration) {
	if p.ack.seq >= p.pendingAck.seq {
		p.pendingAck = pendingAck{seq: seq, since: now}
	}
}

// updateConfirmed finds the last write that may be acknowledged at level `region`. All nodes of the
// holder set must have stored it, and so must a majority of the grantors, each with a tag that
// names the current holder set. A tag with a later grantor epoch does not count until this node
// knows that epoch. Nothing is confirmed while this node has no lease, because the grantors may
// have been replaced without its knowledge.
func (g *Group) updateConfirmed() {
	if g.confirmed == g.lastWrite.Seq || !g.lease.Valid(g.now) {
		return
	}
	holders := &g.hardState.Holders
	heldByAll := g.lastWrite.Seq
	for _, id := range holders.Nodes {
		if id != g.self {
			heldByAll = min(heldByAll, g.ackedBy(id))
		}
	}

	tagged := make([]uint64, 0, usualGrantors)
	for _, p := range g.grantors {
		switch {
		case p == g.own && g.hardState.Granted == holders.ID:
			tagged = append(tagged, g.lastWrite.Seq)
		case p.ack.tag.Granted == holders.ID && p.ack.tag.GrantorEpoch <= g.grantorEpoch:
			tagged = append(tagged, p.ack.seq)
		}
	}
	if seq, ok := nthGreatest(tagged, g.majority()); ok && len(holders.Nodes) > 0 {
		g.confirmed = max(g.confirmed, min(heldByAll, seq))
	}
}

func (g *Group) ackedBy(id store.NodeID) uint64 {
	if p := g.peer(id); p != nil {
		return p.ack.seq
	}
	return 0
}

// Confirmed returns the last write of this node that may be acknowledged at level `region`, as of
// the last TakeMessages.
func (g *Group) Confirmed() store.Dot {
	return store.Dot{Origin: g.lastWrite.Origin, Seq: g.confirmed}
}

// usualGrantors is the capacity of lists that have an element for each grantor. A constant capacity
// keeps them on the stack.
const usualGrantors = 8

// nthGreatest sorts list and returns its n-th greatest value, if any.
func nthGreatest[T cmp.Ordered](list []T, n int) (T, bool) {
	if len(list) < n {
		var none T
		return none, false
	}
	slices.Sort(list)
	return list[len(list)-n], true
}

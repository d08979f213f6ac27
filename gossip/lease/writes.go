package lease

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// ack is how far a peer holds this node's log, synced.
type ack struct {
	tag Tag
	seq uint64
}

// pendingAck is a number that a peer has not confirmed, since a Reading.Mono.
type pendingAck struct {
	seq   uint64
	since time.Duration
}

// RecordWrite records that this step extends the node's log to dot.
func (g *Group) RecordWrite(now clock.Reading, dot store.Dot) {
	g.now = now
	if dot.Origin != g.lastWrite.Origin {
		g.confirmed = 0
		for _, p := range g.peers {
			p.ack, p.pendingAck = ack{tag: p.ack.tag}, pendingAck{}
		}
	}
	g.lastWrite = dot
	for _, p := range g.peers {
		p.expectAck(dot.Seq, now.Mono)
	}
}

// RecordAck records that a peer holds dot, synced, and had tag by then.
func (g *Group) RecordAck(now clock.Reading, from store.NodeID, dot store.Dot, tag Tag) {
	g.now = now
	p := g.peer(from)
	if p == nil || dot.Origin != g.lastWrite.Origin {
		return
	}
	p.ack.seq = max(p.ack.seq, dot.Seq)
	// These only rise, so a late report does no harm.
	if tag.Granted.Compare(p.ack.tag.Granted) > 0 {
		p.ack.tag.Granted = tag.Granted
	}
	p.ack.tag.GrantorEpoch = max(p.ack.tag.GrantorEpoch, tag.GrantorEpoch)
	p.expectAck(g.lastWrite.Seq, now.Mono)
}

func (p *peer) expectAck(seq uint64, now time.Duration) {
	if p.ack.seq >= p.pendingAck.seq {
		p.pendingAck = pendingAck{seq, now}
	}
}

func (g *Group) lags(p *peer) bool {
	return p.ack.seq < p.pendingAck.seq && g.silent(p.pendingAck.since)
}

// updateConfirmed finds the writes that all holders have, and a majority of grantors that support
// the set. A report with a later grantor epoch waits until this node knows that epoch. Without a
// lease nothing is confirmed, because the grantors may have been replaced.
func (g *Group) updateConfirmed() {
	if g.confirmed == g.lastWrite.Seq || !g.lease.Valid(g.now) {
		return
	}
	holders := &g.hardState.Holders
	low := g.lastWrite.Seq
	for _, id := range holders.Nodes {
		if id != g.self {
			low = min(low, g.ackedBy(id))
		}
	}
	tagged := make([]uint64, 0, len(g.grantors))
	for _, p := range g.grantors {
		switch {
		case p == g.own && g.hardState.Granted == holders.ID:
			tagged = append(tagged, g.lastWrite.Seq)
		case p.ack.tag.Granted == holders.ID && p.ack.tag.GrantorEpoch <= g.grantorEpoch:
			tagged = append(tagged, p.ack.seq)
		}
	}
	if seq, ok := nthGreatest(tagged, g.majority()); ok && len(holders.Nodes) > 0 {
		g.confirmed = max(g.confirmed, min(low, seq))
	}
}

func (g *Group) ackedBy(id store.NodeID) uint64 {
	if p := g.peer(id); p != nil {
		return p.ack.seq
	}
	return 0
}

// Confirmed returns how far this node's log is acknowledged `region`, as of the last TakeMessages.
func (g *Group) Confirmed() store.Dot {
	return store.Dot{Origin: g.lastWrite.Origin, Seq: g.confirmed}
}

// nthGreatest sorts list and returns its n-th greatest value, if any.
func nthGreatest[T cmp.Ordered](list []T, n int) (T, bool) {
	if len(list) < n {
		var none T
		return none, false
	}
	slices.Sort(list)
	return list[len(list)-n], true
}

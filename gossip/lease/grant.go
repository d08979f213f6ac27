package lease

import (
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// requestLease asks every grantor for a lease as a node of the current holder set. With the request,
// this node also gives up any lease that it has under an earlier holder set.
func (g *Group) requestLease() {
	g.nextRequest = never
	if g.own == nil || !g.own.inRegion {
		return
	}
	g.round++
	g.rounds[g.round%uint64(len(g.rounds))] = g.now
	m := Message{Step: Request, Round: g.round, GrantorEpoch: g.grantorEpoch, Unreachable: g.unreachable()}
	for _, p := range g.grantors {
		m.Known = p.grant.received
		if p == g.own {
			m.Holders = g.hardState.Holders
			g.receiveRequest(p, &m)
		} else {
			g.send(p, m)
		}
	}

	g.nextRequest = g.now.Mono + g.cfg.Retry
	noRoom := len(g.hardState.Holders.Nodes) == g.cfg.MaxNodes && !g.isHolder
	if g.lease.Valid(g.now) || noRoom {
		g.nextRequest = g.nextPeriod(g.cfg.Renew)
	}
}

func (g *Group) receiveRequest(p *peer, m *Message) {
	if g.silent(p.lastRequest) {
		g.nextCheck = g.now.Mono
	}
	p.lastRequest = g.now.Mono
	p.unreachable = m.Unreachable
	if m.Holders.Compare(g.hardState.Granted) > 0 {
		p.grantedUntil = g.now.Mono // by requesting a higher set, p has given up its lease
	}

	granted := m.GrantorEpoch >= g.grantorEpoch && g.tryGrant(p, m.Holders.ID)
	reply := Message{Step: Reply, Round: m.Round, Granted: granted, Known: m.Known}
	if p.id == g.self {
		reply.Holders = g.hardState.Holders
		reply.Known = false
		g.receiveReply(p, &reply)
		return
	}
	reply.Unreachable = g.unreachable()
	g.send(p, reply)
}

// tryGrant grants p a lease under the given holder set if the rules allow it, and reports whether it
// did.
func (g *Group) tryGrant(p *peer, set ID) bool {
	// After a restart, wait until the leases granted before it have expired. A node that is alone in its
	// group need not wait to renew its lease under the same holder set, because the old lease conflicts
	// only with leases under a later set.
	renewsAlone := g.alone() && set == g.hardState.Granted
	waits := g.now.Mono < g.grantsFrom && !renewsAlone
	if g.own == nil || !g.own.grantor || g.grantsPaused || waits {
		return false
	}
	if set != g.hardState.Holders.ID || !g.hardState.Holders.Has(p.id) {
		return false
	}
	if set != g.hardState.Granted {
		for _, q := range g.peers {
			if q.grantedUntil > g.now.Mono {
				return false
			}
		}
		g.hardState.Granted = set
		g.dirty = true
		if p != g.own {
			g.nextRequest = g.now.Mono // this node has been refusing its own requests too
		}
	}
	p.grantedUntil = g.now.Mono + g.cfg.Lease + g.cfg.Slack
	return true
}

func (g *Group) receiveReply(p *peer, m *Message) {
	requestedAt, known := g.requestedAt(m.Round)
	if !known {
		return
	}
	if g.silent(p.lastReply) {
		g.nextCheck = g.now.Mono
	}
	p.lastReply = max(p.lastReply, requestedAt.Mono)
	p.unreachable = m.Unreachable
	if !m.Granted || !p.grantor || m.Holders.ID != g.hardState.Holders.ID {
		return
	}
	granted := &p.grant
	switch {
	case !granted.received && m.Known:
		return // the first grant counts only with a version vector
	case !granted.received:
		*granted = grant{received: true, vector: m.Vector, requestedAt: requestedAt}
	case requestedAt.Mono > granted.requestedAt.Mono:
		granted.requestedAt = requestedAt
	}
}

// requestedAt returns the time at which this process sent a request, if that was recent.
func (g *Group) requestedAt(round uint64) (requestedAt clock.Reading, known bool) {
	ago := g.round - round
	if ago >= min(uint64(len(g.rounds)), g.round-g.firstRound) {
		return clock.Reading{}, false
	}
	return g.rounds[round%uint64(len(g.rounds))], true
}

// updateLease computes the time until which a majority of grantors has granted a lease. Each grant comes
// with the grantor's version vector, and counts only once this node has all of those writes.
func (g *Group) updateLease(covers func(store.VersionVector) bool) {
	g.lease = Lease{}
	if !g.isHolder {
		return
	}
	requests := make([]time.Duration, 0, usualGrantors)
	for _, p := range g.grantors {
		granted := &p.grant
		if !granted.received {
			continue
		}
		if !granted.covered && covers(granted.vector) {
			granted.covered = true
			granted.vector = nil
		}
		if granted.covered && !g.suspended(granted.requestedAt) {
			requests = append(requests, granted.requestedAt.Mono)
		}
	}
	if at, ok := nthGreatest(requests, g.majority()); ok {
		g.lease = Lease{Until: at + g.cfg.Lease, Offset: clockOffset(g.now), drift: g.drift()}
	}
}

// drift is how far the wall clock may move against the monotonic clock before the machine is assumed to
// have been suspended. The limit applies twice: from a request until its grant is counted, and from then
// until a read uses the lease.
func (g *Group) drift() time.Duration { return g.cfg.Slack / 4 }

// suspended reports whether the machine seems to have been suspended since then.
func (g *Group) suspended(then clock.Reading) bool {
	return (clockOffset(g.now) - clockOffset(then)).Abs() > g.drift()
}

// Lease returns this node's lease, as of the last TakeMessages.
func (g *Group) Lease() Lease { return g.lease }

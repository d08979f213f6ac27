package lease

import (
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// This file has both sides of a lease request, and most nodes are on both. As a holder, a node runs
// requestLease, receiveReply and updateLease, and keeps what each grantor has given it in
// peer.grant. As a grantor, it runs receiveRequest and tryGrant. It keeps the one holder set that
// it supports in HardState.Granted, and how long each peer may rely on that in peer.grantedUntil.
//
// A read with a lease misses no write that the region has acknowledged. Suppose that a write was
// acknowledged under holder set W, and that a later read uses a lease under set R. The write has
// waited for every node of W, and for a majority of the grantors while they supported W (see
// updateConfirmed). The lease needs a majority too, so one grantor has taken part in both:
//
//   - If R = W, the write has waited for the reading node itself.
//   - If R > W, that grantor had the write before it moved on to R. The write is therefore in the
//     version vector that came with its first grant to the reading node, which has caught up with
//     it. One vector covers all lower sets in this way, so renewals need none.
//   - R < W is impossible, because that grantor moved on to W only when its grants under R had
//     ended.
//
// This assumes that the grantors stay the same. membership/grantors.go says how they may change.

// requestLease asks every grantor for a lease as a node of the current holder set. With the
// request, this node also gives up any lease that it has under an earlier holder set.
func (g *Group) requestLease() {
	g.nextRequest = never
	if g.own == nil || !g.own.inRegion {
		return
	}
	g.round++
	g.rounds[g.round%uint64(len(g.rounds))] = g.now
	m := Message{Step: Request, Round: g.round, GrantorEpoch: g.grantorEpoch, Unreachable: g.unreachable()}
	m.CanWait = g.lease.Valid(g.now) && g.lease.Until-g.now.Mono > g.patience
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
		g.nextRequest = g.now.Mono + g.cfg.Renew
	}
}

func (g *Group) receiveRequest(p *peer, m *Message) {
	if g.silent(p.lastRequest) {
		g.nextCheck = g.now.Mono
	}
	p.lastRequest = g.now.Mono
	p.unreachable = m.Unreachable

	// By requesting a higher set, p has given up its lease. It dropped the lease when it adopted
	// that set, and saved the set before it sent m, so not even a restart takes it back to a lower
	// one. Letting the grant run out would be safe too, but then each node that returns would leave
	// the region without leases for up to a second, instead of a round trip.
	if m.Holders.Compare(g.hardState.Granted) > 0 {
		p.grantedUntil = g.now.Mono
	}

	// A node that has missed changes of the grantors would count this grant towards the wrong
	// majority. After {a} has grown to {a, b, c}, it would rely on a alone, and others on b and c.
	granted := m.GrantorEpoch >= g.grantorEpoch && g.tryGrant(p, m.Holders.ID)
	reply := Message{Step: Reply, Round: m.Round, Granted: granted, Known: m.Known, CanWait: m.CanWait && granted}
	if p.id == g.self {
		reply.Holders = g.hardState.Holders
		reply.Known = false // counts as an empty vector, since this node cannot be behind itself
		g.receiveReply(p, &reply)
		return
	}
	reply.Unreachable = g.unreachable()
	g.send(p, reply)
}

// tryGrant grants p a lease under the given holder set if the rules allow it, and reports whether
// it did. All unexpired grants of a grantor are for one set. Once it knows of a higher set, it
// renews none of them, and grants the higher one when the last has expired or been given up.
func (g *Group) tryGrant(p *peer, set ID) bool {
	// A restart forgets grantedUntil, so wait until all leases granted before it have expired. A
	// node that is alone in its group need not wait to renew its lease under the same holder set,
	// because the old lease conflicts only with leases under a later set.
	renewsAlone := g.alone() && set == g.hardState.Granted
	waits := g.now.Mono < g.grantsFrom && !renewsAlone
	if g.own == nil || !g.own.grantor || g.grantsPaused || waits {
		return false
	}
	if !p.inRegion {
		return false // a removed node can remain a grantor, and in the holder set, for a long time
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

// updateLease computes the time until which a majority of grantors has granted a lease. If three
// grantors have last granted the requests of 0, 300 and 600 ms, the lease runs from 300 ms. A
// grantor counts only once this node has all writes in the version vector of its first grant.
//
// A grant must end at its holder before it ends at its grantor, although the two have no common
// clock and messages take any time. The holder therefore counts from its request, which is certain
// to precede the grant. With the default settings:
//
//	   0 ms  the holder sends a request
//	  30 ms  the grantor grants it
//	 330 ms  the reply arrives, after a delay
//	1000 ms  the holder stops relying on the grant (0 + Lease)
//	1080 ms  the grantor may support another holder set (30 + Lease + Slack)
//
// If the holder counted from the reply, it would serve `region` reads until 1330 ms, when a set
// without it may already have acknowledged writes.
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

// drift is how far the wall clock may move against the monotonic clock before the machine is
// assumed to have been suspended. The monotonic clock may stop during a suspension, so a lease
// would seem valid after its grantors have moved on.
//
// The limit applies twice: from a request until its grant is counted, and from then until a read
// uses the lease. Unnoticed suspensions thus take at most half of Slack, and the other half is left
// for clocks that run at different rates. The maximum clock skew, ten times Slack by default, would
// be far too lax a limit.
func (g *Group) drift() time.Duration { return g.cfg.Slack / 4 }

// suspended reports whether the machine seems to have been suspended since then.
func (g *Group) suspended(then clock.Reading) bool {
	return (clockOffset(g.now) - clockOffset(then)).Abs() > g.drift()
}

// Lease returns this node's lease, as of the last TakeMessages.
func (g *Group) Lease() Lease { return g.lease }

// giveUpLease ends this node's lease because the holders or the grantors have changed.
func (g *Group) giveUpLease() {
	if g.lease.Valid(g.now) {
		g.expectedBy = g.now.Mono + g.cfg.Failover()
	}
	g.lease = Lease{}
}

// BetweenLeases reports whether this node has given up a valid lease, and may soon get the next
// one. That takes a round trip, unless the lease of a node that is gone has to expire first. It
// applies even if the new holder set leaves this node out, because a returning node that has not
// connected to this one yet can cause such a set for a moment.
func (g *Group) BetweenLeases(now clock.Reading) bool { return now.Mono < g.expectedBy }

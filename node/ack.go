package node

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/clock"
)

// An Ack is a write level, which specifies the nodes that must have synced a write before it is
// acknowledged. A Write requests a level, and its Reply reports the level that was reached:
// AckLocal, AckRegion or AckAll. These three are ordered from the weakest to the strongest.
type Ack uint8

const (
	// AckPreferRegion is the default level. The write waits for its region as with AckRegion, but
	// if the region does not confirm it in time, it is acknowledged at AckLocal instead of failing.
	AckPreferRegion Ack = iota
	// AckLocal requires only this node. If Config.SyncInterval is set, the write may be
	// acknowledged before it is synced.
	AckLocal
	// AckRegion requires every node in the writer's region that holds a lease, and a majority of
	// the region's grantors (see gossip/lease).
	AckRegion
	// AckAll requires every member of the cluster.
	AckAll
)

// AckNames returns the names of all levels, indexed by Ack. The first is the default.
func AckNames() []string { return []string{"prefer-region", "local", "region", "all"} }

// ParseAck returns the level with the given name, and false if there is none.
func ParseAck(name string) (Ack, bool) {
	i := slices.Index(AckNames(), name)
	return Ack(max(i, 0)), i >= 0
}

func (a Ack) String() string { return AckNames()[a] }

// requiresPeers reports whether a write that requests level a fails unless other nodes confirm it.
func (a Ack) requiresPeers() bool { return a == AckRegion || a == AckAll }

// An UnconfirmedError reports that a write did not reach its required level. Unlike a rejected
// write, the write is stored and replicated, so it may still take effect everywhere.
type UnconfirmedError struct{ Required, Reached Ack }

func (e *UnconfirmedError) Error() string {
	return fmt.Sprintf("node: the write reached level %v instead of %v, and may still take effect", e.Reached, e.Required)
}

func (e *UnconfirmedError) Unwrap() error { return ErrUnconfirmed }

// ErrAbandoned is the result of a write whose client has stopped waiting for it; see Abandoned. The
// write is stored and replicated.
var ErrAbandoned = errors.New("node: the write was abandoned before it was confirmed")

// A pendingReply is the reply to a write that is waiting for confirmation from other nodes.
type pendingReply struct {
	reply Reply
	want  Ack
	since time.Duration // when it began to wait, on the monotonic clock
	due   time.Duration // deadline for the confirmation, on the monotonic clock
}

// pendingReplies has the replies that wait for the region, and those that wait for all members.
type pendingReplies struct{ region, all []pendingReply }

func (p *pendingReplies) any() bool { return len(p.region)+len(p.all) > 0 }

// confirmationPoll is the longest time between two steps while a write waits. A status that can
// wait may be the first to confirm it, for example if an answer was lost.
const confirmationPoll = 50 * time.Millisecond

// nextDue returns the earliest deadline of any reply, or limit if that is earlier.
func (p *pendingReplies) nextDue(limit time.Duration) time.Duration {
	for _, list := range [...][]pendingReply{p.region, p.all} {
		for i := range list {
			limit = min(limit, list[i].due)
		}
	}
	return limit
}

// scheduleReply sends the reply r in this step if its write asks only for AckLocal. Otherwise it
// queues r until enough nodes have confirmed the write.
func (n *Node) scheduleReply(r Reply, w Write) {
	if w.Ack == AckLocal {
		if n.cfg.SyncInterval == 0 && n.unsynced.any {
			n.step.mustSync = true // a retry may have matched an unsynced entry from a peer
		}
		r.Ack = AckLocal
		n.reply(r)
		return
	}

	if n.unsynced.any || n.own.seq > n.own.durable {
		n.step.mustSync = true
	}
	pending := pendingReply{reply: r, want: w.Ack, since: n.step.now.Mono, due: n.step.now.Mono + n.ackTimeout(w)}
	if w.Ack == AckAll {
		n.engine.AwaitAll(r.Seq)
		n.pendingReplies.all = append(n.pendingReplies.all, pending)
	} else {
		n.pendingReplies.region = append(n.pendingReplies.region, pending)
	}
}

// ackTimeout returns how long w waits for confirmation from other nodes.
func (n *Node) ackTimeout(w Write) time.Duration {
	forRegion := 2 * n.cfg.Gossip.Lease.Lease // long enough for the lease of a failed node to expire
	switch {
	case w.Ack == AckAll:
		return min(cmp.Or(w.AckTimeout, n.cfg.PropagationBound), n.cfg.PropagationBound)
	case w.Ack == AckRegion:
		return cmp.Or(min(w.AckTimeout, n.cfg.PropagationBound), forRegion)
	case n.engine.Lease().Valid(n.step.now) || n.engine.BetweenLeases(n.step.now):
		return forRegion
	}
	// A node whose lease has expired is probably partitioned, so waiting would only delay the
	// client.
	return 0
}

// keepsWaiting reports whether an unconfirmed write may wait any longer.
//
// A write that accepts AckLocal gives up early if its node has no lease, and it has waited for as
// long as a region takes to drop a failed node. A healthy node can briefly lose its lease in that
// time. One that still has none is probably partitioned, or its region is too slow.
func (n *Node) keepsWaiting(p pendingReply) bool {
	now := n.step.now
	givesUp := p.want == AckPreferRegion && now.Mono > p.since+n.cfg.Gossip.Lease.Failover() && !n.engine.Lease().Valid(now)
	return now.Mono < p.due && !givesUp
}

// acknowledge sends the pending replies whose writes are confirmed or have timed out.
func (n *Node) acknowledge() {
	if len(n.pendingReplies.region) > 0 {
		n.pendingReplies.region = n.sendReplies(n.pendingReplies.region, n.heldByRegion(), AckRegion)
	}
	if len(n.pendingReplies.all) > 0 {
		n.pendingReplies.all = n.sendReplies(n.pendingReplies.all, n.heldByAll(), AckAll)
	}
}

// sendReplies acknowledges, at level ack, the writes in list whose sequence numbers are at most
// confirmed. A write that has timed out gets a reply with the level that it has reached so far.
// sendReplies returns the replies that are still pending.
func (n *Node) sendReplies(list []pendingReply, confirmed uint64, ack Ack) []pendingReply {
	return slices.DeleteFunc(list, func(p pendingReply) bool {
		switch {
		case p.reply.Version.Origin != n.own.origin: // peers confirm only the current incarnation's writes
			n.finishWrite(p, AckLocal)
		case p.reply.Seq <= confirmed:
			n.finishWrite(p, ack)
		case n.keepsWaiting(p):
			return false
		case p.reply.Seq <= n.heldByRegion():
			n.finishWrite(p, AckRegion)
		default:
			n.finishWrite(p, AckLocal)
		}
		return true
	})
}

// finishWrite replies to a write with the level that it reached, which may be weaker than the
// requested one.
//
// AckRegion and AckAll are requirements, so falling short of either one is an error. Only the
// default, AckPreferRegion, succeeds at AckLocal, because a Worker cannot set the header that
// chooses a level, and Workers KV accepts writes during a partition.
//
// The two cases differ only in what is reported. The write was committed before it began to wait,
// so clients may have read it, and peers may have it although their confirmations have not arrived.
// It is not rolled back, and the error says that it may still take effect.
func (n *Node) finishWrite(p pendingReply, reached Ack) {
	p.reply.Ack = reached
	switch {
	case p.want.requiresPeers() && reached < p.want:
		p.reply.Err = &UnconfirmedError{Required: p.want, Reached: reached}
		n.observe(WriteUnconfirmed{Ticket: p.reply.Ticket, Version: p.reply.Version, Required: p.want})
	case reached == AckLocal:
		n.observe(WriteDowngraded{Ticket: p.reply.Ticket, Version: p.reply.Version})
	}
	n.reply(p.reply)
}

// apply ends the wait of the abandoned writes. It emits no event, because the cluster has not
// failed to confirm anything.
func (a Abandoned) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	release := func(p pendingReply) bool {
		if !a.has(p.reply.Ticket) {
			return false
		}
		p.reply.Ack = AckLocal
		p.reply.Err = ErrAbandoned
		n.reply(p.reply)
		return true
	}
	n.pendingReplies.region = slices.DeleteFunc(n.pendingReplies.region, release)
	n.pendingReplies.all = slices.DeleteFunc(n.pendingReplies.all, release)
	for i := range n.large.offered {
		if o := &n.large.offered[i]; a.has(o.ticket) {
			o.write.Ack = AckLocal // once it is accepted, the write need not wait for anyone
		}
	}
}

func (a Abandoned) has(t Ticket) bool {
	_, found := slices.BinarySearch(a.Tickets, t)
	return found
}

// heldByAll returns the sequence number up to which all members have synced this node's writes, or
// 0 if that is too low for any pending reply.
func (n *Node) heldByAll() uint64 {
	oldest := n.own.seq
	for i := range n.pendingReplies.all {
		oldest = min(oldest, n.pendingReplies.all[i].reply.Seq)
	}
	return n.engine.HeldByAll(n.step.now, oldest)
}

// heldByRegion returns the sequence number up to which the region has synced this node's writes.
func (n *Node) heldByRegion() uint64 {
	if c := n.engine.Confirmed(); c.Origin == n.own.origin {
		return c.Seq
	}
	return 0
}

package node

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// An Ack is a write level: it says which nodes must have synced a write before it is acknowledged. A write
// asks for a level, and its Reply has the level that it reached, which is AckLocal, AckRegion or AckAll.
// These three are ordered from the weakest to the strongest.
type Ack uint8

const (
	// AckPreferRegion is the default level. The write waits for its region like AckRegion, but if the
	// region does not confirm it, it is acknowledged AckLocal instead of failing.
	AckPreferRegion Ack = iota
	// AckLocal requires only this node. With Config.SyncInterval the write may not be synced yet.
	AckLocal
	// AckRegion requires each node of the writer's region that holds a lease, and a majority of the
	// region's grantors (see gossip/lease).
	AckRegion
	// AckAll requires every member of the cluster.
	AckAll
)

// AckNames returns the names of all levels, in their order. The first one is the default.
func AckNames() []string { return []string{"prefer-region", "local", "region", "all"} }

// ParseAck returns the level with that name, and whether there is one.
func ParseAck(name string) (Ack, bool) {
	i := slices.Index(AckNames(), name)
	return Ack(max(i, 0)), i >= 0
}

func (a Ack) String() string { return AckNames()[a] }

// An UnconfirmedError is the error of a write that did not reach the level that it required. Unlike a
// refused write it is stored and replicated, so it may still take effect everywhere.
type UnconfirmedError struct{ Required, Reached Ack }

func (e *UnconfirmedError) Error() string {
	return fmt.Sprintf("node: the write reached the level %v instead of %v, and may still take effect", e.Reached, e.Required)
}

// A pendingReply waits for other nodes.
type pendingReply struct {
	reply Reply
	want  Ack
	due   time.Duration // Reading.Mono at which it stops waiting
}

// pendingReplies wait for the region, or for all members.
type pendingReplies struct{ region, all []pendingReply }

// nextDue returns when the first reply is due, or limit if that is earlier.
func (w *pendingReplies) nextDue(limit time.Duration) time.Duration {
	for _, list := range [...][]pendingReply{w.region, w.all} {
		for i := range list {
			limit = min(limit, list[i].due)
		}
	}
	return limit
}

// scheduleReply replies to a write in this step, or once enough nodes have it.
func (n *Node) scheduleReply(r Reply, of Write) {
	if of.Ack == AckLocal {
		n.step.mustSync = n.step.mustSync || n.cfg.SyncInterval == 0 && n.unsynced.any // a retry may have found a peer's entry
		r.Ack = AckLocal
		n.reply(r)
		return
	}
	n.step.mustSync = n.step.mustSync || n.unsynced.any || n.own.seq > n.own.durable
	w := pendingReply{reply: r, want: of.Ack, due: n.step.now.Mono + n.ackTimeout(of)}
	if of.Ack == AckAll {
		n.engine.AwaitAll(r.Seq)
		n.pendingReplies.all = append(n.pendingReplies.all, w)
	} else {
		n.pendingReplies.region = append(n.pendingReplies.region, w)
	}
}

// ackTimeout returns how long w waits for other nodes.
func (n *Node) ackTimeout(w Write) time.Duration {
	forRegion := 2 * n.cfg.Gossip.Lease.Lease // a new set of lease holders usually confirms a write by then
	switch {
	case w.Ack == AckAll:
		return min(cmp.Or(w.AckTimeout, n.cfg.PropagationBound), n.cfg.PropagationBound)
	case w.Ack == AckRegion:
		return cmp.Or(min(w.AckTimeout, n.cfg.PropagationBound), forRegion)
	case n.engine.Lease().Valid(n.step.now):
		return forRegion
	}
	// A node without a lease is probably partitioned, and its clients should not wait in vain.
	return 0
}

// acknowledge sends the replies that have waited long enough.
func (n *Node) acknowledge() {
	if len(n.pendingReplies.region) > 0 {
		n.pendingReplies.region = n.sendReplies(n.pendingReplies.region, n.heldByRegion(), AckRegion)
	}
	if len(n.pendingReplies.all) > 0 {
		n.pendingReplies.all = n.sendReplies(n.pendingReplies.all, n.engine.HeldByAll(), AckAll)
	}
}

// sendReplies acknowledges the writes up to number through as ack, and ends the wait of those that are
// due. It returns the others.
func (n *Node) sendReplies(list []pendingReply, through uint64, ack Ack) []pendingReply {
	return slices.DeleteFunc(list, func(w pendingReply) bool {
		switch {
		case w.reply.Version.Origin != n.own.origin: // peers confirm only the writes of this node's present log
			n.finishWrite(w, AckLocal)
		case w.reply.Seq <= through:
			n.finishWrite(w, ack)
		case w.due > n.step.now.Mono:
			return false
		case w.reply.Seq <= n.heldByRegion():
			n.finishWrite(w, AckRegion)
		default:
			n.finishWrite(w, AckLocal)
		}
		return true
	})
}

// finishWrite replies to a write that has reached a level, which may be weaker than the one it asked for.
func (n *Node) finishWrite(w pendingReply, reached Ack) {
	w.reply.Ack = reached
	switch {
	case reached < w.want:
		w.reply.Err = &UnconfirmedError{Required: w.want, Reached: reached}
		n.observe(WriteUnconfirmed{Ticket: w.reply.Ticket, Version: w.reply.Version, Required: w.want})
	case reached == AckLocal:
		n.observe(WriteDowngraded{Ticket: w.reply.Ticket, Version: w.reply.Version})
	}
	n.reply(w.reply)
}

// heldByRegion returns up to which number the region has synced this node's writes.
func (n *Node) heldByRegion() uint64 {
	if c := n.engine.Confirmed(); c.Origin == n.own.origin {
		return c.Seq
	}
	return 0
}

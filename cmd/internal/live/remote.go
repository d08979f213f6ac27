package live

import (
	"context"
	"time"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim/consistency"
)

// A path leads from the machine next to which a client is to the machine that serves its request.
type path struct {
	from, to       int
	bypassesFaults bool // see sim.Workload.BypassesFaults
}

func (p path) reversed() path { return path{from: p.to, to: p.from, bypassesFaults: p.bypassesFaults} }

// call sends req along p, and returns its record and the session's next bookmark. The caller sets
// the record's Session and Ordinal.
func (r *run) call(ctx context.Context, p path, kind consistency.Kind, req request) (op consistency.Op, bookmark string) {
	if p.from == p.to || req.Timeout <= 0 {
		op, bookmark = r.client.do(ctx, kind, req)
	} else {
		op, bookmark = r.callRemote(ctx, p, kind, req)
	}
	op.Node = uint32(p.to)
	op.SetPlace(uint32(p.from))
	return op, bookmark
}

// callRemote emulates the link between a client and a distant node, because nodes delay only their
// own traffic.
func (r *run) callRemote(ctx context.Context, p path, kind consistency.Kind, req request) (consistency.Op, string) {
	unanswered := r.client.begin(kind, req)
	unanswered.Outcome = consistency.Fail // so that recordWrites does not mistake another write for one that never arrived
	unanswered.Refusal = node.ErrNoResponse
	sent := unanswered.Invoked
	deadline := sent + req.Timeout

	if r.travel(ctx, p, deadline) {
		req.Timeout = deadline - r.now()
		req.WayBack = r.usualDelay(p.reversed())
		op, bookmark := r.client.do(ctx, kind, req)
		if r.travel(ctx, p.reversed(), deadline) {
			op.Invoked = sent
			op.Returned = r.now()
			return op, bookmark
		}
		if kind.IsWrite() && op.Outcome != consistency.Fail { // the checks need the version, although the client never sees it
			unanswered.Outcome = consistency.Info
			unanswered.Version = op.Version
		}
	}

	r.sleepUntil(ctx, deadline)
	unanswered.Returned = r.now()
	return unanswered, req.Bookmark
}

// usualDelay returns how long p takes without faults.
func (r *run) usualDelay(p path) time.Duration {
	if p.from == p.to {
		return 0
	}
	home := r.cfg.Topology.Home
	return r.cfg.Network.MedianDelay(home[p.from], home[p.to])
}

// travel waits while a request or a response goes along p, and reports whether it has arrived
// before the deadline. Of the faults, it obeys partitions and delays, at the times for which they
// were planned.
func (r *run) travel(ctx context.Context, p path, deadline time.Duration) bool {
	if p.from == p.to {
		return true
	}
	now := r.now()
	arrival := now + r.usualDelay(p)
	for _, f := range r.cfg.Faults {
		active := f.At <= now && now < min(f.At+f.For, r.cfg.For)
		if p.bypassesFaults || !active || !f.AffectsLink(p.from, p.to) {
			continue
		}
		if f.IsPartition() {
			return false
		}
		if delay, ok := f.Spec.(fault.NetDelay); ok && !delay.OnlyReplication {
			arrival += delay.By
		}
	}
	return arrival < deadline && r.sleepUntil(ctx, arrival)
}

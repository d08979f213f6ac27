package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/clockcheck"
	"hearsay/store"
)

// wallEvery is in one of how many statuses a node says what its clock shows.
const wallEvery = 15

// clocks are those of the peers.
type clocks struct {
	table      *clockcheck.Table
	rejections clockcheck.Rejections
}

// A ClockRejection says that this node accepts no writes of another one, because of their
// timestamps.
type ClockRejection = clockcheck.Rejection

// measuredRTT returns the round trip to the peer id, 0 if it is unknown.
func (e *Engine) measuredRTT(id store.NodeID) time.Duration {
	if p := e.peer(id); p != nil {
		return p.rtt
	}
	return 0
}

// ClocksCompared returns how many peers, up now, have said what their clocks show.
func (e *Engine) ClocksCompared() int { return e.clocks.table.Len() }

// ClockSkew returns the least by which the median of the cluster's wall clocks is ahead of this
// machine's; negative if it is behind, 0 if it is no more than within.
func (e *Engine) ClockSkew(now clock.Reading, within time.Duration) time.Duration {
	return e.clocks.table.Skew(now, within, e.measuredRTT)
}

// RejectClock notes that a timestamp of the node id was rejected: it is ahead of this machine's
// clock by more than twice the maximum skew, so one of the two clocks is wrong.
func (e *Engine) RejectClock(now clock.Reading, id store.NodeID, ahead time.Duration) {
	if e.clocks.rejections.Add(now, id, ahead, e.cfg.Membership.MaxMembers) {
		e.replica.Observe(TimestampsRejected{Node: id, Ahead: ahead})
	}
}

// ClockRejections returns the nodes whose timestamps this node rejects, sorted by node. The caller
// owns them.
func (e *Engine) ClockRejections() []ClockRejection { return e.clocks.rejections.All() }

func (e *Engine) expireClockRejections() {
	for _, r := range e.clocks.rejections.Expire(e.now.Mono) {
		e.replica.Observe(TimestampsAccepted{Node: r.Node, After: e.now.Mono - r.Since})
	}
}

// ClocksAgree implements membership.Owner.
func (o owner) ClocksAgree(id store.NodeID) bool {
	e := o.e
	if e.replica.IsTooFarAhead(e.progress.Closed()) {
		return false
	}
	apart, known := e.clocks.table.RecentOffset(e.now, id, e.measuredRTT(id))
	return !known || !e.replica.IsTooFarAhead(clock.Timestamp{Wall: e.now.Wall + int64(apart.Abs())})
}

package node

import (
	"time"

	"hearsay/clock"
)

// A node must not timestamp writes while its clock is wrong, because such
// writes would win over later writes or lose to earlier ones.

// clocks tracks this machine's clock and whether it can be trusted.
type clocks struct {
	wall      int64 // greatest wall time of any reading so far
	savedWall int64 // persisted upper bound on wall; see saveWall
	// bound is the persisted clock bound, which is above every timestamp that
	// this node has closed. restartBound is its value at startup. The node
	// accepts no writes until its clock has passed restartBound.
	bound, restartBound clock.Timestamp
	waitsSince          time.Duration // Reading.Mono of the first input, or of the latest Deferred
	compared            bool          // the wait for peers' clocks is over; see awaitingClocks
	skewReported        bool          // ClockSkewDetected was emitted, and not yet ClockSkewResolved
	skewedAt            time.Duration // Reading.Mono of the latest ClockSkewDetected
}

// clockSkewed reports whether this machine's clock differs from the median of
// its peers' clocks by more than half of Config.MaxSkew. Using half ensures
// that any two clocks that pass the check are within MaxSkew of each other.
func (n *Node) clockSkewed(now clock.Reading) bool {
	return n.engine.ClockSkew(now, n.cfg.MaxSkew/2) != 0
}

// clockWait is the longest that a starting node waits to compare its clock with
// those of two peers, which is enough to outvote its own. It accepts no writes
// meanwhile, because a timestamp from a wrong clock cannot be revoked. After
// clockWait, a partitioned node proceeds without the comparison.
const clockWait = 5 * time.Second

// awaitingClocks reports whether the node is still waiting to compare its clock
// with its peers' clocks. A node does not wait if it is the only member or is
// creating a cluster.
func (n *Node) awaitingClocks(now clock.Reading) bool {
	members := len(n.Epoch().Members)
	n.clocks.compared = n.clocks.compared || n.engine.ClocksCompared() >= max(1, min(2, members-1)) || now.Mono-n.clocks.waitsSince > clockWait
	return !n.clocks.compared && members != 1 && (members > 0 || !n.cfg.Bootstrap && n.membership.init == nil)
}

// watchClock emits an event when the clock becomes skewed and when it recovers.
func (n *Node) watchClock() {
	skewed := n.clockSkewed(n.step.now)
	if skewed == n.clocks.skewReported {
		return
	}
	n.clocks.skewReported = skewed
	if skewed {
		n.clocks.skewedAt = n.step.now.Mono
		n.observe(ClockSkewDetected{Behind: n.engine.ClockSkew(n.step.now, 0)})
	} else {
		n.observe(ClockSkewResolved{After: n.step.now.Mono - n.clocks.skewedAt})
	}
}

type (
	// ClockSkewDetected is emitted when this machine's clock is found to be
	// wrong, which makes the node reject writes. Behind is a lower bound on how
	// far the clock lags the median of the peers' clocks. It is negative if the
	// clock is ahead.
	ClockSkewDetected struct{ Behind time.Duration }
	// ClockSkewResolved is emitted when the clock is correct again. After is how
	// long it was skewed.
	ClockSkewResolved struct{ After time.Duration }
)

func (ClockSkewDetected) EventName() string { return "clock_skew_detected" }
func (ClockSkewResolved) EventName() string { return "clock_skew_resolved" }

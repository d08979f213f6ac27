package node

import (
	"time"

	"hearsay/clock"
)

// A wrong clock must not give timestamps to writes: they would win over later writes, or lose to
// earlier ones.

// clocks is what the node knows of this machine's clock.
type clocks struct {
	wall      int64 // the greatest wall time of any reading
	savedWall int64 // up to where the disk has it, unless bound is above
	// bound is above every timestamp that this node has closed. After a restart the clock has to pass
	// it, as restartBound, before the node takes writes.
	bound, restartBound clock.Timestamp
	waitsSince          time.Duration // Reading.Mono of the first input, or of the last Deferred
	compared            bool          // see awaitingClocks
	skewReported        bool          // the last event was ClockSkewDetected …
	skewedAt            time.Duration // … at this Reading.Mono
}

// clockSkewed reports whether this machine's clock is further from the median of its peers' clocks
// than half the maximum skew. Otherwise any two clocks are within the maximum.
func (n *Node) clockSkewed(now clock.Reading) bool {
	return n.engine.ClockSkew(now, n.cfg.MaxSkew/2) != 0
}

// clockWait bounds how long after its start a node waits for the clocks of two peers, which can outvote
// its own. Until then it takes no writes, because a timestamp from a wrong clock cannot be taken
// back. A node that is cut off goes on without.
const clockWait = 5 * time.Second

// awaitingClocks reports whether the node still waits for these clocks. The only member, and a node that
// creates a cluster, do not wait.
func (n *Node) awaitingClocks(now clock.Reading) bool {
	members := len(n.Epoch().Members)
	n.clocks.compared = n.clocks.compared || n.engine.ClocksCompared() >= max(1, min(2, members-1)) || now.Mono-n.clocks.waitsSince > clockWait
	return !n.clocks.compared && members != 1 && (members > 0 || !n.cfg.Bootstrap && n.membership.init == nil)
}

// watchClock reports when the clock begins to be wrong, and when it is right again.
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
	// ClockSkewDetected says that this machine's clock is wrong, and that the node takes no writes.
	// Behind is the least distance to the median of the peers' clocks, negative if it is ahead.
	ClockSkewDetected struct{ Behind time.Duration }
	// ClockSkewResolved says that the clock is right again, after so long.
	ClockSkewResolved struct{ After time.Duration }
)

func (ClockSkewDetected) EventName() string { return "clock_skew_detected" }
func (ClockSkewResolved) EventName() string { return "clock_skew_resolved" }

package node

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
)

// A node obeys a recovery only if it was switched off when the recovery was
// made, so it records when it was off. The records are persisted, because a
// machine that returns may restart again before it meets the recovered cluster.

// maxDowntimes is the number of downtimes that a node remembers. A node that
// has forgotten the relevant one keeps serving, and reports the other cluster.
const maxDowntimes = 32

// downtimes records when the node did not run.
type downtimes struct {
	list      []membership.Downtime // oldest first; copied on write, because the membership shares it
	startedAt time.Duration         // monotonic time of the first input
	// clockBehind is set while the node's clock is known to be behind. It is
	// persisted, because the saved wall time may then be behind too, and the next
	// downtime would seem to begin while the node still ran.
	clockBehind bool
}

// recordDowntime records the time since the node last ran, which is 0 on a new
// disk. now is the first clock reading since the start. The downtime begins
// the maximum skew later, because it will be compared with the timestamps of
// other nodes.
func (n *Node) recordDowntime(lastRan int64, now clock.Reading) {
	n.downtimes.startedAt = now.Mono
	down := membership.Downtime{From: max(lastRan, n.cfg.RanUntil) + int64(n.cfg.MaxSkew), Until: now.Wall}
	if lastRan == 0 || n.downtimes.clockBehind || down.From >= down.Until {
		n.engine.Membership().SetDowntimes(n.downtimes.list)
		return
	}
	list := append(slices.Clone(n.downtimes.list), down)
	n.setDowntimes(list[max(0, len(list)-maxDowntimes):])
}

// correctDowntime shortens the last downtime if the clock now says that the
// node had started before that downtime ended. A clock that was ahead at
// startup would otherwise make the node believe that it was off while it ran.
func (n *Node) correctDowntime(now clock.Reading) {
	last := len(n.downtimes.list) - 1
	started := now.Wall - int64(now.Mono-n.downtimes.startedAt)
	if last < 0 || n.downtimes.list[last].Until <= started+int64(n.cfg.MaxSkew) {
		return
	}
	list := slices.Clone(n.downtimes.list)
	list[last].Until = started
	n.setDowntimes(list)
}

// saveClockBehind updates downtimes.clockBehind. The clock is behind if the
// peers say so, or if it is earlier than a time that the node has already seen.
func (n *Node) saveClockBehind() {
	now := n.step.now
	behind := n.engine.ClockSkew(now, n.cfg.MaxSkew/2) > 0 || time.Duration(n.clocks.wall-now.Wall) > n.cfg.MaxSkew
	if behind != n.downtimes.clockBehind {
		n.downtimes.clockBehind = behind
		n.saveMeta(metaClockBehind, behind)
	}
}

func (n *Node) setDowntimes(list []membership.Downtime) {
	n.downtimes.list = list
	n.engine.Membership().SetDowntimes(list)
	n.saveMeta(metaDowntimes, list)
}

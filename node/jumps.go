package node

import (
	"slices"
	"time"

	"hearsay/clock"
)

// A write with a TTL gets its expiration time from the clock of its node, so a clock that is an
// hour ahead makes the value live an hour longer. To correct that for discarded writes, a node
// records the jumps of its expiration clock. The last jump is the one to the cluster's time, at the
// removal. The error at the time of a write is then what the later jumps have taken back.
//
// A downtime during which the clock was corrected counts as part of the correction, and a
// suspension as a jump forward. Either lets the value live longer by its length.

// maxJumps is the number of recent jumps that a node remembers.
const maxJumps = 16

// A clockJump is a step of the expiration clock.
type clockJump struct {
	After clock.Timestamp // the node's last timestamp before the jump
	By    time.Duration   // negative for a jump back
}

// clockHistory is the node's record of its clock's errors.
type clockHistory struct {
	jumps         []clockJump     // oldest first
	lastTimestamp clock.Timestamp // as of the previous step
	wasFenced     bool            // membership.HardState.WasFenced, as of the previous step
}

// recordJump saves a step of the expiration clock, unless a correct clock could have made it.
func (n *Node) recordJump(after clock.Timestamp, by time.Duration) {
	if by.Abs() <= n.cfg.MaxSkew {
		return
	}
	h := &n.clockHistory
	h.jumps = append(h.jumps, clockJump{After: after, By: by})
	h.jumps = h.jumps[max(0, len(h.jumps)-maxJumps):]
	n.saveMeta(metaClockJumps, h.jumps)
}

// clockErrorAt returns how far the node's clock was ahead when it issued t. That is certain if the
// node also saw the jumps that led to this error. Otherwise the clock has drifted, or has jumped
// while the node was down, and some of the error may have come after t.
func clockErrorAt(jumps []clockJump, t clock.Timestamp) (ahead time.Duration, certain bool) {
	for _, jump := range jumps {
		if t.Compare(jump.After) <= 0 {
			ahead -= jump.By
		}
	}
	unexplained := ahead
	for _, jump := range slices.Backward(jumps) {
		if t.Compare(jump.After) > 0 {
			unexplained -= jump.By
			certain = certain || unexplained.Abs() < time.Second // expiration times are whole seconds
		}
	}
	return ahead, certain
}

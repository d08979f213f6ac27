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
// A node cannot tell a downtime or a suspension from a jump forward. It takes them for jumps,
// because the value then lives longer by their length, whereas an overlooked jump would end the TTL
// early. It does not go by the timestamps of other members, whose clocks may have been ahead too.

// maxJumps is the number of recent jumps that a node remembers. Each restart can add one.
const maxJumps = 64

// A clockJump is a step of the expiration clock.
type clockJump struct {
	After clock.Timestamp // the node's last timestamp before the jump
	By    time.Duration   // negative for a jump back
	// Down is set if the node was not running, so that By includes the time that really passed.
	Down bool `json:",omitzero"`
}

// clockHistory is the node's record of its clock's errors.
type clockHistory struct {
	jumps         []clockJump     // oldest first
	lastTimestamp clock.Timestamp // as of the previous step
	wasFenced     bool            // membership.HardState.WasFenced, as of the previous step
}

// recordJump saves a step of the expiration clock, unless a correct clock could have made it.
func (n *Node) recordJump(jump clockJump) {
	if jump.By.Abs() <= n.cfg.MaxSkew {
		return
	}
	h := &n.clockHistory
	h.jumps = append(h.jumps, jump)
	h.jumps = h.jumps[max(0, len(h.jumps)-maxJumps):]
	n.saveMeta(metaClockJumps, h.jumps)
}

// recordDowntime saves how far the expiration clock has moved since the node last ran.
func (n *Node) recordDowntime() {
	if n.clocks.savedWall != 0 {
		stopped := n.clocks.savedWall - int64(savedWallLead) // at the earliest
		n.recordJump(clockJump{After: n.clockHistory.lastTimestamp, By: time.Duration(n.clocks.wall - stopped), Down: true})
	}
}

// clockErrorAt returns how far the node's clock was ahead when it issued t. Later downtimes do not
// count if the node saw the jumps that led to the whole error, since they can then hide none of it.
func clockErrorAt(jumps []clockJump, t clock.Timestamp) time.Duration {
	var ahead, downtime, seen time.Duration
	for _, jump := range slices.Backward(jumps) {
		switch isLater := t.Compare(jump.After) <= 0; {
		case isLater && jump.Down:
			downtime += jump.By
		case isLater:
			ahead -= jump.By
		case !jump.Down:
			seen += jump.By
			if (ahead - seen).Abs() < time.Second { // expiration times are whole seconds
				return ahead
			}
		}
	}
	return ahead - downtime
}

package invariant

import (
	"time"

	"hearsay/sim"
)

// A BoundMeter is a checker that also counts the pairs of an acknowledged write and another machine for which it has enforced
// the propagation bound. That is so if the first deadline of the write has passed, while clients were still active, without a
// fault that postponed it. The run would then have failed if the write had not arrived.
type BoundMeter struct {
	*checker
	Enforced int
	cursors  map[int]boundCursor // by machine
}

// A boundCursor is the index of the next acknowledgement to count for a machine, and the time at which to look at it.
type boundCursor struct {
	next int
	due  time.Duration
}

func NewBoundMeter() *BoundMeter {
	return &BoundMeter{checker: newChecker(), cursors: map[int]boundCursor{}}
}

// Pairs returns the number of all pairs.
func (b *BoundMeter) Pairs() int { return len(b.acks) * (b.cfg.Nodes - 1) }

func (b *BoundMeter) StepEnded(m sim.Machine, published bool) {
	b.checker.StepEnded(m, published)
	now := b.cluster.Now()
	cursor := b.cursors[m.Index()]
	if b.cfg.MeasureBound || now > b.cfg.For || now <= cursor.due {
		return
	}
	for ; cursor.next < len(b.acks); cursor.next++ {
		a := &b.acks[cursor.next]
		allowed, _, found := b.allowedTime(m, a, a.at)
		if !found || a.Origin.Node == m.ID() || b.isExcused(a) || b.boundStart(m, a) > a.at {
			continue
		}
		cursor.due = a.at + allowed
		if now <= cursor.due {
			break
		}
		b.Enforced++
	}
	b.cursors[m.Index()] = cursor
}

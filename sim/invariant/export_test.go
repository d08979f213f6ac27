package invariant

import (
	"math"
	"time"

	"hearsay/sim"
)

// A Meter is a checker that also counts the pairs of an acknowledged write and another machine for
// which it has enforced the propagation bound. That is so if the first deadline of the write has
// passed, while clients were still active, without a fault that postponed it. The run would then
// have failed if the write had not arrived.
//
// It also sums the time of all machines during which they had to serve their clients.
type Meter struct {
	*checker
	Enforced  int
	MustServe time.Duration
	steppedAt map[int]time.Duration // by machine: the end of its last step, if it had to serve then
	cursors   map[int]boundCursor   // by machine
}

// A boundCursor is the index of the next acknowledgement to count for a machine, and the time at
// which to look at it.
type boundCursor struct {
	next int
	due  time.Duration
}

func NewMeter() *Meter {
	c := newChecker()
	c.forgetting.minWrites = math.MaxInt // the counts need all acknowledgements
	return &Meter{checker: c, cursors: map[int]boundCursor{}, steppedAt: map[int]time.Duration{}}
}

// Pairs returns the number of all pairs.
func (b *Meter) Pairs() int { return len(b.acks) * (b.cfg.Nodes - 1) }

func (b *Meter) StepEnded(m sim.Machine, published bool) {
	b.checker.StepEnded(m, published)
	b.countServing(m)
	b.countEnforced(m)
}

// NodeTime returns the time of all machines from the end of the warmup until the clients stop.
func (b *Meter) NodeTime() time.Duration {
	return time.Duration(b.cfg.Nodes) * (b.cfg.For - b.cfg.Warmup)
}

// countServing counts the time since the last step of m, unless that is so long ago that m was down
// or paused.
func (b *Meter) countServing(m sim.Machine) {
	now := min(max(b.cluster.Now(), b.cfg.Warmup), b.cfg.For)
	if last, served := b.steppedAt[m.Index()]; served && now-last <= time.Second {
		b.MustServe += now - last
	}
	delete(b.steppedAt, m.Index())
	if b.mustServe(m) {
		b.steppedAt[m.Index()] = now
	}
}

func (b *Meter) countEnforced(m sim.Machine) {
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

package node

import (
	"time"

	"hearsay/clock"
)

// The time of day is the node's best estimate of the true time, and decides when values expire. It
// is the wall clock, unless the node has a reason to doubt that clock. It then goes on with the
// monotonic clock from the last reading that the node believed. It is not a high-water mark: it
// returns to the wall clock as soon as the doubt ends.

// A verdict says what a node makes of its wall clock.
type verdict uint8

const (
	// comparing means that the node waits for the clocks of its peers, after a start or a jump. It
	// rejects writes.
	comparing verdict = iota
	// outvoted means that most clocks contradict the wall clock. The node rejects writes, because
	// until its peers have answered, a suspension looks just the same.
	outvoted
	// witnessed means that the wall clock has been stepped, and a peer still shows the old time.
	witnessed
	// setBack means that the wall clock is behind a time that the node has believed.
	setBack
	// unconfirmed means that the wall clock has jumped ahead by over smallStep, and that there is
	// neither a witness against it nor a majority for it. A virtual machine may have been frozen
	// without its system's knowledge, so the time of day follows the jump, but no TTL may count
	// from it.
	unconfirmed
	// believed means that the time of day is the wall clock.
	believed
)

const (
	// smallStep is the greatest step of the wall clock that a node takes at face value. A jump
	// ahead of this size needs no confirmation, and a step back never passes for a correction.
	smallStep = time.Minute
	// longestDoubt is how long a clock must stay set back until the node believes it. A witness
	// prolongs that, unless a majority agrees with the clock.
	longestDoubt = 10 * time.Minute
	// witnessWait is how long a node rejects writes after a jump, to wait for a witness. That
	// exceeds the longest round trip on Earth, and keeps the pause below a second if the peer has
	// died.
	witnessWait = 750 * time.Millisecond
)

// timeOfDay has the time of day, and what the node needs to judge its wall clock. Its times are in
// nanoseconds since the Unix epoch.
type timeOfDay struct {
	wall    int64 // the time of day at the current step
	verdict verdict
	// lastBelieved is the last reading that the node has believed. Until started is set, it is the
	// time at which the node last stopped.
	lastBelieved clock.Reading
	started      bool
	// first is the reading of the first step, by which the node sees a jump until started is set.
	first clock.Reading
	// steppedAt is the monotonic time at which the node last saw a step of its wall clock, or 0. A
	// reported suspension counts too, because it also voids the readings of the peers' clocks.
	steppedAt time.Duration
	// doubtSince is the monotonic time from which longestDoubt counts.
	doubtSince time.Duration
	// agreed is the last believed reading with which a majority of the members has agreed. Across a
	// restart, it counts no downtime.
	agreed clock.Reading
	// steady follows the time of day, but forwards only after a delay.
	steady *clock.Steady
}

// justStepped reports whether the wall clock was stepped so recently that the peers may not have
// been asked for their clocks since.
func (d *timeOfDay) justStepped(now time.Duration) bool {
	return d.steppedAt > 0 && now-d.steppedAt < witnessWait
}

// advanceTimes lets the time pass from the previous reading to that of the current step.
func (n *Node) advanceTimes(previous clock.Reading) {
	now, d := n.step.now, &n.day
	step := now.StepSince(previous)
	if step > n.cfg.MaxSkew/2 {
		n.clocks.doubt(now.Mono)
	}
	slept := now.Slept - previous.Slept
	if max((step-slept).Abs(), slept) > n.cfg.MaxSkew/2 {
		d.steppedAt = now.Mono
	}
	d.lastBelieved.Wall += int64(slept)
	d.agreed.Wall += int64(slept)
	d.first.Wall += int64(slept)

	elapsed := now.Mono - previous.Mono + slept
	d.wall += int64(elapsed)
	n.cluster.now = n.cluster.now.Add(elapsed / clock.Slowdown)
}

// wall returns the time of day by which reads go in the current step. The monotonic clock stops
// while a machine is suspended, so the result is below the wall clock only if a witness has shown
// that clock to be ahead.
func (n *Node) wall() int64 {
	if n.day.verdict == witnessed {
		return n.day.wall
	}
	return max(n.day.wall, n.step.now.Wall)
}

// TimeOfDay returns the time of day at now, which is shortly after a step, in nanoseconds since the
// Unix epoch.
func (n *Node) TimeOfDay(now clock.Reading) int64 { return n.wall() + int64(now.Mono-n.step.now.Mono) }

// WallAt returns the time of day at now, against which a read compares expiration times, in
// nanoseconds since the Unix epoch. A step forward since the view was created counts as a
// suspension.
func (view *ReadView) WallAt(now clock.Reading) int64 {
	return view.Wall + int64(now.Mono-view.Clock.Mono) + max(0, int64(now.StepSince(view.Clock))-view.wallBehind())
}

// wallBehind returns how far the wall clock was behind the time of day when the view was created.
func (view *ReadView) wallBehind() int64 { return max(0, view.Wall-view.Clock.Wall) }

// PassedAt returns a time that has passed at now, even if all clocks have just jumped ahead.
// Whoever gives up a value for good because it has expired must go by this time, and not by WallAt.
func (view *ReadView) PassedAt(now clock.Reading) int64 {
	return view.steadyWall + int64(now.Mono-view.Clock.Mono)
}

// judgeClock reaches a verdict on the wall clock, and sets the time of day accordingly.
func (n *Node) judgeClock() {
	now, d := n.step.now, &n.day
	d.verdict = n.verdictAt(now)
	switch d.verdict {
	case believed:
		d.wall, d.lastBelieved, d.started = now.Wall, now, true
		if now.StepSince(d.agreed).Abs() > n.maxAhead() && n.engine.MajorityAgrees(now) {
			d.agreed = now
		}
	case unconfirmed:
		d.wall = now.Wall
	case witnessed, setBack:
		d.wall = d.lastBelieved.WallAt(now.Mono)
	case comparing, outvoted:
		if d.started { // otherwise the clock at the start is the only guess at the downtime
			d.wall = d.lastBelieved.WallAt(now.Mono)
		}
	}
	if d.verdict != witnessed && d.verdict != setBack {
		d.doubtSince = now.Mono
	}
	// A new node's clock may be corrected before its admission, or go wrong before it learns of
	// that.
	if !n.membership.member && n.engine.ClocksAgreeing(now) > 0 {
		d.agreed = now
		n.startSteady(d.wall)
	}
	d.steady.Observe(clock.Reading{Wall: d.wall, Mono: now.Mono})
	n.engine.SeekMajority(d.verdict == unconfirmed || d.verdict == setBack || now.StepSince(d.agreed) > smallStep)
}

// verdictAt returns what the node makes of its wall clock at now.
func (n *Node) verdictAt(now clock.Reading) verdict {
	d := &n.day
	step := now.StepSince(d.lastBelieved)
	switch {
	case n.awaitingClocks(now):
		return comparing
	case n.clockSkewed(now):
		return outvoted
	case step.Abs() <= n.maxAhead(), !n.membership.member, n.alone(), n.isCorrection(now):
		return believed
	}

	doubtIsOver := now.Mono-d.doubtSince >= longestDoubt
	askedAt, hasWitness := n.engine.ClockWitness(now, d.lastBelieved.WallAt(now.Mono))
	hasWitness = hasWitness && d.started && !(doubtIsOver && n.engine.MajorityAgrees(now))
	switch {
	case hasWitness && (step < 0 || askedAt >= d.steppedAt):
		return witnessed
	case hasWitness && d.justStepped(now.Mono):
		// After a suspension every old reading shows the old time, so only a peer that has been
		// asked since the jump is a witness.
		return comparing
	case time.Duration(d.lastBelieved.Wall-now.Wall) > n.maxAhead() && !doubtIsOver:
		return setBack
	case step > smallStep && (d.started || now.StepSince(d.first) > smallStep) && !n.engine.MajorityAgrees(now):
		return unconfirmed
	}
	return believed
}

// isCorrection reports whether the wall clock has been set back only to undo an error that the node
// had believed. There are two signs of that:
//
//   - The clock returns to a time that a majority shows, from one with which none has agreed.
//   - The step does not go below the steady clock, which has ignored a recent jump.
//
// Neither the agreed time nor the steady clock counts a recent downtime, so a small step of all
// clocks after a restart would show both signs. A small step therefore counts only if the majority
// has shown the new time before.
func (n *Node) isCorrection(now clock.Reading) bool {
	d := &n.day
	step := now.StepSince(d.lastBelieved)
	isLarge := step < -smallStep
	wasUnagreed := d.lastBelieved.StepSince(d.agreed) > n.maxAhead() && now.StepSince(d.agreed) >= -n.maxAhead()
	if step < 0 && wasUnagreed && (isLarge || d.steppedAt == now.Mono) && n.engine.MajorityAgrees(now) {
		return true
	}
	return isLarge && time.Duration(d.steady.At(now.Mono)-now.Wall) <= savedWallLead+n.cfg.MaxSkew
}

// startSteady starts timeOfDay.steady at the time passed.
func (n *Node) startSteady(passed int64) {
	now := clock.Reading{Wall: n.day.wall, Mono: n.step.now.Mono}
	n.day.steady = clock.NewSteady(passed, now, max(n.cfg.Gossip.GCMinAge, longestDoubt))
}

// checkTTL returns an error that wraps ErrClockJumped if the TTL of w may count from a time that is
// over smallStep ahead, which would keep its value alive.
//
// After a jump ahead it goes by the write and not by the verdict, because the clock may have jumped
// or come back while the write was queued. If most clocks have been set back instead, they may as
// well have been corrected, after they were ahead for too long for isCorrection to tell.
func (n *Node) checkTTL(now clock.Reading, w Write) error {
	if w.TTL == 0 || w.Delete {
		return nil
	}
	trusted := n.day.lastBelieved.WallAt(now.Mono)
	if n.day.verdict == setBack && n.engine.MajorityAgrees(now) {
		trusted = now.Wall
	}
	if w.Expires-w.TTL <= (trusted+int64(smallStep))/int64(time.Second) {
		return nil
	}
	return ErrClockJumped.NotReady("its clock has jumped, so it rejects writes with a TTL until it is sure of the time")
}

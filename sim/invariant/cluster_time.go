package invariant

import (
	"time"

	"hearsay/clock"
	"hearsay/sim"
)

// This file follows the cluster time from the outside. After a clock was ahead, timestamps lead the
// true time, and that lead must wear off at half a second in each second. All times here are true
// times, as trueTime returns them.

// A timeLine describes what the wrong clocks of a run may have done to the cluster time.
type timeLine struct {
	// allowedEnd is when the greatest lead that the true errors of the clocks can explain has worn
	// off.
	allowedEnd time.Duration
	// seenEnd is when the greatest lead that any node has really had wears off, or 0.
	seenEnd time.Duration
	latest  time.Duration // the latest cluster time of any node
}

// stampTime returns the true time that equals the cluster time t.
func stampTime(t clock.Time) time.Duration { return trueTime(int64(t)) }

// allowedLead returns how far a timestamp may be ahead of the true time now.
func (l *timeLine) allowedLead(now time.Duration) time.Duration { return max(0, l.allowedEnd-now) / 2 }

// earliest returns the earliest true time at which the cluster time can have reached t, for someone
// who knows only the leads. For a timestamp of the current lead, that is when the first node did.
func (l *timeLine) earliest(t clock.Time) time.Duration {
	return stampTime(t) - max(0, l.seenEnd-stampTime(t))
}

// allowLead records that a machine may believe a time that is ahead by the given error.
func (l *timeLine) allowLead(now, ahead time.Duration) { l.allowedEnd = max(l.allowedEnd, now+2*ahead) }

// allowMiscount records that a machine may count more time than has passed. It does so during a
// lead if its monotonic clock is fast, or if a step of its wall clock passes for a downtime.
func (l *timeLine) allowMiscount(now, excess time.Duration) {
	l.allowedEnd = max(l.allowedEnd, now) + excess
}

// noteClusterTime records the cluster time in the new read view of m.
func (c *checker) noteClusterTime(m sim.Machine) {
	view, d := m.ReadView(), &c.state[m.Index()].clock
	reached := stampTime(view.Time(view.Clock))
	c.times.latest = max(c.times.latest, reached)
	if d.mayBeMisled(c.cfg.MaxSkew) || reached-trueTime(view.Clock.Wall) > c.cfg.MaxSkew/2 {
		c.times.seenEnd = max(c.times.seenEnd, d.stepAt+2*max(0, reached-d.stepAt)+c.cfg.MaxSkew)
	}
}

// A knownDate is the latest true time up to which a machine can know that it has all writes. A lead
// makes the timestamps from before it seem older, but the machine need not forget what it knew.
type knownDate struct {
	at    time.Duration
	isSet bool
}

func (k *knownDate) raise(l *timeLine, through clock.Timestamp) {
	if at := l.earliest(through.Wall); !through.IsZero() && (!k.isSet || at > k.at) {
		*k = knownDate{at: at, isSet: true}
	}
}

// knownAge returns the greatest age that m may state for the timestamp through, whose knownDate is
// date. It is the true age, unless clocks have been wrong.
func (c *checker) knownAge(m sim.Machine, date knownDate, through clock.Timestamp) time.Duration {
	state := &c.state[m.Index()]
	age := max(0, c.cluster.Now()-date.at)
	if state.clock.mayBeMisled(c.cfg.MaxSkew) {
		age += state.clock.ahead
	}
	// The correction of a clock that was behind looks like a suspension, in which time has passed.
	if stampTime(through.Wall) <= state.clock.latestWhenWrong {
		age += state.clockErrors.width()
	}
	return age
}

package engine

import (
	"time"

	"hearsay/clock"
	"hearsay/sim"
)

// clocks simulates the wall clock and the monotonic clock of one machine. Both run slightly fast or
// slow, and the wall clock also has an offset that faults can change.
type clocks struct {
	offset time.Duration // of the wall clock; stays within the maximum skew
	jump   time.Duration // added by clock.step; may exceed the maximum skew
	drift  int64         // ppm; positive is fast
	wander time.Duration // how far drift takes the wall clock before it is slewed back
	booted time.Duration // virtual time at which the monotonic clock started

	// Because of clock.drift faults, both clocks have been gaining rate in each second since the
	// time since. monoError and wallError are what they had gained before that.
	rate, since, monoError, wallError time.Duration

	latest int64 // the highest wall time that has been read since the boot

	// suspended counts the active proc.suspend faults. While there are any, the monotonic clock
	// stands still at sleptAt.
	suspended int
	sleptAt   time.Duration
}

// maxDrift is the rate error of an ordinary quartz, in ppm.
const maxDrift = 100

// randomClocks draws the clocks of a machine. The offset, the drift and any nudges keep the wall
// clock within a quarter of maxSkew of the true time, so two machines differ by at most half of
// maxSkew.
func randomClocks(seed uint64, machine int, maxSkew time.Duration) clocks {
	return clocks{
		offset: sim.Between(sim.Rand(seed, "clock offset", uint64(machine)), -maxSkew/5, maxSkew/5),
		drift:  int64(sim.Below(sim.Rand(seed, "clock drift", uint64(machine)), 2*maxDrift+1)) - maxDrift,
		wander: maxSkew / 20,
	}
}

func (c *clocks) read(now time.Duration) clock.Reading {
	return clock.Reading{
		Wall: sim.RunStart + int64(now+c.offset+c.jump+c.wallError+c.faultGain(now)) + triangleWave(c.driftGain(now), int64(c.wander)),
		Mono: now - c.booted + time.Duration(c.driftGain(now-c.booted)) + c.monoError + c.faultGain(now),
	}
}

// readByNode reads the clocks for a node or for a client on its machine, and records the highest
// wall time.
func (c *clocks) readByNode(now time.Duration) clock.Reading {
	r := c.read(now)
	c.latest = max(c.latest, r.Wall)
	r.Latest = c.latest
	return r
}

// driftGain returns how many nanoseconds the clocks gain during span. It changes by at most one per
// nanosecond, so no clock runs backwards.
func (c *clocks) driftGain(span time.Duration) int64 {
	return span.Microseconds() * c.drift / 1000
}

// triangleWave folds x into the range from -limit to limit, back and forth.
func triangleWave(x, limit int64) int64 {
	if limit == 0 {
		return 0
	}
	y := ((x+limit)%(4*limit) + 4*limit) % (4 * limit)
	return min(y, 4*limit-y) - limit
}

// timeAt returns the virtual time at which the monotonic clock shows mono, or up to a microsecond
// later.
func (c *clocks) timeAt(mono time.Duration) time.Duration {
	at := c.booted + mono - time.Duration(c.driftGain(mono)) - c.monoError
	at -= c.faultGain(at)
	for {
		missing := mono - c.read(at).Mono
		if missing <= 0 {
			return at
		}
		at += max(missing-missing/8, time.Microsecond)
	}
}

// faultGain returns how much both clocks have gained from faults since their rate last changed.
func (c *clocks) faultGain(now time.Duration) time.Duration {
	const million = 1_000_000
	return (now - c.since) * (c.rate / time.Microsecond) / million // does not overflow for a day at 10%
}

// changeRate adds by to what both clocks gain in each second. When the total returns to 0, the wall
// clock is corrected.
func (c *clocks) changeRate(now, by time.Duration) {
	c.accumulate(now)
	if c.rate += by; c.rate == 0 {
		c.wallError = 0
	}
}

// boot restarts the monotonic clock.
func (c *clocks) boot(now time.Duration) {
	c.accumulate(now)
	c.booted, c.monoError, c.suspended, c.latest = now, 0, 0, 0
}

// sleep stops the monotonic clock until wake.
func (c *clocks) sleep(now time.Duration) {
	if c.suspended == 0 {
		c.sleptAt = c.read(now).Mono
	}
	c.suspended++
}

func (c *clocks) wake(now time.Duration) {
	if c.suspended == 0 {
		return // the machine has rebooted in the meantime
	}
	if c.suspended--; c.suspended == 0 {
		c.monoError -= c.read(now).Mono - c.sleptAt
	}
}

func (c *clocks) accumulate(now time.Duration) {
	c.monoError, c.wallError, c.since = c.monoError+c.faultGain(now), c.wallError+c.faultGain(now), now
}

// nudge moves the wall clock, but keeps its offset within limit.
func (c *clocks) nudge(by, limit time.Duration) {
	c.offset = max(-limit, min(limit, c.offset+by))
}

// shift moves the wall clock without a limit.
func (c *clocks) shift(by time.Duration) { c.jump += by }

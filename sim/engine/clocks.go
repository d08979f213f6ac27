package engine

import (
	"time"

	"hearsay/clock"
	"hearsay/sim"
)

// clocks are those of one machine. The wall clock is off and may jump. Both run a little fast or
// slow.
type clocks struct {
	offset time.Duration // of the wall clock, within the skew
	jump   time.Duration // on top of it, perhaps beyond
	drift  int64         // ppm; positive is fast
	wander time.Duration // how far drift takes the wall clock before it is slewed back
	booted time.Duration // virtual time at which the monotonic clock started

	// Faults make both clocks gain rate in each second, from since on. What the clocks had gained
	// by then is monoError and wallError.
	rate, since, monoError, wallError time.Duration

	latest int64 // greatest wall time that was read since the boot

	// So many suspensions last. The monotonic clock stands still at sleptAt meanwhile.
	suspended int
	sleptAt   time.Duration
}

// maxDrift is that of an ordinary quartz, in ppm.
const maxDrift = 100

// randomClocks draws the clocks of a machine. Offset and drift keep the wall clock within a quarter
// of maxSkew of the true time, and so do steps. So two machines differ by half of maxSkew at most.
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

// readByNode returns what the clocks show a node, or a client beside it.
func (c *clocks) readByNode(now time.Duration) clock.Reading {
	r := c.read(now)
	c.latest = max(c.latest, r.Wall)
	r.Latest = c.latest
	return r
}

// driftGain is how much longer than true a span seems, in nanoseconds. It changes by at most one in
// a nanosecond, so no clock runs backwards.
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

// faultGain returns how much both clocks gained by a fault since their rate changed.
func (c *clocks) faultGain(now time.Duration) time.Duration {
	const million = 1_000_000
	return (now - c.since) * (c.rate / time.Microsecond) / million // fits for a day and 10 %
}

// changeRate makes both clocks gain by more in each second. Once the rate is 0 again, the wall
// clock is set right.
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
		return // it was booted since
	}
	if c.suspended--; c.suspended == 0 {
		c.monoError -= c.read(now).Mono - c.sleptAt
	}
}

func (c *clocks) accumulate(now time.Duration) {
	c.monoError, c.wallError, c.since = c.monoError+c.faultGain(now), c.wallError+c.faultGain(now), now
}

// step makes the wall clock jump, to at most limit off the true time.
func (c *clocks) nudge(by, limit time.Duration) {
	c.offset = max(-limit, min(limit, c.offset+by))
}

// shift moves the wall clock without a limit.
func (c *clocks) shift(by time.Duration) { c.jump += by }

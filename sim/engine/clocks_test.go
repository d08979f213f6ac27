package engine

import (
	"cmp"
	"testing"
	"time"

	"hearsay/sim"
)

func TestClocksNeverRunBack(t *testing.T) {
	for _, drift := range []int64{-maxDrift, 0, maxDrift, -24_000, 24_000} {
		c := clocks{drift: drift, wander: time.Nanosecond, booted: time.Second}
		if max(drift, -drift) > maxDrift { // only a fault causes that much drift
			c.drift = 0
			c.changeRate(time.Second, time.Duration(drift)*time.Microsecond)
		}
		last := c.read(time.Second)
		for now := time.Second; now < time.Second+3*time.Microsecond; now++ {
			r := c.read(now)
			if r.Mono < last.Mono || r.Wall < last.Wall {
				t.Fatalf("drift %d ppm: at %v the clocks show %+v, before %+v", drift, now, r, last)
			}
			last = r
		}
		for _, mono := range []time.Duration{0, 1, time.Millisecond, time.Hour} {
			at := c.timeAt(mono)
			if got := c.read(at).Mono; got < mono || got > mono+2*time.Microsecond {
				t.Errorf("drift %d ppm: timeAt(%v) = %v, at which the clock shows %v", drift, mono, at, got)
			}
		}
	}
}

// Both clocks gain time during a clock.drift fault. The wall clock is corrected when the fault ends, but the
// monotonic clock keeps its gain.
func TestDrift(t *testing.T) {
	c := clocks{booted: time.Second}
	c.changeRate(10*time.Second, 8*time.Millisecond)
	c.changeRate(12*time.Second, 4*time.Millisecond)
	c.changeRate(14*time.Second, -8*time.Millisecond)
	check := func(now, wall, mono time.Duration) {
		t.Helper()
		r := c.read(now)
		if got := time.Duration(r.Wall-sim.RunStart) - now; got != wall {
			t.Errorf("at %v the wall clock is %v ahead, want %v", now, got, wall)
		}
		if got := r.Mono - (now - c.booted); got != mono {
			t.Errorf("at %v the monotonic clock is %v ahead, want %v", now, got, mono)
		}
	}
	check(15*time.Second, 44*time.Millisecond, 44*time.Millisecond)
	c.boot(15 * time.Second)
	check(16*time.Second, 48*time.Millisecond, 4*time.Millisecond)
	c.changeRate(16*time.Second, -4*time.Millisecond)
	check(20*time.Second, 0, 4*time.Millisecond)
}

func TestClockStepsStayInBounds(t *testing.T) {
	const skew = 500 * time.Millisecond
	for machine := range 100 {
		c := newClocks(&sim.Config{Seed: 1, MaxSkew: skew}, machine)
		for _, by := range []time.Duration{skew / 4, -skew / 4} {
			for range 10 {
				c.nudge(by, skew/5)
			}
			for now := time.Duration(0); now < time.Hour; now += time.Minute {
				if off := time.Duration(c.read(now).Wall-sim.RunStart) - now; off.Abs() > skew/4 {
					t.Fatalf("machine %d: clock is %v off at %v, want a quarter of the maximum skew of %v at most", machine, off, now, skew)
				}
			}
		}
	}
}

func TestQueueOrder(t *testing.T) {
	var q queue
	for i := range uint64(1000) {
		random := sim.Mix(i)
		q.push(event{at: time.Duration(sim.Below(random, 20)), tiebreak: sim.Below(sim.Mix(random), 3)})
	}
	last := q.pop()
	for range 999 {
		e := q.pop()
		if cmp.Or(cmp.Compare(last.at, e.at), cmp.Compare(last.tiebreak, e.tiebreak), cmp.Compare(last.order, e.order)) >= 0 {
			t.Fatalf("%v/%d/%d came before %v/%d/%d", last.at, last.tiebreak, last.order, e.at, e.tiebreak, e.order)
		}
		last = e
	}
	if len(q.heap) != 0 {
		t.Errorf("%d events are left, want 0", len(q.heap))
	}
}

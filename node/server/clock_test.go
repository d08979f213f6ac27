package server

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/testsupport/bubble"
)

// A sleepyMachine has the clocks that a sleepMeter reads.
type sleepyMachine struct {
	now   clock.Reading
	slept time.Duration
	asked int
	// sleepsWhenAsked is a suspension that begins just before the next answer.
	sleepsWhenAsked time.Duration
}

func (m *sleepyMachine) readAwake() clock.Reading { return m.now }

func (m *sleepyMachine) sleep(d time.Duration) {
	m.now.Wall += int64(d)
	m.slept += d
}

func (m *sleepyMachine) ask() time.Duration {
	m.asked++
	m.sleep(m.sleepsWhenAsked)
	m.sleepsWhenAsked = 0
	return m.slept
}

func TestSleepMeter(t *testing.T) {
	m := &sleepyMachine{slept: 24 * time.Hour} // before the node started
	meter := newSleepMeter(m.now, m.ask)
	step := func(d time.Duration) { m.now.Wall += int64(d) }
	for _, tt := range []struct {
		name   string
		happen func()
		slept  time.Duration
		asks   int
	}{
		{"time passes", func() { step(time.Hour); m.now.Mono += time.Hour }, 0, 0},
		{"the clock jumps ahead", func() { step(time.Hour) }, 0, 1},
		{"the machine sleeps", func() { m.sleep(time.Minute) }, time.Minute, 1},
		{"nothing happens", func() {}, time.Minute, 0},
		{"the clock is set back", func() { step(-time.Hour) }, time.Minute, 1},
		{"the machine sleeps during a reading", func() { step(time.Second); m.sleepsWhenAsked = time.Minute }, 2 * time.Minute, 2},
	} {
		m.asked = 0
		tt.happen()
		got := meter.read(m.readAwake)
		want := clock.Reading{Wall: m.now.Wall, Mono: m.now.Mono, Slept: tt.slept}
		if got != want || m.asked != tt.asks {
			t.Errorf("%s: read = %+v after asking %d times, want %+v after %d", tt.name, got, m.asked, want, tt.asks)
		}
	}
}

func TestSystemClockFollowsTheTimeOfABubble(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := NewSystemClock()
		before := c.Read()
		<-time.After(time.Hour)
		want := clock.Reading{Wall: before.Wall + int64(time.Hour), Mono: before.Mono + time.Hour}
		if got := c.Read(); got != want {
			t.Errorf("Read = %+v after an hour, want %+v", got, want)
		}
	})
}

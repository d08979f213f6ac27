package engine

import (
	"time"

	"hearsay/sim"
)

// A timer wakes a machine for its next step. Events cannot be removed from the queue, so each Wake
// event has an ID and only the latest one counts.
type timer struct {
	at    time.Duration
	armed bool
	id    uint64
}

// arm sets the timer to at and returns the ID for its event. It reports false if the timer is already
// set to fire no later than that.
func (t *timer) arm(at time.Duration) (id uint64, changed bool) {
	if t.armed && t.at <= at {
		return 0, false
	}
	t.at, t.armed = at, true
	t.id++
	return t.id, true
}

// fire reports whether the event with this ID is the latest one, and disarms the timer if so.
func (t *timer) fire(id uint64) bool {
	if !t.armed || id != t.id {
		return false
	}
	t.armed = false
	return true
}

func (t *timer) cancel() { t.armed = false }

// setTimer wakes m at the time that its node asks for. If the timer is set to an earlier time, it is
// left alone and set again when it fires.
func (w *World) setTimer(m *machine) {
	at := max(w.now, m.clocks.timeAt(m.node.NextStep()))
	if id, changed := m.timer.arm(at); changed {
		w.schedule(event{at: at, kind: sim.Wake, machine: m.index, id: id})
	}
}

// fireTimer handles the Wake event with the given ID.
func (w *World) fireTimer(m *machine, id uint64) {
	if !m.timer.fire(id) || !m.running() || m.step.open {
		return // the end of the step or of the pause sets the timer again
	}
	if m.clocks.read(w.now).Mono < m.node.NextStep() {
		w.setTimer(m)
		return
	}
	w.startStep(m)
}

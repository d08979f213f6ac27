package engine

import "time"

// A timer wakes a machine for its next step. Events cannot be removed from the queue, so each Wake
// event has an ID and only the latest one counts.
type timer struct {
	at    time.Duration
	armed bool
	id    uint64
}

// arm sets the timer to at and returns the ID for its event. It reports false if the timer is
// already set to fire no later than that.
func (t *timer) arm(at time.Duration) (id uint64, changed bool) {
	if t.armed && t.at <= at {
		return 0, false
	}
	t.at = at
	t.armed = true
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

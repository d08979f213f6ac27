package engine

import (
	"time"

	"hearsay/sim"
)

// A timeline is the virtual time of a run, and the events that are still to come.
type timeline struct {
	now       time.Duration // since the start of the run
	queue     queue
	noiseSeed uint64 // Config.NoiseSeed, until Config.Reseed replaces it
}

func (t *timeline) schedule(e event) {
	e.seed = t.noiseSeed
	t.queue.push(&e)
}

// nextEvent removes the earliest event, and advances the time to it. The event is valid until the
// next call.
func (t *timeline) nextEvent() *event {
	e := t.queue.pop()
	t.now = e.at
	return e
}

// noise returns a random number for a choice that belongs to neither a client nor a fault. See
// Config.NoiseSeed.
func (t *timeline) noise(purpose string, ids ...uint64) uint64 {
	return sim.Rand(t.noiseSeed, purpose, ids...)
}

func (t *timeline) reseedNoise(seed uint64) { t.noiseSeed = seed }

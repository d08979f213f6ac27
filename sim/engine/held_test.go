package engine_test

import (
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
)

// The checks excuse a delay for as long as FaultsSince lists it.
func TestDelayCountsUntilItHoldsNoStream(t *testing.T) {
	const end, by = 3 * time.Second, 2 * time.Second
	for links, last := range map[sim.Links]time.Duration{sim.Streams: end + by, sim.Datagrams: end} {
		delay := sim.Fault{ID: 1, Spec: fault.NetDelay{By: by}, At: end - time.Second, For: time.Second}
		cfg := sim.Config{Seed: 1, Nodes: 3, Links: links, For: 6 * time.Second, Faults: []sim.Fault{delay}}
		w := engine.New(cfg, invariant.All(), sim.Hooks{})
		for w.Step() {
		}
		const statusInterval = 200 * time.Millisecond // some message was sent that close to the end
		if len(w.FaultsSince(last-statusInterval)) != 1 || len(w.FaultsSince(last+1)) != 0 {
			t.Errorf("on %s, the delay does not count until just before %v", links, last)
		}
	}
}

// Calm runs are scenarios, whose package imports Pebble, and Pebble does not build for WebAssembly.

//go:build !wasm

package sim_test

import (
	"fmt"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/engine"
	"hearsay/sim/explore"
	"hearsay/sim/invariant"
)

// TestCalmSeeds runs scenarios with few faults, in which most writes are required to arrive in
// time.
func TestCalmSeeds(t *testing.T) {
	space := explore.Calm(*firstSeed, uint64(*seeds))
	if !testenv.Long() {
		space.Seeds = min(space.Seeds, 2)
	}
	for i := range space.Seeds {
		c, err := space.Case(space.First+i, 0)
		if err != nil {
			t.Fatal(err)
		}
		replay := fmt.Sprintf("hearsay sim explore --calm --first-seed %d --seeds 1", c.Config.Seed)
		r := engine.Run(c.Config, invariant.All())
		if r.Violation != nil {
			t.Errorf("%v\nreplay: %s", r.Violation, replay)
		}
		if d := r.Compare(engine.Run(c.Config, invariant.All())); d != nil {
			t.Errorf("%v\nreplay: %s", d, replay)
		}
	}
}

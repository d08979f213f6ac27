package invariant_test

import (
	"testing"

	"hearsay/sim/engine"
	"hearsay/sim/explore"
	"hearsay/sim/invariant"
)

// A check can pass because it never applied. This test fails if the excuses, or the faults that calm runs draw, leave the
// check of the propagation bound too little to do.
func TestCalmRunsEnforceTheBound(t *testing.T) {
	space := explore.Calm(1, 100)
	if testing.Short() {
		space.Seeds = 15
	}
	var enforced, pairs int
	for i := range space.Seeds {
		c, err := space.Case(space.First+i, 0)
		if err != nil {
			t.Fatal(err)
		}
		meter := invariant.NewBoundMeter()
		if r := engine.Run(c.Config, meter); r.Violation != nil {
			t.Fatalf("calm seed %d: %v", c.Config.Seed, r.Violation)
		}
		enforced += meter.Enforced
		pairs += meter.Pairs()
	}
	t.Logf("the bound was enforced for %d of %d pairs of a write and a node", enforced, pairs)
	if 2*enforced <= pairs {
		t.Error("want more than half")
	}
}

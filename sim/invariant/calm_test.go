package invariant_test

import (
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/engine"
	"hearsay/sim/explore"
	"hearsay/sim/invariant"
)

// A check can pass because it never applied. This test fails if the excuses, or the faults that
// calm runs draw, leave the checks of the propagation bound and of availability too little to do.
func TestCalmRunsEnforceTheGuarantees(t *testing.T) {
	space := explore.Calm(1, 100)
	if !testenv.Long() {
		space.Seeds = 15
	}
	var enforced, pairs int
	var mustServe, nodeTime time.Duration
	for i := range space.Seeds {
		c, err := space.Case(space.First+i, 0)
		if err != nil {
			t.Fatal(err)
		}
		meter := invariant.NewMeter()
		if r := engine.Run(c.Config, meter); r.Violation != nil {
			t.Fatalf("calm seed %d: %v", c.Config.Seed, r.Violation)
		}
		enforced += meter.Enforced
		pairs += meter.Pairs()
		mustServe += meter.MustServe
		nodeTime += meter.NodeTime()
	}
	t.Logf("the bound was enforced for %d of %d pairs of a write and a node", enforced, pairs)
	if 2*enforced <= pairs {
		t.Error("want more than half")
	}
	t.Logf("the nodes had to serve for %.1f %% of their time", 100*mustServe.Seconds()/nodeTime.Seconds())
	if mustServe <= nodeTime*9/10 {
		t.Error("want more than 90 %")
	}
}

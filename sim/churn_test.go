package sim_test

import (
	"fmt"
	"testing"

	"hearsay/node/nodetest/testenv"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
)

// churnPerSeed is the number of runs of TestChurnSeeds for each of -seeds. These runs are short.
const churnPerSeed = 5

// TestChurnSeeds runs plans that are dense in changes of membership and wrong clocks.
func TestChurnSeeds(t *testing.T) {
	runs := churnPerSeed * *seeds
	if !testenv.Long() {
		runs = min(runs, 10)
	}
	covered := coverage{}
	for i := range uint64(runs) {
		cfg := sim.Churn(*firstSeed + i)
		if err := cfg.Validate(); err != nil {
			t.Fatalf("seed %d: %v", cfg.Seed, err)
		}
		replay := fmt.Sprintf("hearsay sim explore --churn --first-seed %d --seeds 1", cfg.Seed)
		removals := &removalCounter{Observer: invariant.All()}
		r := engine.Run(cfg, removals)
		if r.Violation != nil {
			t.Errorf("%v\nreplay: %s", r.Violation, replay)
		}
		if i%churnPerSeed == 0 {
			if d := r.Compare(engine.Run(cfg, invariant.All())); d != nil {
				t.Errorf("%v\nreplay: %s", d, replay)
			}
		}
		covered.add("a disk was rolled back", r.Stats.DisksRolledBack > 0)
		covered.add("the cluster was recovered", r.Stats.ClustersCreated > 1)
		covered.add("a clock was outvoted", r.Stats.Count("clock_skew_detected") > 0)
		covered.add("a node was fenced", r.Stats.Count("clock_ahead") > 0)
		covered.add("a removal discarded a write", r.Stats.UnsharedWrites > 0)
		covered.add("two epochs removed members before the faults ended", removals.twice)
		for _, f := range cfg.Faults {
			covered.addFault(r, f.Spec.Kind().Name)
		}
	}
	if runs >= churnPerSeed*defaultSeeds {
		covered.check(t)
	}
}

// A removalCounter notices if two epochs remove members while the faults of a run last.
type removalCounter struct {
	sim.Observer
	healed, twice bool
}

func (c *removalCounter) Probe(late bool) sim.Agreement {
	c.healed = true
	return c.Observer.Probe(late)
}

func (c *removalCounter) StepEnded(m sim.Machine, published bool) {
	c.Observer.StepEnded(m, published)
	removed := m.Node().Epoch().Removed
	for _, r := range removed {
		c.twice = c.twice || (!c.healed && r.Epoch != removed[0].Epoch)
	}
}

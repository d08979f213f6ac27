package explore_test

import (
	"slices"
	"testing"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/explore"
	"hearsay/sim/scenario"
)

func TestCalmSeedsAreValidAndDrawWhatOtherSeedsDoNot(t *testing.T) {
	space := explore.Calm(1, 300)
	drawn := map[string]bool{}
	for i := range space.Seeds {
		c, err := space.Case(space.First+i, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range c.Config.Faults {
			drawn[f.Spec.Kind().Name] = true
			drawn["degraded link"] = drawn["degraded link"] || f.Spec == fault.NetLoss{Probability: 0.3}
		}
		for _, w := range c.Config.Workloads {
			drawn["third region"] = drawn["third region"] || writesBesideFault(&c.Config, w)
			drawn["counter"] = drawn["counter"] || w.Counter
			drawn["preload"] = drawn["preload"] || w.Preload
			drawn["failover"] = drawn["failover"] || w.Failover > 0
			drawn[string(w.Routing)] = true
			drawn["quorums"] = drawn["quorums"] || (w.Quorum.Read > 1 && !w.Quorum.WriteBack)
			drawn["abd"] = drawn["abd"] || (w.Quorum.WriteBack && w.Quorum.ReadFirst)
		}
	}
	for _, want := range []string{
		"net.loss", "net.reset", "net.bandwidth", "degraded link", "third region", "cluster.lose_majority",
		"counter", "preload", "failover", "primary", "primary-writes", "quorums", "abd",
	} {
		if !drawn[want] {
			t.Errorf("no seed draws %s", want)
		}
	}
}

// writesBesideFault reports whether w is the stream of a degraded link, and runs at neither of its
// ends.
func writesBesideFault(cfg *sim.Config, w sim.Workload) bool {
	if w.Keys < 100_000 {
		return false
	}
	ends := slices.Concat(cfg.Faults[0].From, cfg.Faults[0].To)
	return !slices.ContainsFunc(ends, func(machine int) bool { return w.Weights[cfg.Topology.Home[machine]] > 0 })
}

func TestPlanRepeatsCalmRun(t *testing.T) {
	c, err := explore.Calm(1, 1).Case(1, 0)
	if err != nil {
		t.Fatal(err)
	}
	text, err := scenario.NewPlan(c.Config, c.Scenario, c.Variant).Text()
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenario.ParsePlan(text)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.Check(plan.Config).Digest, c.Check(c.Config).Digest; got != want || got == "" {
		t.Errorf("the plan has the digest %q, want %q", got, want)
	}
}

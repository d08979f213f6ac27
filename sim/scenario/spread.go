package scenario

import (
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"hearsay/node"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/strategy"
	"hearsay/sim/yamlfile"
)

// This file reads the settings about gossip strategies and the propagation bound.

// strategy reads store.strategy.
func (r *reader) strategy(s *storeSpec, cfg *sim.Config) {
	spec := strategy.Spec(r.text(s.Strategy))
	if err := spec.Validate(); err != nil {
		r.fail(s.Strategy, "store.strategy is %q, %v", spec, err)
		return
	}
	cfg.Strategy = spec
}

// propagation reads store.propagation. The bound and the strategy must have been read.
func (r *reader) propagation(s *storeSpec, cfg *sim.Config) {
	cfg.Propagation = sim.Propagation(r.choice(s.Propagation, node.PropagationNames()...))
	switch {
	case cfg.Propagation != sim.Batched:
	case cfg.PropagationBound < node.MinBatchedBound:
		r.fail(s.Bound, "store.bound is %v, want at least %v with batched propagation", cfg.PropagationBound, node.MinBatchedBound)
	case !cfg.Strategy.IsRelay():
		r.fail(s.Strategy, "store.strategy is %v, which pushes each write at once; batched propagation needs relay", cfg.Strategy)
	}
}

// drawBatchPhase lengthens the warmup by a random part of the time between two batches, because a
// fault does not know when the last batch left. Batches follow the wall clock, so all seeds would
// otherwise share their phase: a simulation always begins at sim.RunStart, and a run on real nodes
// begins when the last batch of the previous run has arrived.
func (r *reader) drawBatchPhase(cfg *sim.Config) {
	if cfg.Propagation != sim.Batched {
		return
	}
	phase := sim.Between(sim.Rand(r.seed, "batch phase"), 0, cfg.ExchangeInterval())
	phase = min(phase.Truncate(time.Millisecond), sim.MaxFor-cfg.For)
	cfg.Warmup += phase
	cfg.For += phase
}

// measureBound makes a case that asks about late writes count them instead of failing at the first
// one. It warns about a file that varies the bound but cannot see any effect of that.
func (r *reader) measureBound(s *storeSpec, c *Case) {
	asks := func(subjects ...string) bool {
		return slices.ContainsFunc(c.Asserts, func(a Assertion) bool { return slices.Contains(subjects, a.Subject) })
	}
	c.Config.MeasureBound = asks(lateWrites, lateness)
	immediate := c.Config.Propagation == sim.Immediate && !varies(s.Propagation)
	mayTakeDetours := len(c.Config.Faults) > 0 || c.Config.Network.Rate > 0
	if varies(s.Bound) && immediate && !mayTakeDetours && c.Config.Profile == profile.Fast && !asks(lateWrites, lateness, alarmTime) {
		r.note(s.Bound,
			"store.bound does not change how writes travel with immediate propagation on a healthy network, "+
				"so its values give the same traffic and staleness: "+
				"set store.propagation to batched, or measure %s, %s or %s to see which bounds are met",
			lateWrites, lateness, alarmTime)
	}
}

// varies reports whether the value of n depends on the variant or on the seed.
func varies(n ast.Node) bool {
	return slices.ContainsFunc(yamlfile.Items(n), func(item ast.Node) bool {
		text := yamlfile.Field{Value: item}.Text()
		return strings.Contains(text, "${") || strings.Contains(text, "swarm(")
	})
}

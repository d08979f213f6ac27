package scenario

import (
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"hearsay/node/profile"
	"hearsay/sim"
	"hearsay/sim/strategy"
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

// measureBound makes a case that asks about late writes count them instead of failing at the first one.
// It warns about a file that varies the bound but cannot see any effect of that.
func (r *reader) measureBound(s *storeSpec, c *Case) {
	asks := func(subjects ...string) bool {
		return slices.ContainsFunc(c.Asserts, func(a Assertion) bool { return slices.Contains(subjects, a.Subject) })
	}
	c.Config.MeasureBound = asks(lateWrites, lateness)
	if varies(s.Bound) && c.Config.Profile == profile.Fast && !asks(lateWrites, lateness, alarmTime) {
		r.note(s.Bound,
			"store.bound is a target and does not change how writes travel, so its values give the same traffic and staleness: "+
				"measure %s, %s or %s to see which bounds are met, and vary store.status_interval or store.strategy to change that",
			lateWrites, lateness, alarmTime)
	}
}

// varies reports whether the value of n depends on the variant or on the seed.
func varies(n ast.Node) bool {
	return slices.ContainsFunc(items(n), func(item ast.Node) bool {
		text := Field{Value: item}.Text()
		return strings.Contains(text, "${") || strings.Contains(text, "swarm(")
	})
}

package scenario

import (
	"slices"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"hearsay/gossip"
	"hearsay/node/profile"
	"hearsay/sim"
)

// This file has the settings and metrics that compare gossip strategies, and those about the
// propagation bound.

// The metrics about the propagation bound.
const (
	lateWrites = "late_writes"
	lateness   = "lateness"
	alarmTime  = "alarm_time"
)

// strategy reads store.strategy and store.fanout.
func (r *reader) strategy(s *storeSpec, cfg *sim.Config) {
	cfg.Strategy, _ = gossip.ParseStrategy(r.choice(s.Strategy, gossip.StrategyNames()...)) // choice reports a wrong name
	cfg.Fanout = int(r.number(s.Fanout, whole, 0, 1, sim.MaxNodes))
	if s.Fanout != nil && cfg.Strategy != gossip.Epidemic && !varies(s.Strategy) {
		r.note(s.Fanout, "store.fanout has no effect under the strategy %v: set store.strategy to epidemic", cfg.Strategy)
	}
}

// measureBound makes a case that asks about late writes count them instead of failing at the first one.
// It warns about a file that varies the bound but cannot see any effect of that.
func (r *reader) measureBound(s *storeSpec, c *Case) {
	asks := func(subjects ...string) bool {
		return slices.ContainsFunc(c.Asserts, func(a Assertion) bool { return slices.Contains(subjects, a.Subject) })
	}
	c.Config.MeasureBound = asks(lateWrites, lateness)
	if varies(s.Bound) && c.Config.Profile == profile.Fast && !asks(lateWrites, lateness, alarmTime) {
		r.note(s.Bound, "store.bound is a target and does not change how writes travel, so its values give the same traffic and staleness: "+
			"measure %s, %s or %s to see which bounds are met, and vary store.status_interval or store.strategy to change that", lateWrites, lateness, alarmTime)
	}
}

// varies reports whether the value of n depends on the variant or on the seed.
func varies(n ast.Node) bool {
	return n != nil && (strings.Contains(n.String(), "${") || strings.Contains(n.String(), "swarm("))
}

// perWrite returns a metric that divides a count by the number of writes that nodes accepted.
func perWrite(count func(*sim.Spread) uint64) func(*Run, *Assertion) (int64, uint64) {
	return func(r *Run, _ *Assertion) (int64, uint64) {
		writes := r.Result.Stats.Count("write_accepted")
		return int64(count(&r.Result.Stats.Spread) * 1000 / max(writes, 1)), writes
	}
}

// residue returns the mean fraction of all nodes that no push of a write reached.
func (r *Run) residue(*Assertion) (int64, uint64) {
	writes := r.Result.Stats.Count("write_accepted")
	all, reached := writes*uint64(r.Result.Config.Nodes), writes+r.Result.Stats.Spread.Pushed
	return int64((all - min(reached, all)) * 1_000_000 / max(all, 1)), writes
}

// timeToReach returns a quantile of the time until the fraction a.Reach of the nodes had a write.
func (r *Run) timeToReach(a *Assertion) (int64, uint64) {
	nodes := (int64(r.Result.Config.Nodes)*a.Reach + 999_999) / 1_000_000
	times := r.History.TimesToReach(int(nodes))
	return times.Quantile(uint64(a.Permille)), times.Count()
}

func (r *Run) lateWrites(*Assertion) (int64, uint64) {
	s := &r.Result.Stats
	return int64(s.Late.Count()), s.ReachedAll.Count()
}

// lateness returns a quantile of the time by which the late writes exceeded the bound. It is 0 if no
// write was late.
func (r *Run) lateness(a *Assertion) (int64, uint64) {
	s := &r.Result.Stats
	return int64(s.Late.Quantile(a.Permille)), s.ReachedAll.Count()
}

// alarmTime returns the mean fraction of the run for which a node reported that it exceeds the bound.
func (r *Run) alarmTime(*Assertion) (int64, uint64) {
	cfg := &r.Result.Config
	if r.Result.At < cfg.For { // the run has ended early, at a violation
		return 0, 0
	}
	perNode := r.Result.Stats.AlarmTime.Microseconds() / int64(cfg.Nodes)
	return perNode * 1_000_000 / max((cfg.For-cfg.Warmup).Microseconds(), 1), uint64(cfg.Nodes)
}

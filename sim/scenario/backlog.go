package scenario

import (
	"hearsay/sim/consistency"
	"hearsay/sim/internal/backlog"
)

// linkMetrics compare how a backlog crosses the links between regions with what an ideal link would
// achieve.
var linkMetrics = []metric{{
	name: "drain_time", label: "Time to drain a backlog", scale: times,
	needs: idealLinks, fields: periodFields, missing: neverArrived,
	measure: func(r *Run, a *Assertion) consistency.Statistic {
		b := r.links.Replay(r.period(a))
		return drainCost(b, int64(b.Drain))
	},
}, {
	name: "ideal_drain_time", label: "Time to drain a backlog on an ideal link", scale: times, needs: idealLinks, fields: periodFields,
	measure: func(r *Run, a *Assertion) consistency.Statistic {
		b := r.links.Replay(r.period(a))
		return consistency.Exactly(int64(b.Ideal), b.Crossings)
	},
}, {
	name: drainRatio, label: "Drain time relative to an ideal link", scale: ratios,
	needs: idealLinks, fields: "grace " + periodFields, missing: neverArrived,
	measure: func(r *Run, a *Assertion) consistency.Statistic {
		b := r.links.Replay(r.period(a))
		if b.Ideal == 0 {
			return consistency.Statistic{}
		}
		return drainCost(b, int64(max(b.Drain-a.Grace, 0)*thousand/b.Ideal))
	},
}, {
	name: "wan_bytes_ratio", label: "WAN bytes sent per byte needed", scale: ratios,
	needs: idealLinks, fields: periodFields, missing: neverArrived,
	measure: func(r *Run, a *Assertion) consistency.Statistic {
		b := r.links.Delivered(r.period(a))
		return drainCost(b, int64(r.increase(a, wanBytes))*thousand/max(b.NeededBytes, 1))
	},
}}

// drainCost returns a cost of draining b. If b never drained, that is only a lower bound, because a
// run that gives up early would otherwise look thrifty.
func drainCost(b backlog.Result, cost int64) consistency.Statistic {
	if b.Undelivered == 0 {
		return consistency.Exactly(cost, b.Crossings)
	}
	return consistency.Statistic{Value: cost, Of: b.Crossings, Missing: b.Undelivered, Worst: consistency.Infinite, Censored: true}
}

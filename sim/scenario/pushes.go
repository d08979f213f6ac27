package scenario

import (
	"slices"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// pushMetrics describe the pushes of the gossip strategy alone, without the repair underneath it. A
// period selects the writes that were accepted in it, whenever their pushes arrive.
var pushMetrics = []metric{{
	name: "residue", label: "Nodes that no push reaches", scale: shares,
	needs: receipts, fields: periodFields, measure: (*Run).residue,
}, {
	name: "push_time", label: "Time until pushes reach {nodes}", scale: times,
	needs: receipts, fields: "nodes quantile " + periodFields, missing: "never got that far", measure: (*Run).pushTime,
}, {
	name: "push_redundancy", label: "Repeated pushes per useful one", scale: ratios,
	needs: receipts, fields: periodFields, measure: (*Run).pushRedundancy,
}}

func (r *Run) pushedWrites(a *Assertion) []sim.PushedWrite {
	from, to := r.period(a)
	return slices.DeleteFunc(slices.Clone(r.Result.Writes), func(w sim.PushedWrite) bool { return w.At < from || w.At >= to })
}

// residue returns the fraction of the live nodes that no push of a write reached.
func (r *Run) residue(a *Assertion) consistency.Statistic {
	var missed, all uint64
	writes := r.pushedWrites(a)
	for _, w := range writes {
		missed += uint64(w.Nodes - len(w.Reached))
		all += uint64(w.Nodes)
	}
	return consistency.Exactly(consistency.Fraction(missed, all).Value, uint64(len(writes)))
}

// pushTime returns a quantile of the time until pushes had brought a write to the fraction a.Reach
// of the live nodes.
func (r *Run) pushTime(a *Assertion) consistency.Statistic {
	var took consistency.Samples
	for _, w := range r.pushedWrites(a) {
		nodes := int((int64(w.Nodes)*a.reach() + million - 1) / million) // rounded up
		if nodes <= len(w.Reached) {
			took.Add(int64(w.Reached[max(nodes, 1)-1]))
		} else {
			took.AddMissing(int64(r.Result.At - w.At))
		}
	}
	return took.Quantile(a.quantile())
}

// pushRedundancy returns the relative message redundancy of Leitão, Pereira and Rodrigues,
// "Epidemic Broadcast Trees", SRDS 2007. It is only a lower bound if the strategy was still pushing
// at the end.
func (r *Run) pushRedundancy(a *Assertion) consistency.Statistic {
	var repeats, useful int64
	for _, w := range r.pushedWrites(a) {
		repeats += int64(w.Repeats)
		useful += int64(len(w.Reached) - 1)
	}
	s := consistency.Exactly(repeats*thousand/max(useful, 1), uint64(useful))
	if r.Result.StillPushing {
		s.Censored = true
		s.Worst = consistency.Infinite
	}
	return s
}

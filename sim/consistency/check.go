package consistency

import "slices"

// A Report holds all findings and measurements of a history.
type Report struct {
	Findings     []Finding // one for each property, in a fixed order
	Staleness    Staleness
	Availability []RegionAvailability
	Refusals     []Refusal // the most frequent first
	// Untested is "no reads" or "no writes" if the history cannot show in which order clients see
	// writes.
	Untested string
}

// Check checks every property on h and measures staleness and availability.
func Check(h *History, o Options) *Report { return h.Index(o).Check() }

// Check checks every property on the indexed history and measures staleness and availability.
func (x *Index) Check() *Report {
	r := &Report{Staleness: x.Staleness()}
	var available Finding
	r.Availability, r.Refusals, available = x.Availability()
	_, lost := x.LostUpdates()
	r.Findings = slices.Concat(
		[]Finding{x.ThinAir()},
		x.Sessions(),
		x.ResponseClaims(),
		[]Finding{x.BoundedStaleness()},
		x.Order(),
		[]Finding{lost},
		x.Replicas(),
		[]Finding{x.Resurrection()},
		x.Clock(),
		[]Finding{available},
	)
	r.Untested = x.untested()
	return r
}

// Tested reports whether the history could have shown a violation of p. The order in which clients
// see writes needs both reads and writes, although a violation without them still counts.
func (r *Report) Tested(p Property) bool {
	f := r.Finding(p)
	if !f.Holds() {
		return true
	}
	needsBoth := slices.Contains(orderingProperties(), p) && p != NoLWWInversion
	return f.Checked > 0 && (r.Untested == "" || !needsBoth)
}

// untested returns the value of Report.Untested.
func (x *Index) untested() string {
	switch {
	case !x.hasRead():
		return "no reads"
	case len(x.versions) == len(x.h.keys.values): // each key has only the slot for its absence
		return "no writes"
	}
	return ""
}

// hasRead reports whether the scope has a read that the checks examine.
func (x *Index) hasRead() bool {
	for i, op := range x.selected {
		if !op.Kind.IsWrite() && x.slot[i] != none {
			return true
		}
	}
	return false
}

// Finding returns the finding for p, or nil if p is not a known property.
func (r *Report) Finding(p Property) *Finding {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Property == p }); i >= 0 {
		return &r.Findings[i]
	}
	return nil
}

// WhyUnchecked explains why the check of p found nothing to examine. Use it if Report.Tested is
// false.
func (o *Options) WhyUnchecked(p Property) string {
	switch p {
	case Linearizable, Causal, ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads:
		return "no read was examined, or nothing was written"
	case Convergence:
		return "no key was written, or the run ended before the replicas converged"
	case NoLostAckedWrite:
		return "no write was acknowledged, or the run ended before the replicas converged"
	case NoResurrection:
		if o.Grace > 0 {
			return "no read began more than " + formatDuration(int64(o.Grace)) + " after a delete of its key"
		}
		return "no deleted key was read after the replicas had converged"
	case NoLostUpdates:
		return "no client read a key and then put it"
	case CausalSnapshot:
		return "no session listed keys; lists on real nodes show no versions, so only simulated ones can be checked"
	case MonotonicBookmarks:
		return "no operation had a bookmark"
	case RegionReadYourWrites:
		return "no read claimed to be consistent within its region"
	case HonestStaleness:
		if len(o.SkewedNodes) > 0 {
			return "the guarantee does not cover runs with clock faults"
		}
		return "no read stated its staleness"
	case NoLWWInversion, HLCMonotone, HLCBounded:
		return "no write was examined"
	case NoThinAirReads, BoundedStaleness:
		return "no read was examined"
	}
	return "no operation was examined"
}

// Implies returns the properties that p directly implies, following Viotti and Vukolić,
// "Consistency in Non-Transactional Distributed Storage Systems", 2016.
func (p Property) Implies() []Property {
	switch p {
	case Linearizable:
		return []Property{Causal, NoLWWInversion}
	case Causal:
		return []Property{ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads}
	}
	return nil
}

// orderingProperties returns the properties from which Report.Level chooses. Each comes before the
// ones that it implies.
func orderingProperties() []Property {
	return []Property{Linearizable, Causal, NoLWWInversion, MonotonicWrites, WritesFollowReads, ReadYourWrites, MonotonicReads}
}

// Level returns the strongest client-side properties that were checked and hold. It omits any
// property that another one in the result implies.
func (r *Report) Level() []Property {
	if r.Untested != "" {
		return nil
	}
	var level []Property
	implied := map[Property]bool{}
	for _, p := range orderingProperties() {
		if !implied[p] {
			if f := r.Finding(p); !f.Holds() || f.Checked == 0 {
				continue
			}
			level = append(level, p)
		}
		for _, q := range p.Implies() {
			implied[q] = true
		}
	}
	return level
}

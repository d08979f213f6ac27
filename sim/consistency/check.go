package consistency

import "slices"

// A Report holds all findings and measurements of a history.
type Report struct {
	Findings             []Finding // one for each property, in a fixed order
	Staleness            Staleness
	PropagationLatencies []PropagationLatency
	Availability         []RegionAvailability
	Refusals             []Refusal        // the most frequent first
	OperationLatencies   [kinds]Histogram // until the answer, in nanoseconds, by kind
	Readiness            Histogram        // until a node first answered, in nanoseconds
}

// Check runs every check.
func Check(h *History, o Options) *Report {
	x := h.Index(o)
	r := &Report{PropagationLatencies: x.PropagationLatencies(), OperationLatencies: x.OperationLatencies(), Readiness: x.Readiness()}
	var bounded, available Finding
	r.Staleness, bounded = x.Staleness()
	r.Availability, r.Refusals, available = x.Availability()
	r.Findings = slices.Concat([]Finding{x.ThinAir()}, x.Sessions(), x.AnswerClaims(), []Finding{bounded},
		x.Order(), x.Replicas(), []Finding{x.Resurrection()}, x.Clock(), []Finding{available})
	return r
}

// Finding returns the finding for p, or nil.
func (r *Report) Finding(p Property) *Finding {
	if i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Property == p }); i >= 0 {
		return &r.Findings[i]
	}
	return nil
}

// Implies returns the properties that p implies, after Viotti and Vukolić, "Consistency in
// Non-Transactional Distributed Storage Systems", 2016.
func (p Property) Implies() []Property {
	switch p {
	case Linearizable:
		return []Property{Causal, LWWInversion}
	case Causal:
		return []Property{ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads}
	}
	return nil
}

// Level returns the strongest client-side properties that hold, without those that others imply.
func (r *Report) Level() []Property {
	var level []Property
	implied := map[Property]bool{}
	for _, p := range [...]Property{Linearizable, Causal, LWWInversion, MonotonicWrites, WritesFollowReads, ReadYourWrites, MonotonicReads} {
		if !implied[p] {
			if !r.Finding(p).Holds() {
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

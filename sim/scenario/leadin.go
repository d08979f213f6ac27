package scenario

import (
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/yamlfile"
)

// A profile hides nothing at first, because its caches are empty and no write is recent. A run of
// the default length therefore has a lead-in: its warmup is longer, and its generated clients begin
// that much before the end of the warmup. No metric counts those requests. A run of any length has
// a lead-in for a lag that its seed draws; see lag.go.

// neededLeadIn returns the length of the lead-in. All variants get the same one, so that their
// seeds send the same requests.
func (f *File) neededLeadIn() (needed time.Duration) {
	for _, v := range f.declared {
		r := previewReader(v, f.declared)
		s := r.selectWorkloads(&f.spec)
		needed = max(needed, r.neededByLags(s))
		for _, n := range r.generatedWorkloads(s) {
			if s.Time.Run == nil && yamlfile.Lookup(n, "from") == nil && yamlfile.Lookup(n, "until") == nil {
				needed = max(needed, min(r.cachedFor(s, n)+r.withheldFor(s, n), r.steadyLimit(s)))
			}
		}
	}
	return needed
}

// leadsIn reports whether a workload takes part in the lead-in. One with times of its own does not.
func (s *workloadSpec) leadsIn() bool { return s.Replay == nil && s.From == nil && s.Until == nil }

// MeasuredFrom returns the time before which operations only fill the store and its caches, or 0 if
// c has no such operations.
func (c *Case) MeasuredFrom() time.Duration {
	beginsEarly := func(w sim.Workload) bool { return w.Begin < c.Config.Warmup }
	if c.Scenario != "" && slices.ContainsFunc(c.Config.Workloads, beginsEarly) {
		return c.Config.Warmup
	}
	return c.preloadEnd()
}

package live

import (
	"cmp"
	"slices"
	"time"

	"hearsay/cmd/internal/containers"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

// A Preview says what a target would do with one variant of a scenario.
type Preview struct {
	Variant string   `json:"variant,omitempty"`
	Faults  []string `json:"faults"`
	Support
}

// Preview describes the run of a case, which it leaves unchanged. It refuses what the run would
// refuse.
func (s *Survey) Preview(original *scenario.Case) Preview {
	c := new(*original)
	p := Preview{Variant: c.Variant.String(), Faults: []string{}}
	trial := *s
	if s.cluster != nil {
		trial.cluster = new(*s.cluster) // Fit reorders its nodes
	}
	p.Support, _ = trial.adapt(c)
	p.Refused = append([]string{}, p.Refused...) // empty lists must not be null in JSON
	p.Differs = append([]string{}, p.Differs...)
	names := c.Config.NodeIDs()
	for _, f := range joinDirections(c.Config.Faults) {
		f.At -= c.Config.Warmup
		text := f.Describe(names)
		if s.target.RealFaults {
			text += " (" + cmp.Or(containers.Mechanism(f.Spec), "emulated") + ")"
		}
		p.Faults = append(p.Faults, text)
	}
	return p
}

// Phase says what a run of c is doing at the time now. It returns "" while the run follows its
// schedule of faults.
func (t *Target) Phase(c *scenario.Case, now time.Duration) string {
	switch disturbance := t.disturbance.Load(); {
	case disturbance != nil:
		return "not checked: " + *disturbance
	case now < c.Config.Warmup:
		return "warming up"
	case t.Application != nil && now == c.Config.Warmup:
		return "waiting for the command's first request"
	case t.Application != nil && now >= c.Config.For:
		return "the faults are over, waiting for the command and the replicas"
	case now >= c.Config.For:
		return "comparing the replicas"
	}
	return ""
}

// joinDirections returns faults for display. A scenario's fault on a link in both directions is two
// consecutive faults, which become one between two groups.
func joinDirections(faults []sim.Fault) (joined []sim.Fault) {
	for _, f := range faults {
		if len(joined) > 0 && len(f.From) > 0 {
			last := &joined[len(joined)-1]
			alike := last.Spec == f.Spec && last.At == f.At && last.For == f.For
			if alike && slices.Equal(last.From, f.To) && slices.Equal(last.To, f.From) {
				last.Groups = [][]int{last.From, last.To}
				last.From = nil
				last.To = nil
				continue
			}
		}
		joined = append(joined, f)
	}
	return joined
}

package scenario

import (
	"testing"

	"hearsay/sim"
)

func TestOnlyExperimentsTrustEncodings(t *testing.T) {
	const text = "scenario: v1\nname: short\ntime: {run: 1s}\ntopology: {regions: [{id: fra, nodes: 3}]}\n"
	c := sim.Must(sim.Must(Parse([]byte(text))).CaseWith(nil, 1))
	noisy := *c
	noisy.Config.Noise = true
	for name, tt := range map[string]struct {
		c    *Case
		want bool
	}{
		"an experiment":    {c, true},
		"a run with noise": {&noisy, false},
		"a search":         {c.forSearch(c.Config), false},
		"a plan":           {sim.Must(NewPlan(c.Config, text, nil).Case()), false},
	} {
		if got := tt.c.hooks().TrustEncodings; got != tt.want {
			t.Errorf("%s has TrustEncodings = %v, want %v", name, got, tt.want)
		}
	}
}

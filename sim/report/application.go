package report

import (
	"fmt"
	"slices"
	"strings"

	"hearsay/sim/consistency/application"
	"hearsay/sim/scenario"
)

// An ApplicationRun is what a user's command observed in one run.
type ApplicationRun struct {
	Seed    uint64           `json:"seed"`
	Variant scenario.Variant `json:"variant,omitempty"`
	*application.Result
}

// addApplication keeps one run of each variant: the first in which the command did not pass, or
// else the first of all.
func (t *tally) addApplication(run *Run) {
	if run.Application == nil {
		return
	}
	one := ApplicationRun{Seed: run.Seed, Variant: run.Variant, Result: run.Application}
	i := slices.IndexFunc(t.applications, func(a ApplicationRun) bool { return slices.Equal(a.Variant, run.Variant) })
	switch {
	case i < 0:
		t.applications = append(t.applications, one)
	case t.applications[i].Passed && !one.Passed:
		t.applications[i] = one
	}
}

// applicationLines describes s.Applications for a terminal.
func (s *Summary) applicationLines() []string {
	var sections []string
	for _, a := range s.Applications {
		heading := ""
		if s.Runs > 1 {
			heading = strings.TrimSuffix(fmt.Sprintf("Seed %d, %v", a.Seed, a.Variant), ", ") + ":\n"
		}
		sections = append(sections, heading+a.Result.String())
	}
	if sections == nil {
		return nil
	}
	return strings.Split(strings.TrimSuffix(strings.Join(sections, "\n"), "\n"), "\n")
}

package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hearsay/sim/scenario"
)

// A Check is the result of an assertion over all runs to which it applies.
type Check struct {
	Label     string `json:"label"`
	Assertion string `json:"assertion"` // as in the scenario
	Status    Status `json:"status"`
	// Missing is set for a "sometimes" assertion that held in no run, although all seeds were run.
	Missing bool `json:"missing,omitempty"`
	// Result has the numbers behind the status, or the reason why nothing was checked.
	Result string `json:"result,omitempty"`
	// FailsIn names the variants in which the assertion fails, unless it fails in all of them.
	FailsIn []string `json:"fails_in,omitempty"`
	First   string   `json:"first,omitempty"` // describes the first violation
	Note    string   `json:"note,omitempty"`  // see scenario.Verdict
}

// A Status says whether an assertion holds.
type Status string

// A "sometimes" assertion is either Holds, NotSeen or NotChecked.
const (
	Holds      Status = "holds"
	Fails      Status = "fails"
	NotSeen    Status = "not seen"
	NotChecked Status = "not checked"
)

// A checkTally accumulates the verdicts of one assertion.
type checkTally struct {
	first              Verdict
	failure, unchecked *Verdict // the first of each
	runs, held, failed int
	cases, violations  uint64
	firstViolation     string
	variants, failsIn  []string
	heldIn             map[string]bool       // by variant
	vacuousIn          map[string]vacuousRun // the first of each variant
}

// A vacuousRun is a run that could not have failed an assertion.
type vacuousRun struct {
	run     *Run
	verdict *Verdict
}

// isUntestedIn reports whether a variant lacks a seed that could have failed the assertion. One is
// enough, because it would have failed the whole scenario.
func (c *checkTally) isUntestedIn(variant string) bool {
	return c.vacuousIn[variant].run != nil && !c.heldIn[variant] && !slices.Contains(c.failsIn, variant)
}

func (c *checkTally) add(v *Verdict, run *Run) {
	c.runs++
	c.cases += v.Checked
	c.violations += v.Broken
	c.firstViolation = cmp.Or(c.firstViolation, v.First)
	variant := run.Variant.String()
	if !slices.Contains(c.variants, variant) {
		c.variants = append(c.variants, variant)
	}
	switch {
	case v.Holds:
		c.held++
		c.heldIn[variant] = true
	case v.Vacuous && v.Verb != string(scenario.Sometimes):
		c.vacuousIn[variant] = cmp.Or(c.vacuousIn[variant], vacuousRun{run: run, verdict: v})
	case v.Unchecked:
		c.unchecked = cmp.Or(c.unchecked, v)
	default:
		c.failed++
		c.failure = cmp.Or(c.failure, v)
		if !slices.Contains(c.failsIn, variant) {
			c.failsIn = append(c.failsIn, variant)
		}
	}
}

func (c *checkTally) result() Check {
	check := Check{Label: c.first.Label, Assertion: c.first.Text, Status: Holds}
	cases := fmt.Sprint(c.cases, " cases")
	if c.cases == 1 {
		cases = "1 case"
	}
	switch {
	case c.violations > 0:
		check.Result = fmt.Sprintf("violated in %d of %s", c.violations, cases)
		check.First = c.firstViolation
	case c.cases > 0:
		check.Result = "no violation in " + cases
	}
	unchecked := c.unchecked
	if i := slices.IndexFunc(c.variants, c.isUntestedIn); i >= 0 {
		unchecked = cmp.Or(unchecked, c.vacuousIn[c.variants[i]].verdict)
	}
	switch sometimes := c.first.Verb == string(scenario.Sometimes); {
	case sometimes && c.held > 0:
		if check.Result == "" && c.runs > 1 {
			check.Result = fmt.Sprintf("in %d of %d runs", c.held, c.runs)
		}
	case sometimes && c.failed > 0:
		check.Status = NotSeen
		check.Result = "did not happen"
	case c.failed > 0:
		check.Status = Fails
		check.Note = c.failure.Note
		if c.failure.Broken == 0 {
			check.Result = strings.TrimSuffix(c.failure.Message, "; "+c.failure.Note)
		}
		if c.runs > 1 {
			check.Result += fmt.Sprintf("; fails in %d of %d runs", c.failed, c.runs)
		}
		if len(c.failsIn) < len(c.variants) {
			check.FailsIn = c.failsIn
		}
	case unchecked != nil:
		check.Status = NotChecked
		check.Result = "not checked: " + unchecked.Message
		if c.held > 0 {
			check.Result = fmt.Sprintf("not checked in %d of %d runs: %s", c.runs-c.held, c.runs, unchecked.Message)
		}
	}
	return check
}

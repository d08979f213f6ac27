package report

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"

	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

// maxNotes limits Summary.Notes.
const maxNotes = 10

// A tally accumulates the summary. Its size does not depend on the number of seeds.
type tally struct {
	runs, failed     int
	disturbed        int  // runs without metrics
	replayed         bool // see Run.Replayed
	digest           string
	variants         []Variant
	metrics, others  metricTallies
	overTime, curves metricTallies
	units            map[string]string
	checks           []*checkTally
	notes            []string
	defaults         scenario.Defaults
	lateWrites       consistency.LateWrites // of lateRuns
	lateRuns         int                    // runs with late writes that deserve a note
	denied           string                 // the first fault that was refused
	applications     []ApplicationRun
	worst            *Run
}

func (t *tally) add(run *Run) {
	variant := slices.IndexFunc(t.variants, func(v Variant) bool { return slices.Equal(v.Settings, run.Variant) })
	if variant < 0 {
		variant = len(t.variants)
		t.variants = append(t.variants, Variant{Settings: run.Variant, Transcript: run.Transcript, Faults: slices.Clone(run.Faults)})
	}
	t.variants[variant].add(run)
	t.units = run.Units
	t.defaults.Add(run.Defaults)
	t.replayed = run.Replayed
	t.runs++
	if run.Disturbed {
		t.disturbed++
	}
	t.addDigest(run.Digest)
	if run.Fails() {
		t.failed++
		if t.worst == nil || isMoreSevere(run, t.worst) {
			t.worst = run
		}
	}

	for _, m := range run.Measurements {
		t.others.add(m.Description, m, variant, run)
	}
	for _, m := range run.Curves {
		t.curves.add(m.Description, m, variant, run)
	}
	for _, v := range run.Verdicts {
		t.addMetric(&v, variant, run)
		if v.Verb == string(scenario.Measure) {
			continue
		}
		i := slices.IndexFunc(t.checks, func(c *checkTally) bool { return c.first.Text == v.Text })
		if i < 0 {
			i = len(t.checks)
			t.checks = append(t.checks, &checkTally{first: v, heldIn: map[string]bool{}, vacuousIn: map[string]vacuousRun{}})
		}
		t.checks[i].add(&v, run)
	}

	t.addApplication(run)
	if run.NotesLateWrites {
		t.lateWrites.Add(run.LateWrites)
		t.lateRuns++
	}
	for _, note := range run.Notes {
		t.note(note)
	}
	if len(run.Denied) > 0 {
		t.denied = cmp.Or(t.denied, run.Denied[0])
	}
}

// addDigest combines the digest of the latest run with those of the earlier ones. Real nodes have
// no digest.
func (t *tally) addDigest(digest string) {
	if t.runs == 1 || digest == "" {
		t.digest = digest
		return
	}
	h := fnv.New64a()
	fmt.Fprint(h, t.digest, digest)
	t.digest = fmt.Sprintf("%016x", h.Sum64())
}

// isMoreSevere compares two failed runs. A violated guarantee outweighs other failures with the
// same code.
func isMoreSevere(a, b *Run) bool {
	return a.Code < b.Code || (a.Outcome == outcomeSafety && b.Outcome != outcomeSafety)
}

func (v *Variant) add(run *Run) {
	v.Runs++
	if run.Vacuous {
		v.vacuous++
	}
	writes := run.FailedWrites
	v.writes.Of += writes.Of
	v.writes.Failed += writes.Failed
	v.writes.Unseen += writes.Unseen
	if writes.Failed > v.mostFailed {
		v.mostFailed = writes.Failed
		v.writes.Reason = writes.Reason
	}
	v.Faults = commonFaults(v.Faults, run.Faults)
}

// addMetric adds the measurements of v, if it is about a metric.
func (t *tally) addMetric(v *Verdict, variant int, run *Run) {
	if v.Metric == "" {
		return
	}
	tallies := &t.metrics
	mayHaveGaps := false
	if v.isOverTime() {
		tallies = &t.overTime
		mayHaveGaps = slices.ContainsFunc(v.Measurements, func(m scenario.Measurement) bool { return m.Of > 0 })
	}
	for _, m := range v.Measurements {
		tallies.add(v.Metric, m, variant, run)
		if m.Of == 0 && !mayHaveGaps {
			t.note(fmt.Sprintf("%q has values that were not measured: %s", v.Metric, m.NotMeasured))
		}
	}
}

func (t *tally) note(text string) {
	if len(t.notes) < maxNotes && !slices.Contains(t.notes, text) {
		t.notes = append(t.notes, text)
	}
}

// lateNote returns a single note about the late writes of all runs, or nil if there were none.
func (t *tally) lateNote() []string {
	switch {
	case t.lateRuns == 0:
		return nil
	case t.runs == 1:
		return []string{t.lateWrites.String()}
	}
	return []string{fmt.Sprintf("in %d of the %d runs, a total of %v", t.lateRuns, t.runs, t.lateWrites)}
}

// failedWritesNote returns a single note if over a tenth of the writes of some variant failed
// without showing in its results, and otherwise nil.
func (t *tally) failedWritesNote() []string {
	const parts = 10
	if !slices.ContainsFunc(t.variants, func(v Variant) bool { return v.writes.Unseen > v.writes.Of/parts }) {
		return nil
	}
	affected := slices.DeleteFunc(slices.Clone(t.variants), func(v Variant) bool { return v.writes.Failed <= v.writes.Of/parts })
	share := func(v Variant) float64 { return float64(v.writes.Failed) / float64(v.writes.Of) }
	worst := slices.MaxFunc(affected, func(a, b Variant) int { return cmp.Compare(share(a), share(b)) })
	note := formatEstimate(share(worst), nil, "share") + " of the writes failed"
	if len(t.variants) > 1 {
		note += " with " + worst.Settings.String()
	}
	if len(affected) > 1 {
		note += fmt.Sprintf(", the worst of %d such variants", len(affected))
	}
	return []string{note + ", which can make other results look better; the commonest reason was: " + worst.writes.Reason.Error()}
}

// Summarize sets r.Summary from the runs that have been added, and returns it.
func (r *Report) Summarize() *Summary {
	t := &r.tally
	s := &Summary{
		Name:         r.Name,
		Question:     r.Question,
		Runs:         t.runs,
		Failed:       t.failed,
		Digest:       t.digest,
		Variants:     t.describedVariants(),
		Metrics:      t.metrics.estimates(t.variants),
		Others:       t.others.estimates(t.variants),
		OverTime:     t.overTime.estimates(t.variants),
		Curves:       slices.DeleteFunc(t.curves.estimates(t.variants), Metric.hasNoEstimate),
		Units:        t.units,
		Defaults:     t.defaults.Sentence(),
		Checks:       []Check{},
		Notes:        slices.Concat(t.failedWritesNote(), t.lateNote(), t.notes),
		Applications: t.applications,
		Incomplete:   r.Incomplete,
		scenario:     r.Scenario,
	}
	hasMetrics := len(s.Metrics) > 0 || len(s.OverTime) > 0
	if t.denied != "" && r.Scenario != "" { // among random faults, refused ones are normal
		s.Notes = append(s.Notes, "not every fault took place, and --verbose lists which; the first was "+t.denied)
	}

	hasAssertions := false // whether there is an assertion other than the contract
	missing := false
	for _, c := range t.checks {
		check := c.result()
		check.Missing = c.first.Verb == string(scenario.Sometimes) && check.Status != Holds && !r.SomeSeeds && r.Incomplete == nil
		s.Checks = append(s.Checks, check)
		hasAssertions = hasAssertions || c.first.Subject != scenario.Contract
		missing = missing || check.Missing
	}
	untested, untestedRuns := t.untestedVariants()
	s.Failed += untestedRuns
	switch {
	case t.worst != nil:
		s.Outcome = t.worst.Outcome
		s.Code = t.worst.Code
		s.Failure = newFailedRun(t.worst)
	case s.Incomplete != nil:
		s.Outcome = outcomeUnchecked
		s.Code = scenario.Coverage
	case untested != nil:
		s.Outcome = outcomeUnchecked
		s.Code = scenario.Coverage
		s.Failure = untested
	case missing:
		s.Outcome = outcomeMissing
		s.Code = scenario.Coverage
	case !hasAssertions && (hasMetrics || len(s.Checks) == 0):
		s.Outcome = outcomeMeasured
	default:
		s.Outcome = outcomePassed
	}
	if s.Incomplete != nil && s.Incomplete.Reason == "" {
		s.Code = scenario.Interrupted
	}

	s.Others = slices.DeleteFunc(s.Others, func(m Metric) bool { return t.metrics.byKey[m.key()] != nil })
	if !hasAssertions && !hasMetrics {
		s.Metrics = s.Others
		s.Others = nil
	}
	s.Verdict = s.verdict()
	s.Basis = s.basis(t.runs-t.disturbed, r.Scenario != "" && !r.SomeSeeds)
	if s.hasDifferences() {
		s.Basis += " A difference is the second variant minus the first, under the same seed."
	}
	if t.replayed && t.runs > len(t.variants) {
		s.Basis += " All seeds replay the same log, so the intervals do not cover other traffic."
	}
	r.Summary = s
	return s
}

// describedVariants returns the variants, each of whose transcripts says if it is one of several.
func (t *tally) describedVariants() []Variant {
	all := slices.Clone(t.variants)
	for i, v := range all {
		if v.Transcript != nil && v.Runs > 1 {
			const note = "These are the steps of the first of %d seeds. To count a result in all seeds, give its step an outcome."
			all[i].Transcript = append(slices.Clone(v.Transcript), fmt.Sprintf(note, v.Runs))
		}
	}
	return all
}

// untestedVariants finds the variants in which no seed could have failed some assertion. It returns
// their first run, or nil, and the number of their runs that do not count as failed yet.
func (t *tally) untestedVariants() (first *FailedRun, runs int) {
	for _, v := range t.variants {
		name := v.Settings.String()
		i := slices.IndexFunc(t.checks, func(c *checkTally) bool { return c.isUntestedIn(name) })
		if i < 0 {
			continue
		}
		runs += v.vacuous
		if first == nil {
			vacuous := t.checks[i].vacuousIn[name]
			first = newFailedRun(vacuous.run)
			first.Message = fmt.Sprintf("Not checked: %s: %s", vacuous.verdict.Text, vacuous.verdict.Message)
		}
	}
	return first, runs
}

func newFailedRun(run *Run) *FailedRun {
	f := &FailedRun{Seed: run.Seed, Variant: run.Variant, Message: run.Message, Replay: run.Replay}
	for _, v := range run.Verdicts {
		if f.Message == "" && v.Verb != string(scenario.Sometimes) && !v.Holds && !v.Unchecked {
			f.Message = v.Label + ", but was " + v.Message
		}
	}
	if e := run.Failure; e != nil && !e.Expected {
		f.Explanation = e.Sentence
		f.Size = e.Size
		f.ReplayShrunk = e.Replay
	}
	return f
}

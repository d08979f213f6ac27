package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/sim/explain"
	"hearsay/sim/explore"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

func newSimExplain() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain PLAN",
		Short: "Explain why a plan fails, and when that became unavoidable",
		Long: `Explain in a sentence why a plan fails, which is a run saved by 'hearsay sim explore'. A diagram
of the messages goes to the plan's folder.

Then find out when the failure became unavoidable. The same clients and faults run many
times, with other random delays from a certain moment on. The cause is just before the
first moment from which all runs fail. This takes up to --timeout.`,
		Example: `  hearsay sim run sim/scenarios/correction-gets-undone.yaml --seed 1 --variant token=none --report out/correction-gets-undone.html
  hearsay sim explain out/correction-gets-undone-data/monotonic_writes-seed-1-none/plan.yaml`,
	}
	o := defaultChances()
	cmd.Flags().IntVar(&o.Runs, "runs", o.Runs, "number of runs for each of 12 moments, or 0 to skip this")
	limit := cmd.Flags().Duration("timeout", time.Minute, "longest search for the moment")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if o.Runs < 0 || *limit <= 0 {
			return usageError("--timeout must be above 0, --runs at least 0")
		}
		_, c, err := readPlan(files[0])
		if err != nil {
			return err
		}
		dir := filepath.Dir(files[0])
		story, err := saveStory(c, dir)
		if err != nil {
			return fmt.Errorf("%s: %w", files[0], err)
		}
		explained := planExplanation{explanationReport: newExplanationReport(story, dir)}
		if outputFormat(cmd) == "text" { // the rest takes up to a minute
			fmt.Fprintln(cmd.OutOrStdout(), explained.explanationReport)
		}
		if o.Runs > 0 {
			err = explained.findTurningPoint(cmd, c, story, o, *limit)
		}
		return errors.Join(printResult(cmd, explained), err)
	}
	return cmd
}

type planExplanation struct {
	explanationReport
	TurningPoint   string                  `json:"decided,omitempty"`
	FailureChances []explain.FailureChance `json:"chances,omitempty"`
}

// String returns only the turning point, because the rest is printed before.
func (e planExplanation) String() string {
	if e.TurningPoint == "" {
		return ""
	}
	return fmt.Sprintf("\n%s\n\nhow often it fails with other random delays from then on:\n%s", e.TurningPoint, strings.TrimSuffix(explain.PlotChances(e.FailureChances), "\n"))
}

type explanationReport struct {
	Explanation string `json:"sentence,omitempty"`
	Diagram     string `json:"diagram,omitempty"`
}

func newExplanationReport(s *explain.Explanation, dir string) explanationReport {
	return explanationReport{s.Sentence, filepath.Join(dir, diagramName)}
}

func (s explanationReport) String() string {
	return fmt.Sprintf("%s\ndiagram: %s", s.Explanation, s.Diagram)
}

func (e *planExplanation) findTurningPoint(cmd *cobra.Command, c *scenario.Case, story *explain.Explanation, o explain.Options, limit time.Duration) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	timed, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	tick := newTicker(cmd)
	o.Stop = func() bool { return timed.Err() != nil }
	o.Progress = func(moments int) { tick("%d of %d moments", moments, o.Moments) }
	chances := explain.FailureChances(c, story, o)
	switch {
	case ctx.Err() != nil:
		return &exitError{exitInterrupted, fmt.Errorf("interrupted after %d of %d moments, before the search had a result", len(chances), o.Moments)}
	case chances == nil:
		return fmt.Errorf("the search had no result, because %d runs take longer than %v; set a longer --timeout, or fewer --runs", 2*o.Runs, limit)
	case o.Stop():
		fmt.Fprintf(cmd.ErrOrStderr(), "Stopped after %v and %d moments. A longer --timeout gives a more precise result.\n", limit, len(chances))
	}
	e.TurningPoint, e.FailureChances = explain.TurningPoint(chances), chances
	return nil
}

// The files of a failed run: its plan and a diagram.
const (
	planName    = "plan.yaml"
	diagramName = "diagram.svg"
)

// A savedFailure is the smallest reproduction of a failure, with its files in a folder.
type savedFailure struct {
	plan   string // path
	replay string // command
	least  scenario.Case
	story  *explain.Explanation // nil for a panic or a nondeterministic run
}

// saveFailure writes a plan, a test and a diagram to a new folder in keep.
func saveFailure(f *explore.Failure, keep string) (*savedFailure, error) {
	name := fmt.Sprintf("%s-seed-%d", f.Shrunk.Failure, f.Seed)
	for _, s := range f.Case.Variant {
		name += "-" + strings.ReplaceAll(s.Value, "/", "-")
	}
	dir := filepath.Join(keep, name)
	text, planErr := f.Plan.Text()
	test, testErr := f.Plan.Test(fmt.Sprintf("Seed%d", f.Seed))
	path := filepath.Join(dir, planName)
	s := &savedFailure{plan: path, replay: hints("hearsay sim replay " + quoted(path)), least: *f.Case}
	s.least.Config = f.Shrunk.Config
	err := errors.Join(planErr, testErr,
		os.MkdirAll(dir, 0o755),
		os.WriteFile(path, text, 0o644),
		os.WriteFile(filepath.Join(dir, fmt.Sprintf("seed_%d_test.go", f.Seed)), test, 0o644),
	)
	if code := scenario.FailureCode(f.Shrunk.Failure); err != nil || code == scenario.Crashed || code == scenario.Nondeterministic {
		return s, err
	}
	s.story, err = saveStory(&s.least, dir)
	return s, err
}

// saveStory also writes the diagram to dir. Times count from the start of the workload.
func saveStory(c *scenario.Case, dir string) (*explain.Explanation, error) {
	var begin time.Duration
	if len(c.Config.Workloads) > 0 {
		begin = c.Config.Workloads[0].Begin
	}
	story, err := explain.Explain(c, begin)
	if err != nil {
		return nil, err
	}
	return story, os.WriteFile(filepath.Join(dir, diagramName), story.Diagram, 0o644)
}

// Limits for the explanation of a failure in a report.
const (
	maxExplained = 3 // kinds of failures
	failureTime  = time.Minute
	exampleTime  = 10 * time.Second // for an expected violation
	failureRuns  = 2000             // to shrink it
)

// defaultChances are the runs that show when a failure became unavoidable.
func defaultChances() explain.Options {
	return explain.Options{Runs: 50, Moments: 12, Jobs: runtime.NumCPU()}
}

// failureKind returns how a run fails, as scenario.Case.Fails names it.
func failureKind(run *scenario.Run) string {
	if v := run.Result.Violation; v != nil {
		return v.Invariant
	}
	if v := run.Failed(); v != nil {
		return v.Assertion.Subject
	}
	return ""
}

// explain shrinks the failure of c, saves it with the report, and explains it. It returns nil
// if c does not fail.
func (t *reporter) explain(ctx context.Context, c *scenario.Case, timeout time.Duration) (*report.Failure, error) {
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	o := defaultChances()
	o.Stop = func() bool { return ctx.Err() != nil }
	tick := newTicker(t.cmd)
	out, err := explore.Explore(explore.Space{
		Seeds: 1, Cases: 1, Scenario: t.data.Scenario, Case: func(uint64, int) (*scenario.Case, error) { return c, nil },
	}, explore.Options{Jobs: o.Jobs, Shrink: failureRuns, Stop: o.Stop, Progress: func(p explore.Progress) {
		if p.Shrinking {
			tick("looking for the smallest example in seed %d, after %d runs: %s", c.Config.Seed, p.Shrunk, sizeText(p.Size))
		}
	}})
	if err != nil || len(out.Failures) == 0 {
		return nil, err
	}
	f := out.Failures[0]
	f.Plan.Disk = t.disk
	saved, err := saveFailure(f, t.dataDir())
	if err != nil {
		return nil, err
	}
	explained := &report.Failure{Sentence: f.Plan.Message, Size: sizeText(f.Shrunk.To), Replay: saved.replay}
	if saved.story == nil {
		return explained, nil
	}
	explained.Sentence, explained.Diagram, explained.Notes = saved.story.Sentence, string(saved.story.Diagram), saved.story.Notes
	chances := explain.FailureChances(&saved.least, saved.story, o)
	if chances == nil { // there was too little time
		return explained, nil
	}
	explained.TurningPoint = explain.TurningPoint(chances)
	for _, chance := range chances {
		explained.Chances = append(explained.Chances, report.FailureChance{From: chance.From.Seconds(), Failed: chance.Failed, Runs: chance.Runs})
	}
	return explained, nil
}

package experiment

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hearsay/sim/explain"
	"hearsay/sim/explore"
	"hearsay/sim/plan"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
	"hearsay/sim/web"
)

// The names of the files in a report's data directory and in the directory of a saved failure.
const (
	ResultFile  = "result.json"
	HistoryFile = "history.bin"
	PlanFile    = "plan.yaml"
	DiagramFile = "diagram.svg"
)

// Limits on the work that a report spends on explaining failures.
const (
	maxExplained = 3                // number of distinct failures that are explained
	failureTime  = time.Minute      // time to shrink and explain one failure
	exampleTime  = 10 * time.Second // the same, for a violation that the scenario expects
	shrinkRuns   = 2000             // number of runs to shrink one failure
)

// A Report collects the runs of an experiment and writes them as an HTML file, with a directory of
// raw data next to it. The first occurrence of each failure is shrunk and explained.
type Report struct {
	Data report.Report
	// Path is the HTML file. If it is empty, the report only fills Data and explains nothing.
	Path string
	// Disk is the storage engine of the simulated nodes, one of Disks.
	Disk string
	// ReplayCommand returns the command that replays the plan at path.
	ReplayCommand func(path string) string
	// Shrinking is called with the progress of shrinking the failure of a seed.
	Shrinking func(seed uint64, p explore.Progress)

	// plan and history belong to the run that the report shows first, which is
	// the earliest of the most interesting runs. rank says how interesting that
	// run is.
	plan      *plan.Plan
	history   bytes.Buffer
	rank      rank
	explained []string // the failures that already have an explanation
}

// A rank orders runs by how interesting they are to a reader.
type rank int

const (
	rankPassed    rank = iota + 1
	rankExplained      // passed, with an explained violation that the scenario expects
	rankFailed
)

// dataDir returns the data directory of the report at path.
func dataDir(path string) string { return strings.TrimSuffix(path, filepath.Ext(path)) + "-data" }

// PrepareReport creates the data directory for a report at path. Call it before the first run: it
// fails if the report could not be written, or would overwrite files that are not from a report.
func PrepareReport(path string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return fmt.Errorf("%s is a directory; name a file such as %s", path, filepath.Join(path, "report.html"))
	}
	dir := dataDir(path)
	old, resultErr := os.ReadFile(filepath.Join(dir, ResultFile))
	_, planErr := os.Stat(filepath.Join(dir, PlanFile))
	if (resultErr == nil || planErr == nil) && !bytes.HasPrefix(old, []byte(`{"hearsay_report"`)) {
		return fmt.Errorf("%s contains files that are not from a report; choose another name", dir)
	}
	return os.MkdirAll(dir, 0o755)
}

// add records a run. original is its case as it was before the run.
func (r *Report) add(ctx context.Context, original scenario.Case, run *scenario.Run, took time.Duration, replay string) error {
	failure, err := r.explainOnce(ctx, original, run)
	if err != nil {
		return err
	}
	rank := rankPassed
	switch {
	case run.Code() != scenario.Passed:
		rank = rankFailed
	case failure != nil:
		rank = rankExplained
	}
	if rank > r.rank {
		r.rank = rank
		r.plan = plan.New(run.Case.Config, plan.Source{Scenario: r.Data.Scenario, Variant: run.Case.Variant})
		r.plan.Failure, r.plan.Message = FailureName(run), run.FailureMessage()
		if !run.Live {
			r.plan.Digest, r.plan.Disk = run.Result.Digest.String(), r.Disk
		}
		r.history.Reset()
		if err := run.WriteHistory(&r.history); err != nil {
			return err
		}
	}
	r.Data.Add(run, took, replay, failure)
	return nil
}

// explainOnce explains the failure of run or, if it passed, a violation that its scenario expects.
// It returns nil if there is nothing to explain or an earlier run had the same failure.
func (r *Report) explainOnce(ctx context.Context, c scenario.Case, run *scenario.Run) (*report.Failure, error) {
	name, timeout := FailureName(run), failureTime
	expected := name == ""
	if expected {
		// The run passed, and only failing runs can be shrunk. So assert that the
		// property always holds, which turns its expected violation into a
		// failure.
		name, timeout = expectedViolation(run), exampleTime
		c.Asserts = []scenario.Assertion{{Verb: scenario.Always, Subject: name, Text: "always: " + name}}
	}
	if r.Path == "" || run.Live || name == "" || slices.Contains(r.explained, name) || len(r.explained) == maxExplained {
		return nil, nil
	}
	r.explained = append(r.explained, name)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	failure, err := r.explain(ctx, &c)
	if failure != nil {
		failure.Violated, failure.Expected = name, expected
	}
	return failure, err
}

// expectedViolation returns a property that run violated and that its scenario expects to be
// violated sometimes, or "" if there is none.
func expectedViolation(run *scenario.Run) string {
	for _, v := range run.Verdicts {
		if property, violated := strings.CutSuffix(v.Assertion.Subject, ".violated"); violated && v.Holds {
			return property
		}
	}
	return ""
}

// explain shrinks the failure of c, saves the reproduction in the data directory, and explains it
// as far as it gets before ctx ends. It returns nil if c does not fail.
func (r *Report) explain(ctx context.Context, c *scenario.Case) (*report.Failure, error) {
	o := DefaultChances()
	o.Stop = func() bool { return ctx.Err() != nil }
	space := explore.Space{Seeds: 1, Cases: 1, Scenario: r.Data.Scenario, Case: func(uint64, int) (*scenario.Case, error) { return c, nil }}
	out, err := explore.Explore(space, explore.Options{Jobs: o.Jobs, Shrink: shrinkRuns, Stop: o.Stop, Progress: func(p explore.Progress) {
		if p.Shrinking {
			r.Shrinking(c.Config.Seed, p)
		}
	}})
	if err != nil || len(out.Failures) == 0 {
		return nil, err
	}
	f := out.Failures[0]
	f.Plan.Disk = r.Disk
	saved, err := SaveFailure(f, dataDir(r.Path))
	if err != nil {
		return nil, err
	}
	failure := &report.Failure{Sentence: f.Plan.Message, Size: f.Shrunk.To.String(), Replay: r.ReplayCommand(saved.Plan)}
	e := saved.Explanation
	if e == nil {
		return failure, nil
	}
	failure.Sentence, failure.Diagram, failure.Notes = e.Sentence, string(e.Diagram), e.Notes
	chances := explain.FailureChances(&saved.shrunk, e, o)
	if chances == nil { // ctx ended first
		return failure, nil
	}
	failure.TurningPoint = explain.TurningPoint(chances)
	for _, chance := range chances {
		failure.Chances = append(failure.Chances, report.FailureChance{From: chance.From.Seconds(), Failed: chance.Failed, Runs: chance.Runs})
	}
	return failure, nil
}

// Write writes the HTML file and the data directory. The report must have a Path and at least one
// run.
func (r *Report) Write() error {
	data, dataErr := r.Data.JSON()
	html, htmlErr := web.Report(data)
	text, planErr := r.plan.Text()
	dir, err := dataDir(r.Path), errors.Join(htmlErr, dataErr, planErr)
	files := map[string][]byte{
		r.Path:                          html,
		filepath.Join(dir, ResultFile):  data,
		filepath.Join(dir, PlanFile):    text,
		filepath.Join(dir, HistoryFile): r.history.Bytes(),
	}
	for _, table := range r.Data.Tables() {
		files[filepath.Join(dir, "result-"+table.Name+".csv")] = table.CSV()
	}
	for path, content := range files {
		err = errors.Join(err, os.WriteFile(path, content, 0o644))
	}
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

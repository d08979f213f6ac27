package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/sim/plan"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// Files in the report's folder. The history is of the run that the page opens with.
const (
	resultName  = "result.json"
	historyName = "history.bin"
)

// A reporter runs cases and prints them. If it has a path, it also writes a report.
type reporter struct {
	cmd    *cobra.Command
	report string // path, or empty
	disk   string // of simulated nodes
	target string // --target of real nodes, or empty for the simulator
	data   *report.Report
	// plan and history are of the first run with the highest rank, which the page opens with.
	plan    *plan.Plan
	history bytes.Buffer
	rank    rank
	// explained has the explained kinds of failures.
	explained []string
}

func addReporter(cmd *cobra.Command) *reporter {
	t := &reporter{cmd: cmd, disk: "memory"}
	addOutput(cmd, "text", "json", "markdown")
	cmd.Flags().StringVar(&t.report, "report", "", "write a report for the browser to this `FILE`, and its data to a folder beside it")
	return t
}

// A rank is how much there is to see in a run.
type rank int

const (
	rankPassed    rank = iota + 1
	rankExplained      // an expected violation is explained
	rankFailed
)

// dataDir returns the folder of the report's data, which no other report uses.
func (t *reporter) dataDir() string {
	return strings.TrimSuffix(t.report, filepath.Ext(t.report)) + "-data"
}

func (t *reporter) start(name, question, scenario string) {
	t.data = &report.Report{Format: report.Format, Name: name, Question: question, Scenario: scenario, Program: buildVersion().Version}
}

// runOnly runs c as the only case of the report.
func (t *reporter) runOnly(c *scenario.Case, replay string) (*scenario.Run, error) {
	ctx, stop := untilStopped(t.cmd.Context())
	defer stop()
	run, err := t.run(ctx, c, replay)
	if err != nil {
		return nil, err
	}
	return run, t.finish()
}

// run runs c and prints the result. replay is the command that repeats the run.
func (t *reporter) run(ctx context.Context, c *scenario.Case, replay string) (*scenario.Run, error) {
	asked, start, tick := *c, time.Now(), newTicker(t.cmd)
	progress := func(now time.Duration) error {
		faults := ""
		if t.target != "" { // in the simulator a fault is over before anybody reads its name
			faults = activeFaults(c, now)
		}
		tick("seed %d: %.0f s of %.0f s%s", c.Config.Seed, min(now, c.Config.For).Seconds(), c.Config.For.Seconds(), faults)
		return context.Cause(ctx)
	}
	run, err := runCase(ctx, t.cmd, t.target, c, progress)
	if ctx.Err() == nil && err != nil {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("interrupted under seed %d: %w", c.Config.Seed, err)
	}
	took := time.Since(start)
	result := newRunReport(run, replay)
	if t.data.Scenario == "" { // a single seed has no assertions, and room for figures
		result.text, result.Denied, result.Verdicts = strings.TrimSuffix(hints(run.Result.Report(took)), "\n"), nil, nil
	}
	if outputFormat(t.cmd) != "markdown" {
		if err := printResult(t.cmd, result); err != nil || t.report == "" {
			return run, err
		}
	}
	return run, t.addRun(ctx, run, took, replay, asked)
}

// runCase runs c on the real nodes of target, or in the simulator if that is empty.
func runCase(ctx context.Context, cmd *cobra.Command, target string, c *scenario.Case, progress func(time.Duration) error) (run *scenario.Run, err error) {
	if target == "" {
		return c.Run(progress)
	}
	nodes, closeNodes, err := openTarget(ctx, cmd, target, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeNodes(err == nil && run.Code() == scenario.Passed)) }()
	return c.RunOn(nodes, progress)
}

// addRun explains the first run of each kind of failure or expected violation. asked is its case
// before it ran.
func (t *reporter) addRun(ctx context.Context, run *scenario.Run, took time.Duration, replay string, asked scenario.Case) error {
	failure, timeout := failureKind(run), failureTime
	wanted := failure == ""
	if wanted {
		failure, timeout = expectedViolation(run), exampleTime
		asked.Asserts = []scenario.Assertion{{Verb: scenario.Always, Subject: failure, Text: "always: " + failure}}
	}
	var explained *report.Failure
	if t.report != "" && !run.Live && failure != "" && !slices.Contains(t.explained, failure) && len(t.explained) < maxExplained {
		t.explained = append(t.explained, failure)
		var err error
		if explained, err = t.explain(ctx, &asked, timeout); err != nil {
			return err
		}
	}
	rank := rankPassed
	if explained != nil {
		explained.Violated, explained.Expected = failure, wanted
		rank = rankExplained
	}
	if run.Code() != scenario.Passed {
		rank = rankFailed
	}
	if rank > t.rank {
		t.rank = rank
		t.plan = plan.New(run.Case.Config, plan.Source{Scenario: t.data.Scenario, Variant: run.Case.Variant})
		t.plan.Failure, t.plan.Message = failureKind(run), run.FailureMessage()
		if !run.Live {
			t.plan.Digest, t.plan.Disk = run.Result.Digest.String(), t.disk
		}
		t.history.Reset()
		if err := run.WriteHistory(&t.history); err != nil {
			return err
		}
	}
	t.data.Add(run, took, replay, explained)
	return nil
}

// expectedViolation returns the violated property that the scenario expects sometimes, or "".
func expectedViolation(run *scenario.Run) string {
	for _, v := range run.Verdicts {
		if property, violated := strings.CutSuffix(v.Assertion.Subject, ".violated"); violated && v.Holds {
			return property
		}
	}
	return ""
}

// finish writes the output that needs all runs.
func (t *reporter) finish() error {
	if outputFormat(t.cmd) == "markdown" {
		fmt.Fprint(t.cmd.OutOrStdout(), t.data.Markdown())
	}
	if t.report == "" {
		return nil
	}
	return t.write()
}

// check fails before any run if the report cannot be written, or would overwrite another file.
func (t *reporter) check() error {
	if t.report == "" {
		return nil
	}
	if info, err := os.Stat(t.report); err == nil && info.IsDir() {
		return usageError("--report %s is a folder, want a file like %s", t.report, filepath.Join(t.report, "report.html"))
	}
	dir := t.dataDir()
	old, noResult := os.ReadFile(filepath.Join(dir, resultName))
	_, noPlan := os.Stat(filepath.Join(dir, planName))
	if (noResult == nil || noPlan == nil) && !bytes.HasPrefix(old, []byte(`{"hearsay_report"`)) {
		return usageError("%s has a file that belongs to no report; set --report to another name", dir)
	}
	return os.MkdirAll(dir, 0o755)
}

func (t *reporter) write() error {
	html, htmlErr := t.data.HTML()
	data, dataErr := t.data.JSON()
	text, planErr := t.plan.Text()
	dir, err := t.dataDir(), errors.Join(htmlErr, dataErr, planErr)
	files := map[string][]byte{
		t.report:                        html,
		filepath.Join(dir, resultName):  data,
		filepath.Join(dir, planName):    text,
		filepath.Join(dir, historyName): t.history.Bytes(),
	}
	for _, table := range t.data.Tables() {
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

var plainWord = regexp.MustCompile(`^[\pL\p{Nd}_./:,=%+@-]+$`)

// quoted quotes an argument for a shell.
func quoted(argument string) string {
	if plainWord.MatchString(argument) {
		return argument
	}
	return "'" + strings.ReplaceAll(argument, "'", `'\''`) + "'"
}

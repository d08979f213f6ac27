package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/node/version"
	"hearsay/sim"
	"hearsay/sim/explore"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// A reporter prints the runs of 'sim run' and 'chaos run', and writes their report if one was
// requested.
type reporter struct {
	cmd    *cobra.Command
	report string // the value of --report, or empty
	disk   string // the storage engine of simulated nodes
	target string // the --target of real nodes, or empty for the simulator
}

func addReporter(cmd *cobra.Command) *reporter {
	r := &reporter{cmd: cmd, disk: experiment.Disks[0]}
	addOutput(cmd, "text", "json", "markdown")
	cmd.Flags().StringVar(&r.report, "report", "", "write an HTML report to this `FILE`, and its data to a directory next to it")
	return r
}

// check validates --report, so that a bad path fails before anything runs.
func (r *reporter) check() error {
	if r.report == "" {
		return nil
	}
	if err := experiment.PrepareReport(r.report); err != nil {
		return usageError("--report: %w", err)
	}
	return nil
}

// runSeed runs one seed with random clients and faults.
func (r *reporter) runSeed(cfg sim.Config) error {
	cfg.Disk = experiment.Disk(r.disk)
	cfg = cfg.Complete()
	cfg.Faults = cfg.Plan()
	runner := r.newRunner(fmt.Sprintf("seed %d", cfg.Seed), "Does every guarantee hold with the random clients and faults of this seed?", "")
	c := &scenario.Case{Config: cfg, Asserts: []scenario.Assertion{scenario.AlwaysContract()}}
	replay := hints((&sim.Result{Config: cfg}).Command())
	run, err := r.runOnly(runner, c, replay)
	if err != nil {
		return err
	}
	if v := run.Result.Violation; v != nil {
		return experiment.Errorf(scenario.FailureCode(v.Invariant), "a guarantee was violated: %w; replay it with '%s'", v, replay)
	}
	if why := run.Unchecked(); why != "" {
		return experiment.Errorf(scenario.Coverage, "not checked: %s; set a longer --for", why)
	}
	return nil
}

// runPlan runs the plan at path.
func (r *reporter) runPlan(path string) error {
	p, c, err := experiment.ReadPlan(path)
	if err != nil {
		return err
	}
	replay := r.cmd.CommandPath() + " " + quoted(path) + targetFlags(r.cmd)
	run, err := r.runOnly(r.newRunner(path, "Does every guarantee hold under these faults?", p.Scenario), c, replay)
	if err != nil {
		return err
	}
	return experiment.RunError(run, path, replay)
}

// runScenario runs the variants that match values, with all of the scenario's seeds or only with
// --seed.
func (r *reporter) runScenario(path string, seed uint64, values map[string]string) error {
	f, err := readScenario(path, values)
	if err != nil {
		return err
	}
	for _, note := range f.Notes {
		fmt.Fprintf(r.cmd.ErrOrStderr(), "%s:%v\n", path, note)
	}
	oneSeed := r.cmd.Flags().Changed("seed")
	if oneSeed {
		f.Seeds = scenario.Seeds{From: seed, Count: 1}
	}
	ctx, stop := untilStopped(r.cmd.Context())
	defer stop()
	runner := r.newRunner(f.Name, f.Doc, f.Text)
	summary, err := runner.RunScenario(ctx, f, path, r.disk, func(c *scenario.Case) string { return rerunCommand(r.cmd, path, c) })
	if err != nil {
		return err
	}
	if err := r.finish(runner.Report); err != nil {
		return err
	}
	if summary.Failure != nil || len(summary.Missing) == 0 {
		return summary.Failure
	}
	if !oneSeed {
		return experiment.Errorf(scenario.Coverage, "never happened in %d runs: %s", summary.Runs, summary.Missing[0])
	}
	for _, assertion := range summary.Missing {
		fmt.Fprintf(r.cmd.ErrOrStderr(), "not checked: %s did not happen under this seed; run without --seed to check it\n", assertion)
	}
	return nil
}

// runOnly runs c and writes the report, for a command that makes only this one
// run.
func (r *reporter) runOnly(runner *experiment.Runner, c *scenario.Case, replay string) (*scenario.Run, error) {
	ctx, stop := untilStopped(r.cmd.Context())
	defer stop()
	run, err := runner.Run(ctx, c, replay)
	if err != nil {
		return nil, err
	}
	return run, r.finish(runner.Report)
}

// newRunner returns a runner that prints progress and results. name and question become the heading
// of the report, and source is the text of the scenario, if there is one.
func (r *reporter) newRunner(name, question, source string) *experiment.Runner {
	markdown := outputFormat(r.cmd) == "markdown"
	runner := &experiment.Runner{Execute: r.execute}
	runner.Finished = func(run *scenario.Run, took time.Duration, replay string) error {
		if markdown { // finish prints all runs together
			return nil
		}
		result := newRunReport(run, replay)
		if source == "" { // without a scenario there are no assertions, so print statistics instead
			result.text, result.Denied, result.Verdicts = strings.TrimSuffix(hints(run.Result.Report(took)), "\n"), nil, nil
		}
		return printResult(r.cmd, result)
	}
	if markdown || r.report != "" {
		tick := newTicker(r.cmd)
		runner.Report = &experiment.Report{
			Data: report.Report{Format: report.Format, Name: name, Question: question, Scenario: source, Program: version.String()},
			Path: r.report, Disk: r.disk, ReplayCommand: replayCommand,
			Shrinking: func(seed uint64, p explore.Progress) {
				tick("shrinking seed %d, after %d runs: %s", seed, p.Shrunk, p.Size)
			},
		}
	}
	return runner
}

// execute runs c and shows its progress.
func (r *reporter) execute(ctx context.Context, c *scenario.Case) (*scenario.Run, error) {
	tick := newTicker(r.cmd)
	return runCase(ctx, r.cmd, r.target, c, func(now time.Duration) error {
		faults := ""
		if r.target != "" { // simulated faults end too quickly for anyone to read their names
			faults = activeFaults(c, now)
		}
		tick("seed %d: %.0f s of %.0f s%s", c.Config.Seed, min(now, c.Config.For).Seconds(), c.Config.For.Seconds(), faults)
		return context.Cause(ctx)
	})
}

// finish produces the output that covers all runs: the Markdown summary and the report's files.
func (r *reporter) finish(all *experiment.Report) error {
	if outputFormat(r.cmd) == "markdown" {
		fmt.Fprint(r.cmd.OutOrStdout(), all.Data.Markdown())
	}
	if r.report == "" {
		return nil
	}
	return all.Write()
}

// runCase runs c on the real nodes of target, or in the simulator if target is empty.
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

type runReport struct {
	Seed       uint64            `json:"seed"`
	Variant    map[string]string `json:"variant,omitempty"`
	Passed     bool              `json:"passed"`
	Violation  string            `json:"violation,omitempty"`
	Command    string            `json:"command,omitempty"`    // repeats the run
	Digest     string            `json:"digest,omitempty"`     // hash of all events; only for a simulated run
	Events     uint64            `json:"events,omitempty"`     // number of events; only for a simulated run
	Denied     []string          `json:"denied,omitempty"`     // membership faults that the cluster rejected
	Notes      []string          `json:"notes,omitempty"`      // why a run on real nodes is less precise
	Transcript []string          `json:"transcript,omitempty"` // the script's steps and their results; only for a scripted scenario
	Verdicts   []verdictReport   `json:"verdicts,omitempty"`

	text string
}

func (r runReport) String() string { return r.text }

type verdictReport struct {
	Assertion string `json:"assertion"`
	Verb      string `json:"verb"`
	Holds     bool   `json:"holds"`
	Unchecked bool   `json:"not_checked,omitempty"`
	Message   string `json:"says"`
}

func newRunReport(r *scenario.Run, replay string) runReport {
	report := runReport{
		Seed: r.Case.Config.Seed, Variant: map[string]string{}, Passed: r.Code() == scenario.Passed,
		Command: replay, Denied: r.Denied(), Notes: r.Notes, text: strings.TrimSuffix(r.Summary(), "\n"),
		Transcript: r.Transcript(),
	}
	if !r.Live {
		report.Digest, report.Events = r.Result.Digest.String(), r.Result.Events
	}
	for _, line := range report.Transcript {
		report.text += "\n  " + line
	}
	if v := r.Result.Violation; v != nil {
		report.Violation = v.Error()
	}
	for _, s := range r.Case.Variant {
		report.Variant[s.Name] = s.Value
	}
	for _, v := range r.Verdicts {
		report.Verdicts = append(report.Verdicts, verdictReport{v.Assertion.Text, string(v.Assertion.Verb), v.Holds, v.Unchecked, v.Message})
	}
	return report
}

// replayCommand returns the command that replays the plan at path.
func replayCommand(path string) string { return hints("hearsay sim replay " + quoted(path)) }

// rerunCommand returns the command that repeats one case of the scenario at path.
func rerunCommand(cmd *cobra.Command, path string, c *scenario.Case) string {
	line := fmt.Sprintf("%s %s --seed %d", cmd.CommandPath(), quoted(path), c.Config.Seed)
	for _, s := range c.Variant {
		line += " --variant " + quoted(s.Name+"="+s.Value)
	}
	return line + targetFlags(cmd)
}

// targetFlags returns the flags that say where a run takes place.
func targetFlags(cmd *cobra.Command) (line string) {
	for _, name := range []string{"disk", "target", "admin"} {
		if f := cmd.Flag(name); f != nil && f.Changed {
			line += " --" + name + " " + quoted(f.Value.String())
		}
	}
	return line
}

var plainWord = regexp.MustCompile(`^[\pL\p{Nd}_./:,=%+@-]+$`)

// quoted quotes an argument for a shell.
func quoted(argument string) string {
	if plainWord.MatchString(argument) {
		return argument
	}
	return "'" + strings.ReplaceAll(argument, "'", `'\''`) + "'"
}

package main

import (
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/sim"
	"hearsay/sim/pebbledisk"
	"hearsay/sim/scenario"
)

func newSim() *cobra.Command {
	commands := []*cobra.Command{newSimInit(), newSimRun(), newSimExplore(), newSimExplain(), newSimReplay(), newSimDiff(), newSimCheck(), newSimCalibrate(), newSimLesson()}
	for _, c := range commands {
		c.RunE = reportPanic(c.RunE)
	}
	return group(&cobra.Command{
		Use:   "sim",
		Short: "Simulate a cluster in virtual time, with random faults from a seed",
		Long: `Simulate a cluster in virtual time. The simulated nodes run the code of real ones. A seed
draws clients and faults, and the same seed gives the same run. Each run checks every
guarantee.`,
		Example: "  hearsay sim run --seed 1 --nodes 20 --for 1m\n  hearsay sim explore --seeds 200\n  hearsay sim run --seed 7 --report out/report.html",
	}, commands...)
}

func simError(code scenario.Code, format string, args ...any) error {
	return &exitError{int(code), fmt.Errorf(format, args...)}
}

// reportPanic gives a panic its own exit code, and prints the stack.
func reportPanic(run func(*cobra.Command, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) (err error) {
		defer func() {
			if p := recover(); p != nil {
				fmt.Fprintf(cmd.ErrOrStderr(), "%s\n", debug.Stack())
				err = simError(scenario.Crashed, "panic: %v", p)
			}
		}()
		return run(cmd, args)
	}
}

const simExits = `Exit codes (the lowest, if several apply):
  0    passed
  10   a guarantee was violated, or an "always" or "never" of the scenario
  11   the replicas did not become equal in time, or a bound was exceeded
  12   a metric is out of the range that the scenario expects
  13   not checked: an assertion examined nothing, a fault of the scenario was skipped,
       or a "sometimes" never happened
  14   the same run had two different results
  15   a node or the simulator panicked
  16   the file is no valid scenario or plan
'hearsay --help' has the other exit codes.`

func newSimRun() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run [SCENARIO]",
		Short: "Run one seed, or all seeds of a scenario",
		Long: `Run one seed. First there are faults. Then everything heals, and the replicas must become
equal. The same flags always give exactly the same run.

With a SCENARIO, a YAML file, run all its variants and seeds. 'hearsay sim init' writes one to
start from, sim/scenarios has more, and sim/scenario/REFERENCE.md describes the format.

--report out/report.html writes a page that works offline. For failed runs, it explains the
smallest reproduction, which takes up to a minute for each failure. The folder
out/report-data gets the data, and of one run the faults (plan.yaml) and the operations of
clients (history.bin).

` + simExits,
		Example: `  hearsay sim run --seed 1
  hearsay sim run --seed 7 --nodes 100 --for 30s --output json
  hearsay sim run sim/scenarios/region-hears-but-cannot-speak.yaml --seed 100 --variant token=none
  hearsay sim run sim/scenarios/both-sides-of-a-cut-write.yaml --report out/report.html`,
	}
	var cfg sim.Config
	cmd.Flags().Uint64Var(&cfg.Seed, "seed", 1, "seed of the run; a SCENARIO runs all of its own, unless this is set")
	cmd.Flags().IntVar(&cfg.Nodes, "nodes", 6, "number of nodes, without a SCENARIO")
	cmd.Flags().DurationVar(&cfg.For, "for", 20*time.Second, "length of the phase with faults, in virtual time, without a SCENARIO")
	addSimProfile(cmd, &cfg.Profile)
	variant := cmd.Flags().StringToString("variant", nil, "run only these variants of SCENARIO, like token=none; may be repeated")
	disk := addChoice(cmd, "disk", "", "storage of the simulated nodes; pebble is that of real nodes, and slower", disks...)
	r := addReporter(cmd)
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if err := r.check(); err != nil {
			return err
		}
		r.disk = *disk
		if len(files) == 1 {
			if err := rejectWithScenario(cmd, "nodes", "for", "profile"); err != nil {
				return err
			}
			return r.runScenario(files[0], cfg.Seed, *variant)
		}
		if *variant != nil {
			return usageError("--variant needs a SCENARIO")
		}
		if cfg.Nodes == 0 || cfg.For == 0 { // package sim would take a default
			return usageError("--nodes and --for must be above 0")
		}
		if err := cfg.Validate(); err != nil {
			return flagRangeError(err)
		}
		return r.runSeed(cfg)
	}
	return cmd
}

// flagRangeError returns an error of sim.Config.Validate with the name of the flag in place of the field.
func flagRangeError(err error) error {
	return usageError("%s", strings.NewReplacer("sim: Nodes is", "--nodes is", "sim: For is", "--for is").Replace(err.Error()))
}

func rejectWithScenario(cmd *cobra.Command, flags ...string) error {
	if i := slices.IndexFunc(flags, cmd.Flags().Changed); i >= 0 {
		return usageError("--%s and SCENARIO exclude each other; change the scenario instead", flags[i])
	}
	return nil
}

var disks = []string{"memory", "pebble"}

func diskOf(name string) func() sim.Disk {
	if name == "pebble" {
		return pebbledisk.New
	}
	return nil
}

func (t *reporter) runSeed(cfg sim.Config) error {
	cfg.Disk = diskOf(t.disk)
	cfg = cfg.Complete()
	cfg.Faults = cfg.Plan()
	t.start(fmt.Sprintf("seed %d", cfg.Seed), "Random clients and faults from a seed. Does every guarantee hold?", "")
	c := &scenario.Case{Config: cfg, Asserts: []scenario.Assertion{scenario.AlwaysContract()}}
	replay := hints((&sim.Result{Config: cfg}).Command())
	run, err := t.runOnly(c, replay)
	if err != nil {
		return err
	}
	if v := run.Result.Violation; v != nil {
		return simError(scenario.FailureCode(v.Invariant), "a guarantee was violated: %w; replay it with '%s'", v, replay)
	}
	if why := run.Unchecked(); why != "" {
		return simError(scenario.Coverage, "not checked: %s; set a longer --for", why)
	}
	return nil
}

// runError returns the error for the result of a run, or nil if it passed. name is that of its
// scenario or plan, and replay is the command that repeats it.
func runError(run *scenario.Run, name, replay string) error {
	switch code := run.Code(); code {
	case scenario.Passed:
		return nil
	case scenario.Coverage:
		return simError(code, "%s was not checked: %s; replay it with '%s'", name, run.Unchecked(), replay)
	default:
		return simError(code, "%s fails; replay it with '%s'", name, replay)
	}
}

// parseFile reads a scenario or a plan. An error names the file, line and column.
func parseFile[T any](path string, parse func([]byte) (*T, error)) (*T, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, simError(scenario.InvalidScenario, "%w", err)
	}
	parsed, err := parse(text)
	if err != nil {
		return nil, simError(scenario.InvalidScenario, "%s:%w", path, err)
	}
	return parsed, nil
}

// readScenario keeps only the variants with the given values, at least one.
func readScenario(path string, values map[string]string) (*scenario.File, error) {
	f, err := parseFile(path, scenario.Parse)
	if err != nil {
		return nil, err
	}
	all := f.Variants
	f.Variants = slices.DeleteFunc(slices.Clone(all), func(v scenario.Variant) bool { return !v.Has(values) })
	switch {
	case len(f.Variants) > 0:
		return f, nil
	case len(all[0]) == 0:
		return nil, usageError("%s has no variants; remove --variant", path)
	}
	return nil, usageError("%s has no such variant, only %q", path, all)
}

// runScenario runs the variants with the given values, under all seeds or only the one of --seed.
func (t *reporter) runScenario(path string, seed uint64, values map[string]string) error {
	f, err := readScenario(path, values)
	if err != nil {
		return err
	}
	for _, note := range f.Notes {
		fmt.Fprintf(t.cmd.ErrOrStderr(), "%s:%v\n", path, note)
	}
	oneSeed := t.cmd.Flags().Changed("seed")
	if oneSeed {
		f.Seeds = scenario.Seeds{From: seed, Count: 1}
	}
	t.start(f.Name, f.Doc, f.Text)
	ctx, stop := untilStopped(t.cmd.Context())
	defer stop()
	var runs []*scenario.Run
	var worst error
	for _, v := range f.Variants {
		for s := range f.Seeds.Count {
			c, err := f.Case(v, f.Seeds.From+s)
			if err != nil {
				return simError(scenario.InvalidScenario, "%s:%w", path, err)
			}
			c.Config.Disk = diskOf(t.disk)
			replay := rerunCommand(t.cmd, path, c)
			run, err := t.run(ctx, c, replay)
			if err != nil {
				return err
			}
			run.History, run.Samples = nil, nil
			runs = append(runs, run)
			if err := runError(run, f.Name, replay); err != nil && (worst == nil || exitCode(err) < exitCode(worst)) {
				worst = err
			}
		}
	}
	missing := scenario.Uncovered(runs)
	for _, a := range missing {
		t.data.Missing = append(t.data.Missing, a.Text)
	}
	if err := t.finish(); err != nil {
		return err
	}
	if worst != nil || len(missing) == 0 {
		return worst
	}
	if !oneSeed {
		return simError(scenario.Coverage, "never happened in %d runs: %s", len(runs), missing[0].Text)
	}
	for _, a := range missing {
		fmt.Fprintf(t.cmd.ErrOrStderr(), "not checked: %s did not happen under this seed; run without --seed to check it\n", a.Text)
	}
	return nil
}

// runPlan runs a plan on the reporter's nodes.
func (t *reporter) runPlan(path string) error {
	p, c, err := readPlan(path)
	if err != nil {
		return err
	}
	t.start(path, "Does every guarantee hold under these faults?", p.Scenario)
	replay := t.cmd.CommandPath() + " " + quoted(path) + targetFlags(t.cmd)
	run, err := t.runOnly(c, replay)
	if err != nil {
		return err
	}
	return runError(run, path, replay)
}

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

type runReport struct {
	Seed       uint64            `json:"seed"`
	Variant    map[string]string `json:"variant,omitempty"`
	Passed     bool              `json:"passed"`
	Violation  string            `json:"violation,omitempty"`
	Command    string            `json:"command,omitempty"`    // repeats the run
	Digest     string            `json:"digest,omitempty"`     // of a simulated run
	Events     uint64            `json:"events,omitempty"`     // likewise
	Denied     []string          `json:"denied,omitempty"`     // rejected faults of members
	Notes      []string          `json:"notes,omitempty"`      // what makes a run on real nodes less exact
	Transcript []string          `json:"transcript,omitempty"` // of a script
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

//go:embed scenario_template.yaml
var scenarioTemplate []byte

func newSimInit() *cobra.Command {
	return &cobra.Command{
		Use:   "init [FILE]",
		Short: "Write an example scenario",
		Long: `Write an example scenario to FILE (default scenario.yaml). It runs as it is, and has
comments on its parts.`,
		Example: "  hearsay sim init my.yaml\n  hearsay sim run my.yaml --report out/my.html",
		RunE: func(cmd *cobra.Command, files []string) error {
			path := append(files, "scenario.yaml")[0]
			f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
			if errors.Is(err, fs.ErrExist) {
				return usageError("%s exists already; choose another name", path)
			} else if err != nil {
				return err
			}
			_, err = f.Write(scenarioTemplate)
			if err := errors.Join(err, f.Close()); err != nil {
				return err
			}
			return printResult(cmd, newScenario{path, hints("hearsay sim run " + quoted(path))})
		},
	}
}

type newScenario struct {
	File    string `json:"file"`
	Command string `json:"command"`
}

func (s newScenario) String() string {
	return fmt.Sprintf("Wrote %s. Run it with '%s'", s.File, s.Command)
}

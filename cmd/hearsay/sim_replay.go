package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/sim/plan"
	"hearsay/sim/scenario"
	"hearsay/sim/trace"
)

func readPlan(path string) (*plan.Plan, *scenario.Case, error) {
	p, err := parseFile(path, plan.Parse)
	if err != nil {
		return nil, nil, err
	}
	c, err := p.Case()
	if p.Disk != "" && !slices.Contains(disks, p.Disk) {
		err = fmt.Errorf("disk is %s, want %s", p.Disk, strings.Join(disks, " or "))
	}
	if err != nil {
		return nil, nil, simError(scenario.InvalidScenario, "%s: %w", path, err)
	}
	c.Config.Disk = diskOf(p.Disk)
	return p, c, nil
}

func newSimReplay() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "replay PLAN|DIR",
		Short: "Run a plan or a recorded node again, whole or step by step",
		Long: `Run a plan again that 'hearsay sim explore' or 'hearsay sim run --report' has written.

--trace prints every step of a node or a key: event number, time, place and action. --until
stops at a time, or after the event with that number, and prints the last steps. To go on,
use the next number. With --output json, each line is one step.

With the DIR of 'hearsay node --record', run that node again from what it took in. After a restart,
DIR/crashed has a start that crashed, and DIR/previous one that ended cleanly. --trace all
prints all events and messages, and --trace key:NAME those about a key.

` + simExits,
		Example: `  hearsay sim run --seed 7 --report out/report.html
  hearsay sim replay out/report-data/plan.yaml
  hearsay sim replay out/report-data/plan.yaml --trace node:us-east-1 --trace key:s4
  hearsay sim replay out/report-data/plan.yaml --until 4.12s
  hearsay sim replay out/report-data/plan.yaml --until 8802
  hearsay sim replay recording --trace key:s4`,
	}
	until := cmd.Flags().String("until", "", "stop at this time, like 4.12s, or after the event with this number")
	about := cmd.Flags().StringArray("trace", nil, "print the steps of node:NAME or key:NAME; may be repeated")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if info, err := os.Stat(files[0]); err == nil && info.IsDir() {
			if *until != "" {
				return usageError("--until needs a PLAN; for a recording use --trace all or --trace key:NAME, whose lines begin with step and time")
			}
			return replayRecording(cmd, files[0], *about)
		}
		p, c, err := readPlan(files[0])
		if err != nil {
			return err
		}
		if !p.All { // the operations that are left matter only to the plan's failure
			c.Asserts = slices.DeleteFunc(c.Asserts, func(a scenario.Assertion) bool {
				return a.Subject != scenario.Contract && !(a.Decides() && a.Subject == p.Failure)
			})
		}
		stepwise := *until != "" || *about != nil
		if stepwise {
			// The assertions need the history of a whole run, so the plan runs once more for them.
			if whole, err := replaySteps(cmd, c.Config, *until, *about); err != nil || !whole || len(c.Asserts) == 0 {
				return err
			}
		}
		run, err := c.Run(nil)
		if err != nil {
			return err
		}
		if !stepwise {
			if err := printResult(cmd, newRunReport(run, "")); err != nil {
				return err
			}
		}
		if digest := run.Result.Digest.String(); p.Digest != "" && p.Digest != digest {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: this run differs from the original with digest %s, because the plan or the code has changed\n", p.Digest)
		}
		if failure := failureKind(run); failure != "" {
			return simError(scenario.FailureCode(failure), "%s", run.FailureMessage())
		}
		if p.Failure != "" {
			fmt.Fprintf(cmd.ErrOrStderr(), "The plan's failure, %s, did not happen again.\n", p.Failure)
		}
		return runError(run, files[0], cmd.CommandPath()+" "+quoted(files[0]))
	}
	return cmd
}

// lastSteps is how many steps are printed before --until.
const lastSteps = 20

// replaySteps prints the steps of about or, if it is empty, the last ones. It reports whether it
// reached the end of the run.
func replaySteps(cmd *cobra.Command, cfg sim.Config, until string, about []string) (whole bool, err error) {
	end, number := sim.MaxFor+cfg.Complete().Settle, uint64(1<<63)
	if until != "" {
		if number, err = strconv.ParseUint(until, 10, 63); err != nil {
			number = 1 << 63
			if end, err = time.ParseDuration(until); err != nil {
				return false, usageError("--until %s: want a time like 4.12s, or the number of an event", until)
			}
		}
	}
	tracer, err := trace.New(cfg, about...)
	if err != nil {
		return false, usageError("--trace %w", err)
	}
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	var last []trace.Line
	var failed error
	past := false // beyond the end
	var reached time.Duration
	cfg.Trace = func(s sim.Step) {
		past = past || s.At > end || s.Number > number
		if !past {
			reached = s.At
		}
		line, asked := tracer.Line(s)
		switch {
		case past || !asked:
		case about != nil:
			failed = errors.Join(failed, printResult(cmd, line))
		default:
			last = append(last[max(len(last)-lastSteps+1, 0):], line)
		}
	}
	w := engine.New(cfg, invariant.All())
	for !past && failed == nil && ctx.Err() == nil && w.Step() {
	}
	for _, line := range last {
		failed = errors.Join(failed, printResult(cmd, line))
	}
	if failed != nil {
		return false, failed
	}
	w.Stop()
	if v := w.Result().Violation; v != nil && (!past || v.At < reached) {
		return false, simError(scenario.FailureCode(v.Invariant), "%w", v)
	}
	return !past, ctx.Err()
}

func newSimDiff() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "diff PLAN [PLAN]",
		Short: "Show where two runs diverge",
		Long: `Run two plans side by side until they differ, and show the steps before and after. The exit
code is 1 if the runs diverge.

--without 2 compares the plan with itself without the second fault. That shows the first
effect of the fault.`,
		Example: `  hearsay sim run --seed 7 --report out/report.html
  hearsay sim diff out/report-data/plan.yaml --without 2`,
	}
	without := cmd.Flags().Int("without", 0, "compare with the same plan without this fault, counted from 1")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if (len(files) == 2) == cmd.Flags().Changed("without") {
			return usageError("sim diff needs a second PLAN, or --without with the number of a fault")
		}
		var cfgs [2]sim.Config
		for i, path := range files {
			_, c, err := readPlan(path)
			if err != nil {
				return err
			}
			cfgs[i] = c.Config
		}
		if len(files) == 1 {
			faults := cfgs[0].Faults
			if *without < 1 || *without > len(faults) {
				return usageError("--without is %d, but %s has %s", *without, files[0], plural(len(faults), "fault"))
			}
			cfgs[1] = cfgs[0]
			cfgs[1].Faults = slices.Delete(slices.Clone(faults), *without-1, *without)
			files = append(files, fmt.Sprintf("%s without fault %d", files[0], *without))
		}
		d := trace.Diff(cfgs[0], cfgs[1])
		if err := printResult(cmd, comparison{files, d}); err != nil || d == nil {
			return err
		}
		return fmt.Errorf("the runs diverge at event %d", d.Number)
	}
	return cmd
}

// A comparison is where the runs of two plans diverge.
type comparison struct {
	plans      []string
	Difference *trace.Difference `json:"difference"` // null if the runs are equal
}

func (c comparison) String() string {
	d := c.Difference
	if d == nil {
		return "the runs are equal"
	}
	var text []string
	for _, part := range []struct {
		name, sign string
		lines      []trace.Line
	}{{"both", " ", d.Before}, {c.plans[0], "-", d.A}, {c.plans[1], "+", d.B}} {
		text = append(text, part.name+":")
		for _, line := range part.lines {
			text = append(text, part.sign+" "+line.String())
		}
	}
	return strings.Join(text, "\n")
}

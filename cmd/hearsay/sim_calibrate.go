package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/calibrate"
	"hearsay/cmd/internal/experiment"
	"hearsay/sim/scenario"
)

func newSimCalibrate() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "calibrate [SCENARIO]",
		Short: "Compare verdicts and latencies between the simulator and real nodes",
		Long: `Run each variant of a scenario twice: on real nodes on this machine, as 'hearsay chaos run'
does, and in the simulator. Then compare which assertions hold (the verdicts), the latency of
operations, and the time that writes take to reach all nodes. The default scenario runs six
nodes in one, two and three regions.

The simulator uses the same network delays as the real nodes and the measured sync times of
this machine's disk. It does not model CPU time, so run this command on an idle machine.

The exit code is 1 if a verdict differs, or if a median or 99th percentile differs by more than
both 10 % and 2 ms. It is 13 if a run produced no latencies to compare.`,
		Example: "  hearsay sim calibrate\n  TMPDIR=/dev/shm hearsay sim calibrate sim/scenarios/one-region-without-faults.yaml",
	}
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		f, err := scenario.Parse(calibrate.DefaultScenario)
		if len(files) == 1 {
			f, err = experiment.ReadScenario(files[0])
		}
		if err != nil {
			return err
		}
		ctx, stop := untilStopped(cmd.Context())
		defer stop()
		all := calibrations{NotModeled: calibrate.NotModeled}
		for _, v := range f.Variants {
			result, err := calibrate.Run(ctx, f, v, func(c *scenario.Case) (*scenario.Run, error) { return runLocally(ctx, cmd, f.Name, c) })
			if err != nil {
				return err
			}
			all.Variants = append(all.Variants, result)
		}
		if err := printResult(cmd, all); err != nil {
			return err
		}
		if slices.ContainsFunc(all.Variants, calibrate.Result.Differs) {
			return errors.New("the simulator and real nodes differ")
		}
		if slices.ContainsFunc(all.Variants, calibrate.Result.Incomplete) {
			return experiment.Errorf(scenario.Coverage, "not checked: a metric had nothing to measure; use a scenario with reads and writes that succeed")
		}
		return nil
	}
	return cmd
}

// runLocally runs a case of the named scenario on real nodes on this machine, and shows progress.
func runLocally(ctx context.Context, cmd *cobra.Command, name string, c *scenario.Case) (*scenario.Run, error) {
	if err := (faultPlans{newFaultPlan(c, "local", false, false)}).check(name); err != nil {
		return nil, err
	}
	tick := newTicker(cmd)
	return runCase(ctx, cmd, "local", nil, c, func(now time.Duration) error {
		tick("%v: %.0f s of %.0f s", c.Variant, min(now, c.Config.For).Seconds(), c.Config.For.Seconds())
		return context.Cause(ctx)
	})
}

type calibrations struct {
	Variants   []calibrate.Result `json:"variants"`
	NotModeled []string           `json:"simulator_leaves_out"`
}

func (all calibrations) String() string {
	rows, notes := []string{"VARIANT\tMETRIC\tREAL\tSIMULATED\t"}, ""
	for _, c := range all.Variants {
		for _, q := range c.Quantiles {
			verdict := "agree"
			if q.Unchecked {
				verdict = "not checked"
			} else if !q.Agrees {
				verdict = "differ"
			}
			rows = append(rows, fmt.Sprintf("%s\t%s\t%.1f ms\t%.1f ms\t%s", c.Variant, q.Metric, 1000*q.Real, 1000*q.Simulated, verdict))
		}
		notes += fmt.Sprintf("\n%s: %d of %d verdicts are the same", c.Variant, c.Same, c.Same+len(c.Different))
		for _, note := range slices.Concat(c.Different, c.Notes) {
			notes += "\n  " + note
		}
	}
	return table(rows) + "\n" + notes + "\n\nThe simulator does not model:\n  " + strings.Join(all.NotModeled, "\n  ")
}

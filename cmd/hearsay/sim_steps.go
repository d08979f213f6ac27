package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/sim"
	"hearsay/sim/engine/pebbledisk"
	"hearsay/sim/engine/trace"
	"hearsay/sim/scenario"
)

// stepFlags has the flags by which 'sim run' prints the steps of a plan.
type stepFlags struct {
	until   string
	filters []string
}

func addStepFlags(cmd *cobra.Command) *stepFlags {
	f := &stepFlags{}
	cmd.Flags().StringVar(&f.until, "until", "", "stop a PLAN at this time since its start, including the warmup, such as 4.12s, "+
		"or after the event with this number")
	cmd.Flags().StringArrayVar(&f.filters, "trace", nil, "print the steps of a PLAN that involve node:NAME or key:NAME; may be repeated")
	return f
}

func (f *stepFlags) wanted() bool { return f.until != "" || f.filters != nil }

// lastSteps is the number of steps that --until prints when there is no --trace.
const lastSteps = 20

// print prints the steps that match the --trace filters or, without filters, the last steps before
// --until. It reports whether it reached the end of the run.
func (f *stepFlags) print(ctx context.Context, cmd *cobra.Command, cfg sim.Config) (whole bool, err error) {
	limit, err := trace.ParseLimit(f.until)
	if err != nil {
		return false, usageError("--until %s: %w", f.until, err)
	}
	tracer, err := trace.New(cfg, f.filters...)
	if err != nil {
		return false, usageError("--trace %w", err)
	}
	var last []trace.Line
	show := func(line trace.Line) { err = errors.Join(err, printResult(cmd, line)) }
	visit := show
	if f.filters == nil {
		visit = func(line trace.Line) {
			last = append(last, line)
			if len(last) > lastSteps {
				last = last[1:]
			}
		}
	}
	hooks := sim.Hooks{NewPebble: pebbledisk.New}
	stop := func() bool { return err != nil || ctx.Err() != nil }
	whole, violation := tracer.Walk(cfg, hooks, limit, visit, stop)
	for _, line := range last {
		show(line)
	}
	switch {
	case err != nil:
		return false, err
	case violation != nil:
		return false, experiment.Errorf(scenario.FailureCode(violation.Invariant), "%w", violation)
	}
	if ctx.Err() != nil {
		return false, experiment.Errorf(scenario.Interrupted, "interrupted: %w", context.Cause(ctx))
	}
	return whole, nil
}

package experiment

import (
	"context"
	"fmt"
	"time"

	"hearsay/sim/scenario"
)

// A Runner runs cases one after another, in the simulator or on real nodes.
type Runner struct {
	// Execute runs a case until it ends or ctx is canceled.
	Execute func(ctx context.Context, c *scenario.Case) (*scenario.Run, error)
	// Finished is called after each run, with the real time that it took and the command that
	// repeats it. An error ends the experiment.
	Finished func(run *scenario.Run, took time.Duration, replay string) error
	// Report collects the runs. It may be nil.
	Report *Report
}

// Run runs a single case. replay is the command that repeats the run. A run that fails its checks
// is not an error; see RunError.
func (r *Runner) Run(ctx context.Context, c *scenario.Case, replay string) (*scenario.Run, error) {
	original, start := *c, time.Now()
	run, err := r.Execute(ctx, c)
	if err != nil {
		if ctx.Err() != nil {
			err = fmt.Errorf("interrupted during seed %d: %w", c.Config.Seed, err)
		}
		return nil, err
	}
	took := time.Since(start)
	if err := r.Finished(run, took, replay); err != nil || r.Report == nil {
		return run, err
	}
	return run, r.Report.add(ctx, original, run, took, replay)
}

// A Summary is the combined result of all runs of a scenario.
type Summary struct {
	Runs int
	// Failure is the RunError with the lowest exit code, or nil if every run passed.
	Failure error
	// Missing lists the "sometimes" assertions that held in no run.
	Missing []string
}

// RunScenario runs every variant of f with every seed. path is the file that f was read from, disk
// is one of Disks, and replay returns the command that repeats a case.
func (r *Runner) RunScenario(ctx context.Context, f *scenario.File, path, disk string, replay func(*scenario.Case) string) (Summary, error) {
	var s Summary
	var runs []*scenario.Run
	var worst scenario.Code
	for _, v := range f.Variants {
		for i := range f.Seeds.Count {
			c, err := f.Case(v, f.Seeds.From+i)
			if err != nil {
				return s, Errorf(scenario.InvalidScenario, "%s:%w", path, err)
			}
			c.Config.Disk = Disk(disk)
			command := replay(c)
			run, err := r.Run(ctx, c, command)
			if err != nil {
				return s, err
			}
			run.History, run.Samples = nil, nil // only the verdicts are needed from here on
			runs = append(runs, run)
			if code := run.Code(); code != scenario.Passed && (s.Failure == nil || code < worst) {
				worst, s.Failure = code, RunError(run, f.Name, command)
			}
		}
	}
	s.Runs = len(runs)
	for _, a := range scenario.Uncovered(runs) {
		s.Missing = append(s.Missing, a.Text)
	}
	if r.Report != nil {
		r.Report.Data.Missing = s.Missing
	}
	return s, nil
}

package experiment

import (
	"cmp"
	"context"
	"errors"
	"runtime/debug"
	"sync"
	"time"

	"hearsay/sim"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// An execution is a case that has been run.
type execution struct {
	original scenario.Case // as it was before the run
	replay   string
	run      *scenario.Run
	took     time.Duration
	err      error
}

// execute runs c, and turns a panic into an error. replay is the command that repeats the run.
func (r *Runner) execute(ctx context.Context, c *scenario.Case, replay string) (e execution) {
	defer func() {
		if p := recover(); p != nil {
			e.err = Errorf(scenario.FailureCode(scenario.PanicFailure(p)), "panic: %v; replay it with: %s\n\n%s", p, replay, debug.Stack())
		}
	}()
	start := time.Now()
	e.original = *c
	e.replay = replay
	e.run, e.err = r.runCase(ctx, c)
	if e.err != nil && ctx.Err() != nil {
		e.err = Errorf(scenario.Interrupted, "interrupted during seed %d: %w", c.Config.Seed, e.err)
	}
	e.took = time.Since(start)
	return e
}

// isInterruption reports whether err says that a signal has ended a run.
func isInterruption(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == scenario.Interrupted
}

// runCase runs c until it ends, ctx is canceled or memory is short.
func (r *Runner) runCase(ctx context.Context, c *scenario.Case) (*scenario.Run, error) {
	progress := func(now time.Duration) error {
		r.Display.Running(c, now)
		return cmp.Or(context.Cause(ctx), r.checkMemory(c, now))
	}
	if r.Target != nil {
		return r.Target.Run(ctx, c, progress)
	}
	return c.Run(progress)
}

// collect shows a finished run and adds it to rep. repeat makes the run again, and may be nil.
func (r *Runner) collect(rep *Report, e execution, repeat func(*report.Run) (*record, error)) error {
	if e.err != nil {
		return e.err
	}
	result := rep.Data.Analyze(e.run, e.took)
	result.Replay = e.replay
	if err := r.Display.Finished(e.run, result, e.took); err != nil {
		return err
	}
	// The report may keep these for long, so they must not refer to the whole run.
	original := e.original
	saved := newRecord(e.run, rep.Data.Scenario)
	from := source{
		load:   func() (*scenario.Case, error) { return &original, nil },
		record: func() (*record, error) { return saved, nil },
	}
	if repeat != nil {
		from.repeat = func() (*record, error) { return repeat(result) }
	}
	return rep.add(result, from)
}

// A Sweep is every variant of a scenario with every seed. Its runs are numbered from 0, seed by
// seed, so that any consecutive part has about equally many runs of each variant.
type Sweep struct {
	File *scenario.File
	Path string // the file that File was read from
	Disk sim.DiskKind
	// Replay returns the command that repeats a run.
	Replay func(seed uint64, v scenario.Variant) string
}

// Len returns the number of runs.
func (s *Sweep) Len() uint64 { return s.File.Seeds.Count * uint64(len(s.File.Variants)) }

// at returns the seed and the variant of run n.
func (s *Sweep) at(n uint64) (seed uint64, v scenario.Variant) {
	variants := uint64(len(s.File.Variants))
	return s.File.Seeds.From + n/variants, s.File.Variants[n%variants]
}

// load returns the case of run n.
func (s *Sweep) load(n uint64) (*scenario.Case, error) {
	seed, v := s.at(n)
	c, err := s.File.Case(v, seed)
	if err != nil {
		return nil, Errorf(scenario.InvalidScenario, "%s:%w", s.Path, err)
	}
	c.Config.Disk = s.Disk
	return c, nil
}

// runSweep runs the part of s that belongs to shard, and adds the runs to rep. If ctx ends first,
// it marks rep as incomplete, and returns an error for which isInterruption is true. A run that
// does not fit into memory by itself also leaves rep incomplete, but is no error.
func (r *Runner) runSweep(ctx context.Context, rep *Report, s *Sweep, shard Shard) error {
	first, end := shard.Range(s.Len())
	count := report.Incomplete{Planned: end - first}
	r.Display.Begin(rep.Data.Name, rep.Data.Question, count.Planned)
	defer r.Display.End()
	for {
		jobs := int(min(uint64(rep.Jobs), count.Planned-count.Finished))
		finished, err := r.runRange(ctx, rep, s, first+count.Finished, end)
		count.Finished += finished
		tooLarge, lacksMemory := errors.AsType[memoryError](err)
		switch {
		case isInterruption(err), err == nil && ctx.Err() != nil && count.Finished < count.Planned:
			rep.Data.Incomplete = &count
			return cmp.Or(err, Errorf(scenario.Interrupted, "%v", &count))
		case !lacksMemory:
			return err
		case jobs == 1 && rep.dropRecord():
			continue
		case jobs == 1:
			count.Reason = tooLarge.Error()
			rep.Data.Incomplete = &count
			return nil
		}
		rep.Jobs = jobs / 2
		r.Display.Notef("Memory is short, so the runs continue with --jobs %d.", rep.Jobs)
	}
}

// runRange makes the runs [first, end) of s, rep.Jobs at a time, and adds them to rep in their
// order. It stops at the first error other than an interruption, and discards the later runs.
func (r *Runner) runRange(ctx context.Context, rep *Report, s *Sweep, first, end uint64) (finished uint64, err error) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	var interruption error     // of the first run that has no result
	var queue []chan execution // the runs that have started and were not collected yet, oldest first
	for next := first; ; queue = queue[1:] {
		for ; next < end && len(queue) < rep.Jobs && ctx.Err() == nil; next++ {
			c, err := s.load(next)
			if err != nil {
				return finished, err
			}
			done := make(chan execution, 1)
			replay := s.Replay(s.at(next))
			queue = append(queue, done)
			running.Go(func() { done <- r.execute(ctx, c, replay) })
		}
		if len(queue) == 0 {
			break
		}
		e := <-queue[0]
		if isInterruption(e.err) {
			interruption = cmp.Or(interruption, e.err)
			continue // a later run may have finished
		}
		n := next - uint64(len(queue))
		repeat := func(result *report.Run) (*record, error) { return s.repeat(n, result) }
		if err := r.collect(rep, e, repeat); err != nil {
			return finished, err
		}
		if !e.run.Interrupted {
			finished++
		}
		if e.run.Disturbance != "" { // the next run would be refused, or disturbed too
			break
		}
	}
	return finished, interruption
}

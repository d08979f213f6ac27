package suite

import (
	"context"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/fault"
	"hearsay/node/kv/profile"
)

// A run with lag or faults may take rerunFactor times as long as the control run, plus rerunMargin.
const (
	rerunFactor = 3
	rerunMargin = 30 * time.Second
)

// A Search runs the tests of the project in the current directory.
type Search struct {
	// Command runs the tests.
	Command command.Line
	// Serve is the command line of the development server, for tests that fetch WORKER_URL.
	Serve []string
	// Regions lists the regions that get a URL in WORKER_URLS.
	Regions []string
	// AllowHosts lists the public host names by which a browser may reach those URLs.
	AllowHosts []string
	Limits     worker.Limits

	// Profiles are the ways in which writes lag. Under profile.WorkersKV, a get is stale only in a
	// region that has cached the key. Under profile.Adversarial, every get in a region other than
	// the writer's is stale. Lists are stale under both. Without any profile, there is only the
	// control run.
	Profiles []profile.Profile
	// Only, if it is not nil, replaces the search by a single run. In that run the writes of these
	// requests lag, under the last element of Profiles.
	Only []Lag
	// Budget limits the total time of the runs in which writes lag. The first such run is always
	// made, even if it exceeds the budget.
	Budget time.Duration
	// Strict, Accepted and AcceptFile are copied to the report.
	Strict     bool
	Accepted   []Acceptance
	AcceptFile string
	// WarnOfWriteRate adds a warning about keys that are written twice within a second. Almost
	// every test does that.
	WarnOfWriteRate bool
	// Faults adds a run for each of worker.Faults, and Seed chooses the calls that get them.
	Faults bool
	Seed   uint64

	// Repeat returns the command line that runs the tests with the given additional flags.
	Repeat func(flags ...string) string
	// Progress gets lines about the runs, from any goroutine.
	Progress func(line string)
	// Output gets the output of the tests and of the development server.
	Output io.Writer

	dir             string       // the current directory, with a separator at its end
	server          command.Line // the command for Serve; set when the server is first needed
	needsServer     bool         // a run has used WORKER_URL, so later runs start the server at once
	control         *run
	report          *Report
	checkedRewrites map[site]bool
}

// testName removes the project's directory from the name of a test.
func (s *Search) testName(name string) string { return strings.TrimPrefix(name, s.dir) }

// Run searches, and returns the report. Failing tests are not an error; see Report.Err.
func (s *Search) Run(ctx context.Context) (*Report, error) {
	dir, err := os.Getwd()
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil, fmt.Errorf("find the project: %w", err)
	}
	s.dir = dir + string(filepath.Separator)
	if err := s.runControl(ctx); err != nil {
		return nil, err
	}

	s.checkedRewrites = make(map[site]bool)
	s.report = newReport(s.control, s.WarnOfWriteRate)
	s.report.Strict = s.Strict
	s.report.AcceptFile = s.AcceptFile
	s.report.Accepted = append(s.report.Accepted, s.Accepted...)
	if s.report.Directory, err = worker.PathInProject(); err != nil {
		return nil, err
	}

	somePassed := slices.ContainsFunc(s.control.results, func(r hook.Result) bool { return r.State == hook.Passed })
	if !s.control.passed && !somePassed {
		return s.report, nil // there is nothing to compare with
	}
	s.examine(s.control)
	if s.Only != nil {
		return s.report, s.repeat(ctx)
	}
	if err := s.lagRequests(ctx); err != nil {
		return nil, err
	}
	return s.report, s.injectFaults(ctx)
}

func (s *Search) runControl(ctx context.Context) (err error) {
	s.Progress(fmt.Sprintf("Running '%v' without lag.", s.Command))
	s.control, err = s.execute(ctx, plan{}, 0)
	if s.needsServer && s.control != nil && s.control.log.Attached && !s.control.passed {
		s.Progress("  A test may have timed out while the Worker started, so the run is repeated.")
		s.control, err = s.execute(ctx, plan{}, 0)
	}
	if err == nil {
		s.Progress("  " + s.control.summary())
	}
	return err
}

// rerun runs the tests under the plan p, for comparison with the control run. A lagging write can
// make a test wait forever, so the run has a time limit.
func (s *Search) rerun(ctx context.Context, p plan, announcement string) (*run, error) {
	s.Progress(announcement)
	p.control = s.control
	timeout := rerunFactor*s.control.took + rerunMargin
	if delay, ok := p.fault.(fault.ClientDelay); ok {
		timeout += time.Duration(len(p.faultAt)) * delay.By
	}
	r, err := s.execute(ctx, p, timeout)
	if err == nil {
		s.Progress("  " + r.summary())
	}
	return r, err
}

// lagRequests makes all trials, or as many as the budget allows.
func (s *Search) lagRequests(ctx context.Context) error {
	if len(s.Profiles) == 0 {
		return nil
	}
	todo := newSchedule(s.control, s.Profiles)
	began := time.Now()
	var runs, stopped int
	for len(todo.pending) > 0 {
		// Stop if one more run of average length would exceed the budget.
		if spent := time.Since(began); runs > 0 && spent+spent/time.Duration(runs) > s.Budget {
			break
		}
		p, left := todo.next()
		announcement := fmt.Sprintf("Run %d of about %d lags %s.", runs+1, runs+left, english.Plural(len(p.trials), "request", ""))
		r, err := s.rerun(ctx, p, announcement)
		if err != nil {
			return err
		}
		runs++
		if r.timedOut {
			stopped++
		}
		todo.finish(r, s.examine(r))
	}
	s.report.Coverage = todo.coverage(runs)
	s.report.Coverage.Stopped = stopped
	s.report.Rewrites = s.uncheckedRewrites()
	return nil
}

// examine adds everything that the run r shows to the report.
func (s *Search) examine(r *run) []*comparison {
	r.failures = r.failuresSince(s.control)
	comparisons := r.comparisons(s.control)
	for _, c := range comparisons {
		s.judge(r, c)
		s.noteCheckedRewrites(c)
	}
	s.report.sortCauses()
	s.report.addUnexplained(r)
	for _, a := range r.anomalies {
		if a.Kind.Refusal() && !anyConcerned(s.report.Broken, a) {
			s.report.warn(a)
		}
	}
	return comparisons
}

// repeat makes the single run that Search.Only asks for.
func (s *Search) repeat(ctx context.Context) error {
	p := plan{trials: make(map[Target]trial)}
	for _, lag := range s.Only {
		if !slices.ContainsFunc(s.control.store.order, func(w *writer) bool { return w.Target == lag.Target }) {
			return fmt.Errorf("--lag %q matches no request of the run without lag; "+
				"copy the value from a report, and run the command in the same directory", lag)
		}
		p.trials[lag.Target] = trial{Lag: lag, profile: s.Profiles[len(s.Profiles)-1]}
	}
	r, err := s.rerun(ctx, p, fmt.Sprintf("The next run lags %s.", english.Plural(len(p.trials), "request", "")))
	if err == nil {
		s.examine(r)
	}
	return err
}

// injectFaults makes a run for each fault, and injects it into one call of each test.
func (s *Search) injectFaults(ctx context.Context) error {
	if !s.Faults {
		return nil
	}
	for _, spec := range worker.Faults(worker.Put) {
		name := spec.Kind().Name
		p := plan{fault: spec, faultAt: make(map[string]int)}
		for test, a := range s.control.tests {
			if n := a.candidates(spec); n > 0 {
				// A hash, unlike a random generator, chooses the same call in any order of the
				// tests.
				draw := fnv.New64()
				fmt.Fprint(draw, s.Seed, "\x00", name, "\x00", test)
				p.faultAt[test] = 1 + int(draw.Sum64()>>32)%n
			}
		}
		if len(p.faultAt) == 0 {
			continue
		}
		r, err := s.rerun(ctx, p, fmt.Sprintf("The next run injects the fault %s into %s.", name, english.Plural(len(p.faultAt), "test", "")))
		if err != nil {
			return err
		}
		s.report.addFaultRun(r)
	}
	return nil
}

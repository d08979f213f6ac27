// Package suite finds the tests of a project that depend on fresh reads.
//
// A [Search] runs the project's test command several times. In the first run, the control run, KV is strongly
// consistent. Each later run lags the writes of one request of each test, and the [Report] explains the tests that
// fail only then. Read search.go first, and then store.go, which says what a lag means for a read.
package suite

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/profile"
)

// A Target names a request: the Number-th request of a test that writes to KV, counted from 1.
type Target struct {
	// Test is empty if hearsay does not know the test runner. Number then counts over the whole run.
	Test   string `json:"test"`
	Number int    `json:"number"`
}

// String returns the target as TEST#NUMBER.
func (t Target) String() string { return fmt.Sprintf("%s#%d", t.Test, t.Number) }

// ParseTarget is the inverse of Target.String.
func ParseTarget(text string) (Target, error) {
	i := strings.LastIndexByte(text, '#')
	number, err := strconv.Atoi(text[i+1:])
	if i < 0 || err != nil || number < 1 {
		return Target{}, errors.New("want TEST#NUMBER, as a report has printed it")
	}
	return Target{text[:i], number}, nil
}

// A Search runs the tests of the project in the current directory.
type Search struct {
	// Command runs the tests.
	Command worker.Command
	// Serve is the command line of the development server, for tests that fetch WORKER_URL.
	Serve []string
	// Regions have the URLs in WORKER_URLS.
	Regions []string
	Limits  worker.Limits

	// Profiles are the ways in which writes lag. Under profile.WorkersKV, a get is stale only in a region that
	// has cached the key. Under profile.Adversarial, every get in another region is. Lists are stale under both.
	// Without any profile, there is only the control run.
	Profiles []profile.Profile
	// Only replaces the search by one run that lags these requests under the last of the Profiles.
	Only []Target
	// Budget bounds the time of the runs with lag. There is always at least one, if any request needs it.
	Budget time.Duration
	// Faults adds a run for each worker.Fault, and Seed chooses the calls that get them.
	Faults bool
	Seed   uint64

	// Repeat returns the command line that runs the tests with the given additional flags.
	Repeat func(flags ...string) string
	// Progress gets lines about the runs, from any goroutine.
	Progress func(line string)
	// Output gets the output of the tests and of the development server.
	Output io.Writer

	dir         string         // the current directory, with a separator at its end
	server      worker.Command // for Serve, once it is needed
	needsServer bool
	control     *run
	report      *Report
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
	s.report = newReport(s.control)
	if !s.control.passed && !slices.ContainsFunc(s.control.results, func(r hook.Result) bool { return r.State == hook.Passed }) {
		return s.report, nil // there is nothing to compare with
	}
	if s.Only != nil {
		return s.report, s.repeat(ctx)
	}
	for _, step := range []func(context.Context) error{s.lagRequests, s.roam, s.injectFaults} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return s.report, nil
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

// compare runs the tests under a plan. A lag can make a test wait forever, so the run has a time limit.
func (s *Search) compare(ctx context.Context, p plan, announcement string) (*run, error) {
	s.Progress(announcement)
	timeout := 30*time.Second + 3*s.control.took
	if p.fault == worker.Slow {
		timeout += time.Duration(len(p.faultAt)) * worker.SlowDelay
	}
	r, err := s.execute(ctx, p, timeout)
	if err == nil {
		s.Progress("  " + r.summary())
	}
	return r, err
}

// A trial is one way to lag one request.
type trial struct {
	target  Target
	profile profile.Profile
}

// trials returns those that can make a read stale, as the control run has shown. Each request gets its strongest
// lag first. A cached read can fail a test that passes that, because a request then sees only some of the writes.
func (s *Search) trials() []trial {
	var first, second []trial
	cached, late := slices.Contains(s.Profiles, profile.WorkersKV), slices.Contains(s.Profiles, profile.Adversarial)
	for _, w := range s.control.store.order {
		whenCached, whenLate := w.missed[profile.WorkersKV], w.missed[profile.Adversarial]
		switch {
		case cached && whenCached > 0 && (!late || whenCached == whenLate):
			first = append(first, trial{w.Target, profile.WorkersKV})
		case late && whenLate > 0:
			first = append(first, trial{w.Target, profile.Adversarial})
			if cached && whenCached > 0 {
				second = append(second, trial{w.Target, profile.WorkersKV})
			}
		}
	}
	known := make(map[trial]bool) // the attempts of a test have the same targets
	return slices.DeleteFunc(append(first, second...), func(t trial) bool {
		repeated := known[t]
		known[t] = true
		return repeated
	})
}

// lagRequests makes all trials, or as many as the budget allows. Each run has the next trial of every test.
func (s *Search) lagRequests(ctx context.Context) error {
	if len(s.Profiles) == 0 {
		return nil
	}
	all := s.trials()
	pending, began, coverage := slices.Clone(all), time.Now(), &Coverage{}
	var unreached []trial
	for len(pending) > 0 {
		if coverage.Runs > 0 && time.Since(began)+time.Since(began)/time.Duration(coverage.Runs) > s.Budget {
			coverage.OutOfTime = true
			break
		}
		p, tests := plan{lag: make(map[Target]profile.Profile)}, make(map[string]int)
		for _, t := range pending {
			if tests[t.target.Test]++; tests[t.target.Test] == 1 {
				p.lag[t.target] = t.profile
			}
		}
		coverage.Runs++
		r, err := s.compare(ctx, p, fmt.Sprintf("Run %d of about %d lags %s.",
			coverage.Runs, coverage.Runs-1+slices.Max(slices.Collect(maps.Values(tests))), count(len(p.lag), "request")))
		if err != nil {
			return err
		}
		s.report.addLagRun(s.control, r, s.Repeat)
		// A test may end before its request, because of the lag in another test. The trial then stays for the next run.
		made := r.lagged()
		if len(made) == 0 {
			for target, lag := range p.lag {
				made[trial{target, lag}], unreached = true, append(unreached, trial{target, lag})
			}
		}
		pending = slices.DeleteFunc(pending, func(t trial) bool { return made[t] })
	}
	coverage.count(s.control, all, append(pending, unreached...))
	s.report.Coverage = coverage
	return nil
}

// lagged returns the trials that the run has made.
func (r *run) lagged() map[trial]bool {
	made := make(map[trial]bool)
	for _, w := range r.store.order {
		if w.lag != profile.Fast {
			made[trial{w.Target, w.lag}] = true
		}
	}
	return made
}

// repeat makes the run of Only.
func (s *Search) repeat(ctx context.Context) error {
	p := plan{lag: make(map[Target]profile.Profile)}
	for _, target := range s.Only {
		if !slices.ContainsFunc(s.control.store.order, func(w *writer) bool { return w.Target == target }) {
			return fmt.Errorf("the control run has no request %q; use --lag as a report has printed it, in the same directory", target)
		}
		p.lag[target] = s.Profiles[len(s.Profiles)-1]
	}
	r, err := s.compare(ctx, p, fmt.Sprintf("The next run lags %s.", count(len(p.lag), "request")))
	if err == nil {
		s.report.addLagRun(s.control, r, s.Repeat)
	}
	return err
}

// roam checks the tests that call KV themselves and send no request.
func (s *Search) roam(ctx context.Context) error {
	p := plan{roam: make(map[string]bool)}
	for _, test := range s.report.NotChecked {
		if s.control.activity(test).ownCalls {
			p.roam[test] = true
		}
	}
	if len(p.roam) == 0 || len(s.Profiles) == 0 {
		return nil
	}
	r, err := s.compare(ctx, p, fmt.Sprintf("The next run is for %s without requests, and moves each KV call to another region.", count(len(p.roam), "test")))
	if err == nil {
		s.report.addRoamingRun(s.control, r)
	}
	return err
}

// injectFaults makes a run for each fault, and injects it into one call of each test.
func (s *Search) injectFaults(ctx context.Context) error {
	if !s.Faults {
		return nil
	}
	for _, fault := range worker.Faults(worker.Put) {
		p := plan{fault: fault, faultAt: make(map[string]int)}
		for test, a := range s.control.tests {
			if n := a.candidates(fault); n > 0 {
				draw := fnv.New64()
				fmt.Fprint(draw, s.Seed, "\x00", fault, "\x00", test)
				p.faultAt[test] = 1 + int(draw.Sum64()>>32)%n
			}
		}
		if len(p.faultAt) == 0 {
			continue
		}
		r, err := s.compare(ctx, p, fmt.Sprintf("The next run injects the fault %s into %s.", fault, count(len(p.faultAt), "test")))
		if err != nil {
			return err
		}
		s.report.addFaultRun(r)
	}
	return nil
}

// Package suite finds the tests of a project that depend on fresh reads.
//
// A [Search] runs the project's test command several times. In the first run,
// the control run, KV is strongly consistent. Each later run picks one request
// of each test and makes its writes lag, which means that other requests do not
// see them yet. Finally, the [Report] explains the tests that fail only then.
// Read search.go first, and then store.go, which says what a lag means for a
// read.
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

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/fault"
	"hearsay/node/profile"
)

// A Target identifies a request by its test and its position. Number counts
// only those requests of the test that write to KV, starting at 1.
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
	return Target{Test: text[:i], Number: number}, nil
}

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

	// Profiles are the ways in which writes lag. Under profile.WorkersKV, a get
	// is stale only in a region that has cached the key. Under
	// profile.Adversarial, every get in a region other than the writer's is
	// stale. Lists are stale under both. Without any profile, there is only the
	// control run.
	Profiles []profile.Profile
	// Only, if it is not nil, replaces the search by a single run. In that run
	// the writes of these requests lag, under the last element of Profiles.
	Only []Target
	// Budget limits the total time of the runs in which writes lag. The first
	// such run is always made, even if it exceeds the budget.
	Budget time.Duration
	// Strict is copied to the report.
	Strict bool
	// Faults adds a run for each of worker.Faults, and Seed chooses the calls that get them.
	Faults bool
	Seed   uint64

	// Repeat returns the command line that runs the tests with the given additional flags.
	Repeat func(flags ...string) string
	// Progress gets lines about the runs, from any goroutine.
	Progress func(line string)
	// Output gets the output of the tests and of the development server.
	Output io.Writer

	dir         string       // the current directory, with a separator at its end
	server      command.Line // the command for Serve; set when the server is first needed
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
	s.report.Strict = s.Strict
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

// compare runs the tests under the plan p, for comparison with the control run.
// A lagging write can make a test wait forever, so the run has a time limit.
func (s *Search) compare(ctx context.Context, p plan, announcement string) (*run, error) {
	s.Progress(announcement)
	timeout := 30*time.Second + 3*s.control.took
	if delay, ok := p.fault.(fault.ClientDelay); ok {
		timeout += time.Duration(len(p.faultAt)) * delay.By
	}
	r, err := s.execute(ctx, p, timeout)
	if err == nil {
		s.Progress("  " + r.summary())
	}
	return r, err
}

// A trial is one experiment of the search: making the writes of one request lag
// under one profile.
type trial struct {
	target  Target
	profile profile.Profile
}

// trials returns the trials that can make a read stale, judging by the reads of
// the control run. The first trial for each request uses the profile that makes
// the most reads stale. A request may get a second trial under
// profile.WorkersKV, because a test that tolerates missing all of the writes
// can still fail if cached reads hide only some of them.
func (s *Search) trials() []trial {
	var first, second []trial
	cached, late := slices.Contains(s.Profiles, profile.WorkersKV), slices.Contains(s.Profiles, profile.Adversarial)
	for _, w := range s.control.store.order {
		whenCached, whenLate := w.missed[profile.WorkersKV], w.missed[profile.Adversarial]
		switch {
		case cached && whenCached > 0 && (!late || whenCached == whenLate):
			first = append(first, trial{target: w.Target, profile: profile.WorkersKV})
		case late && whenLate > 0:
			first = append(first, trial{target: w.Target, profile: profile.Adversarial})
			if cached && whenCached > 0 {
				second = append(second, trial{target: w.Target, profile: profile.WorkersKV})
			}
		}
	}
	known := make(map[trial]bool) // drop duplicates, which arise when the runner retries a test
	return slices.DeleteFunc(append(first, second...), func(t trial) bool {
		repeated := known[t]
		known[t] = true
		return repeated
	})
}

// A schedule has the trials that are still to be made. Several trials can share
// a run as long as no test is affected by more than one of them. Otherwise two
// lags could cancel each other, and a failure could not be traced to either.
type schedule struct {
	pending []trial
	// reaches maps each request to the tests that are known to be affected if
	// its writes lag.
	reaches map[Target]map[string]bool
}

// learn updates s.reaches from the run r. It returns the lagging requests that
// interfered with each other in r, because they affected the same test.
func (s *schedule) learn(r *run) (met map[Target]bool) {
	met = make(map[Target]bool)
	first := make(map[string]Target) // the first lagging request that affected each test
	for _, w := range r.store.order {
		if s.reaches[w.Target] == nil {
			s.reaches[w.Target] = make(map[string]bool)
		}
		maps.Copy(s.reaches[w.Target], w.reaches)
		if w.lag == profile.Fast {
			continue
		}
		for test := range w.reaches {
			if other, ok := first[test]; !ok {
				first[test] = w.Target
			} else if other != w.Target {
				met[other], met[w.Target] = true, true
			}
		}
	}
	return met
}

// next returns the plan of the next run, and an estimate of the runs that are left.
func (s *schedule) next() (p plan, runs int) {
	p.lag = make(map[Target]profile.Profile)
	taken, counts := make(map[string]bool), make(map[string]int)
	for _, t := range s.pending {
		free := true
		for test := range s.reaches[t.target] {
			counts[test]++
			free, runs = free && !taken[test], max(runs, counts[test])
		}
		if free {
			p.lag[t.target] = t.profile
			maps.Copy(taken, s.reaches[t.target])
		}
	}
	return p, runs
}

// lagRequests makes all trials, or as many as the budget allows.
func (s *Search) lagRequests(ctx context.Context) error {
	if len(s.Profiles) == 0 {
		return nil
	}
	all := s.trials()
	todo := schedule{pending: slices.Clone(all), reaches: make(map[Target]map[string]bool)}
	began, coverage := time.Now(), &Coverage{}
	todo.learn(s.control)
	var unreached []trial
	var ambiguous []Finding
	for len(todo.pending) > 0 {
		if coverage.Runs > 0 && time.Since(began)+time.Since(began)/time.Duration(coverage.Runs) > s.Budget {
			coverage.OutOfTime = true
			break
		}
		p, left := todo.next()
		coverage.Runs++
		r, err := s.compare(ctx, p,
			fmt.Sprintf("Run %d of about %d lags %s.", coverage.Runs, coverage.Runs-1+left, count(len(p.lag), "request")))
		if err != nil {
			return err
		}
		// A trial must be repeated in a later run if it affected the same test as
		// another trial, or if its test ended before it sent the request.
		made, met := r.lagged(), todo.learn(r)
		if len(made) == 0 {
			for target, lag := range p.lag {
				t := trial{target: target, profile: lag}
				made[t] = true
				unreached = append(unreached, t)
			}
		}
		todo.pending = slices.DeleteFunc(todo.pending, func(t trial) bool { return made[t] && !met[t.target] })
		for _, f := range s.report.examineLagRun(s.control, r, s.Repeat) {
			if slices.ContainsFunc(f.Lagged, func(l Lagged) bool { return met[l.Target] }) {
				ambiguous = append(ambiguous, f)
			} else {
				s.report.addFinding(f)
			}
		}
	}
	// An ambiguous finding is one in which several lags affected the test.
	// Report it if the test has no clearer finding: either the failure needs
	// several lags at once, or the budget ran out before they could be tried
	// separately.
	for _, f := range ambiguous {
		if !slices.ContainsFunc(s.report.Findings, func(g Finding) bool { return g.Test == f.Test }) {
			s.report.addFinding(f)
		}
	}
	coverage.count(s.control, all, append(todo.pending, unreached...))
	s.report.Coverage = coverage
	return nil
}

// lagged returns the trials that the run has made.
func (r *run) lagged() map[trial]bool {
	made := make(map[trial]bool)
	for _, w := range r.store.order {
		if w.lag != profile.Fast {
			made[trial{target: w.Target, profile: w.lag}] = true
		}
	}
	return made
}

// repeat makes the single run that Search.Only asks for.
func (s *Search) repeat(ctx context.Context) error {
	p := plan{lag: make(map[Target]profile.Profile)}
	for _, target := range s.Only {
		if !slices.ContainsFunc(s.control.store.order, func(w *writer) bool { return w.Target == target }) {
			return fmt.Errorf("--lag %q matches no request of the run without lag; "+
				"copy the value from a report, and run the command in the same directory", target)
		}
		p.lag[target] = s.Profiles[len(s.Profiles)-1]
	}
	r, err := s.compare(ctx, p, fmt.Sprintf("The next run lags %s.", count(len(p.lag), "request")))
	if err != nil {
		return err
	}
	for _, f := range s.report.examineLagRun(s.control, r, s.Repeat) {
		s.report.addFinding(f)
	}
	return nil
}

// roam checks the tests that send no request but call KV directly. It makes one
// run in which each of their calls goes to a different region.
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
	r, err := s.compare(ctx, p,
		fmt.Sprintf("The next run is for %s without requests, and moves each KV call to another region.", count(len(p.roam), "test")))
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
	for _, spec := range worker.Faults(worker.Put) {
		name := spec.Kind().Name
		p := plan{fault: spec, faultAt: make(map[string]int)}
		for test, a := range s.control.tests {
			if n := a.candidates(spec); n > 0 {
				draw := fnv.New64()
				fmt.Fprint(draw, s.Seed, "\x00", name, "\x00", test)
				p.faultAt[test] = 1 + int(draw.Sum64()>>32)%n
			}
		}
		if len(p.faultAt) == 0 {
			continue
		}
		r, err := s.compare(ctx, p, fmt.Sprintf("The next run injects the fault %s into %s.", name, count(len(p.faultAt), "test")))
		if err != nil {
			return err
		}
		s.report.addFaultRun(r)
	}
	return nil
}

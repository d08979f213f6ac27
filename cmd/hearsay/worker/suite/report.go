package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"hearsay/cmd/hearsay/worker"
)

// maxShown is the number of anomalies in the text, for each test and profile.
const maxShown = 3

// A Report compares runs. The first one is the baseline, in which no read is stale.
type Report struct {
	Runs []*Run `json:"runs"`
}

// Comparable reports whether further runs can show more than the baseline.
func (r Report) Comparable() bool {
	base := r.Runs[0]
	return base.Requests > 0 && (base.Passed || len(base.Failures) > 0)
}

// Err returns nil if all runs have passed.
func (r Report) Err() error {
	if r.Runs[0].Requests == 0 {
		return errors.New(noRequests)
	}
	var errs []error
	if failed := r.profiles((*Run).commandFailed); failed != "" {
		errs = append(errs, fmt.Errorf("the tests fail under %s; --verbose shows their output and the Worker's log", failed))
	}
	for _, run := range r.Runs {
		if run.Inconclusive != "" {
			errs = append(errs, fmt.Errorf("the run under %s is inconclusive: %s", run.Profile, run.Inconclusive))
		}
	}
	return errors.Join(errs...)
}

// profiles names the profiles of the runs that match.
func (r Report) profiles(match func(*Run) bool) string {
	var names []string
	for _, run := range r.Runs {
		if match(run) {
			names = append(names, run.Profile)
		}
	}
	return strings.Join(names, " and ")
}

// String explains each failure.
func (r Report) String() string {
	var b strings.Builder
	base := r.Runs[0]
	if base.commandFailed() {
		fmt.Fprintf(&b, "\nThe tests fail even without stale reads. Their output ends with:\n\n  %s\n\n", strings.Join(base.tail, "\n  "))
		for _, test := range base.Failures {
			fmt.Fprintf(&b, "✗ %s\n  fails under %s\n", test, base.Profile)
		}
	}
	explained := slices.Clone(base.Failures)
	for _, run := range r.Runs[1:] {
		for _, test := range run.failed() {
			if !slices.Contains(explained, test) {
				explained = append(explained, test)
				r.explain(&b, test)
			}
		}
	}
	if r.Err() == nil {
		fmt.Fprintf(&b, "\nThe tests pass under %s.", r.profiles(func(run *Run) bool { return run.Passed }))
		if !slices.ContainsFunc(r.Runs, func(run *Run) bool { return len(run.Anomalies) > 0 }) {
			b.WriteString(" But no read was stale: let a test write in one region, and read in another.")
		}
	}
	return b.String()
}

// wholeCommand stands for the tests of a runner whose output is unknown.
const wholeCommand = "the test command"

func (r *Run) failed() []string {
	if r.commandFailed() && len(r.Failures) == 0 {
		return []string{wholeCommand}
	}
	return r.Failures
}

func (r Report) explain(b *strings.Builder, test string) {
	fmt.Fprintf(b, "\n✗ %s\n", test)
	var advice []string
	for _, run := range r.Runs {
		if !slices.Contains(run.failed(), test) {
			if run.Passed || test != wholeCommand && len(run.Failures) > 0 {
				fmt.Fprintf(b, "  passes under %s\n", run.Profile)
			}
			continue
		}
		fmt.Fprintf(b, "  fails under %s\n", run.Profile)
		causes := run.anomaliesOf(test)
		if len(causes) == 0 {
			b.WriteString("    It met no stale read and no refused write. It may be flaky, or depend on another test.\n")
		}
		if len(causes) > maxShown { // a test ends at its failure, so the last ones matter most
			fmt.Fprintf(b, "    … %d more, then:\n", len(causes)-maxShown)
			causes = causes[len(causes)-maxShown:]
		}
		for _, a := range causes {
			doubt := ""
			if len(a.Tests) != 1 && test != wholeCommand {
				doubt = " (perhaps in another test)"
			}
			fmt.Fprintf(b, "    [%s] %s%s\n", a.Region, a.Text, doubt)
			if !slices.Contains(advice, a.Advice) {
				advice = append(advice, a.Advice)
			}
		}
	}
	for _, text := range advice {
		fmt.Fprintf(b, "  → %s\n", text)
	}
}

// anomaliesOf returns the anomalies of a test, or else those of no known test.
func (r *Run) anomaliesOf(test string) []worker.Anomaly {
	var own, unknown []worker.Anomaly
	isTest := func(name string) bool { return test == name || strings.HasSuffix(test, " > "+name) }
	for _, a := range r.Anomalies {
		if test == wholeCommand || slices.ContainsFunc(a.Tests, isTest) {
			own = append(own, a)
		} else if len(a.Tests) == 0 {
			unknown = append(unknown, a)
		}
	}
	if own == nil {
		return unknown
	}
	return own
}

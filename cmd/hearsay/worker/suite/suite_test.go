package suite

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"hearsay/cmd/hearsay/worker"
)

func TestFailuresAreNamed(t *testing.T) {
	const tap = `# Subtest: one
    # Subtest: in \#7
        # Subtest: works
        not ok 1 - works
    not ok 1 - in \#7
not ok 1 - one
# Subtest: two
    # Subtest: fine
    ok 1 - fine
    # Subtest: works
    not ok 2 - works
not ok 2 - two
not ok 3 - later # TODO
not ok 4 - top`
	const spec = `▶ one
  ▶ in #7
    ✖ works (1.5ms)
  ✖ in #7 (2ms)
✖ one (2ms)
▶ two
  ✖ works (1ms)
✖ two (1ms)
✖ top (1ms)
✖ failing tests:
✖ works (1.5ms)
✖ works (1ms)
✖ top (1ms)`
	nested := []string{"one > in #7 > works", "two > works", "top"}
	for output, want := range map[string][]string{
		tap:  nested,
		spec: nested,
		"\x1b[41m FAIL \x1b[49m a.test.ts > group > works\n FAIL  b.test.ts > group > works": {"a.test.ts > group > works", "b.test.ts > group > works"},
		"--- FAIL: TestLogout (0.01s)": {"TestLogout"},
	} {
		var r Run
		if r.read(strings.NewReader(output), io.Discard); !slices.Equal(r.Failures, want) {
			t.Errorf("%q has the failures %q, want %q", output, r.Failures, want)
		}
	}
}

func TestRunIsBounded(t *testing.T) {
	var r Run
	var output strings.Builder
	for i := range maxAnomalies + 1 {
		r.Record(worker.Anomaly{})
		fmt.Fprintf(&output, "not ok 1 - test %d\n", i)
	}
	r.read(strings.NewReader(output.String()+strings.Repeat("x", maxLine+1)), io.Discard)
	if len(r.Anomalies) != maxAnomalies || len(r.Failures) != maxFailures || len(r.tail) != maxTail || r.tail[maxTail-1] != "x" {
		t.Errorf("the run keeps %d anomalies, %d failures and %d lines", len(r.Anomalies), len(r.Failures), len(r.tail))
	}
}

func TestReport(t *testing.T) {
	anomaly := func(text string, tests ...string) worker.Anomaly {
		return worker.Anomaly{Region: "eu", Text: text, Advice: "Wait.", Tests: tests}
	}
	r := Report{[]*Run{
		{Profile: "fast", Requests: 1, Failures: []string{"broken"}, tail: []string{"why"}},
		{Profile: "adversarial", Failures: []string{"broken", "group > a", "flaky"}, Anomalies: []worker.Anomaly{
			anomaly("one", "a"), anomaly("two", "a"), anomaly("other", "b"), anomaly("three", "a", "b"), anomaly("four", "a"),
		}},
	}}
	const want = `
The tests fail even without stale reads. Their output ends with:

  why

✗ broken
  fails under fast

✗ group > a
  passes under fast
  fails under adversarial
    … 1 more, then:
    [eu] two
    [eu] three (perhaps in another test)
    [eu] four
  → Wait.

✗ flaky
  passes under fast
  fails under adversarial
    It met no stale read and no refused write. It may be flaky, or depend on another test.
`
	if r.String() != want || r.Err() == nil {
		t.Errorf("error %v and report%v\nwant%s", r.Err(), r, want)
	}
}

func TestReportClaimsOnlyWhatPassed(t *testing.T) {
	r := Report{[]*Run{{Profile: "fast", Passed: true, Requests: 1}, {Profile: "adversarial", Passed: true, Requests: 1}}}
	if r.Err() != nil || !strings.Contains(r.String(), "The tests pass under fast and adversarial.") {
		t.Errorf("error %v and report %q, want a pass under the two profiles that ran", r.Err(), r)
	}
	r.Runs[1].Doubt("a reason")
	if err := r.Err(); err == nil || err.Error() != "the run under adversarial is inconclusive: a reason" || r.String() != "" || strings.Contains(r.Runs[1].String(), "passed") {
		t.Errorf("error %v, report %q and run %q, want neither a pass nor a failed test", err, r, r.Runs[1])
	}
}

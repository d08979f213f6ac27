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
	for output, want := range map[string]string{
		"ok 1 - a\n    not ok 2 - bug \\#7\nnot ok 1 - group\n  failureType: 'subtestsFailed'\nnot ok 3 - later # TODO": "bug #7",
		"  ✖ logs out (1.5ms)\n✖ group (2ms)\n✖ failing tests:\n✖ logs out (1.5ms)":                                     "logs out",
		"\x1b[41m FAIL \x1b[49m test/a.test.ts > group > logs out":                                                      "group > logs out",
		"--- FAIL: TestLogout (0.01s)": "TestLogout",
	} {
		var r Run
		if r.read(strings.NewReader(output), io.Discard); !slices.Equal(r.Failures, []string{want}) {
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

package scenario_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// small begins a scenario with the nodes a-1, a-2 and b-1. It has six lines.
const small = `scenario: v1
name: small
topology:
  regions:
    - {id: a, at: [50, 8], nodes: 2}
    - {id: b, at: [40, -74], nodes: 1}
`

// variedBookmark gives a scenario one variant without bookmarks and one with them. It has two
// lines.
const variedBookmark = `vary: {bookmark: [none, read-your-writes]}
workload: {session: {bookmark: "${bookmark}"}}
`

// pair begins a scenario with the nodes a-1 and b-1.
const pair = `scenario: v1
name: validity
topology: {regions: [{id: a, at: [0, 0]}, {id: b, at: [0, 1]}]}
`

// far is like pair, with a round trip of 200 ms.
const far = pair + "network: {matrix_rtt_ms: {a-b: 200}}\n"

func parse(t *testing.T, text string) *scenario.File {
	t.Helper()
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		t.Fatalf("Parse: %v, of\n%s", err, text)
	}
	return f
}

func mustCase(t *testing.T, f *scenario.File, v scenario.Variant, seed uint64) *scenario.Case {
	t.Helper()
	c, err := f.Case(v, seed)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// firstCase returns the first variant of a scenario with its first seed.
func firstCase(t *testing.T, text string) *scenario.Case {
	t.Helper()
	f := parse(t, text)
	return mustCase(t, f, f.Variants[0], f.Seeds.From)
}

func runCase(t *testing.T, c *scenario.Case) *scenario.Run {
	t.Helper()
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// run runs the first variant of a scenario with its first seed.
func run(t *testing.T, text string) *scenario.Run {
	t.Helper()
	return runCase(t, firstCase(t, text))
}

// wantCode checks the exit code of a run.
func wantCode(t *testing.T, r *scenario.Run, want scenario.Code) {
	t.Helper()
	if got := r.Code(); got != want {
		t.Errorf("the exit code is %d, want %d:\n%s", got, want, r.Summary())
	}
}

// mustHold runs a scenario, and fails the test unless all of its assertions hold.
func mustHold(t *testing.T, text string) *scenario.Run {
	t.Helper()
	r := run(t, text)
	for _, v := range r.Verdicts {
		if !v.Holds {
			t.Errorf("%s: %s", v.Assertion.Text, v.Message)
		}
	}
	return r
}

// wantVerdicts runs a scenario with the keys of want as its assertions. The line of the summary
// that describes an assertion must contain all of the texts that want lists for it.
func wantVerdicts(t *testing.T, text string, want map[string][]string) *scenario.Run {
	t.Helper()
	text += "\nassert:\n"
	for assertion := range want {
		text += "  - " + assertion + "\n"
	}
	r := run(t, text)
	for assertion, parts := range want {
		before, after, _ := strings.Cut(r.Summary(), assertion+":")
		message, _, _ := strings.Cut(after, "\n")
		line := before[strings.LastIndex(before, "\n")+1:] + message
		for _, part := range parts {
			if !strings.Contains(line, part) {
				t.Errorf("%s: %s; want %q", assertion, line, part)
			}
		}
	}
	return r
}

// near returns an assertion that a metric is within the given fraction of want.
func near(metric string, want, tolerance float64) string {
	if metric == "residue" {
		return fmt.Sprintf("{expect: residue, ge: %.3f%%, le: %.3f%%}", 100*want*(1-tolerance), min(100*want*(1+tolerance), 100))
	}
	return fmt.Sprintf("{expect: %s, ge: %.3f, le: %.3f}", metric, want*(1-tolerance), want*(1+tolerance))
}

// measured returns the first measurement of the assertion with the given index.
func measured(r *scenario.Run, assertion int) scenario.Measurement {
	return r.Verdicts[assertion].Measurements[0]
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %v, want one with %q", err, want)
	}
}

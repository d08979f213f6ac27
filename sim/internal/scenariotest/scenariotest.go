// Package scenariotest helps tests to write small scenarios, run them and check their verdicts.
package scenariotest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// Small begins a scenario with the nodes a-1, a-2 and b-1. It has six lines.
const Small = `scenario: v1
name: small
topology:
  regions:
    - {id: a, at: [50, 8], nodes: 2}
    - {id: b, at: [40, -74], nodes: 1}
`

// Pair begins a scenario with the nodes a-1 and b-1.
const Pair = `scenario: v1
name: validity
topology: {regions: [{id: a, at: [0, 0]}, {id: b, at: [0, 1]}]}
`

// Far is like Pair, with a round trip of 200 ms.
const Far = Pair + "network: {matrix_rtt_ms: {a-b: 200}}\n"

// ThreeRegions has the region a, to which b is nearer than c.
const ThreeRegions = `scenario: v1
name: regions
topology: {regions: [{id: a, at: [0, 0], nodes: 3}, {id: c, at: [0, 2], nodes: 3}, {id: b, at: [0, 1], nodes: 3}]}
network: {matrix_rtt_ms: {a-b: 80, a-c: 200, b-c: 150}}
`

// LogHeader is the first line of a request log.
const LogHeader = "time,region,op,key,size\n"

// Parse returns the scenario in text, which must be valid.
func Parse(t *testing.T, text string) *scenario.File {
	t.Helper()
	f, err := scenario.Parse([]byte(text))
	if err != nil {
		t.Fatalf("Parse: %v, of\n%s", err, text)
	}
	return f
}

// MustCase returns a variant of a scenario with a seed.
func MustCase(t *testing.T, f *scenario.File, v scenario.Variant, seed uint64) *scenario.Case {
	t.Helper()
	c, err := f.Case(v, seed)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// FirstCase returns the first variant of a scenario with its first seed.
func FirstCase(t *testing.T, text string) *scenario.Case {
	t.Helper()
	f := Parse(t, text)
	return MustCase(t, f, f.Variants[0], f.Seeds.From)
}

// RunCase runs a case, whose assertions need not hold.
func RunCase(t *testing.T, c *scenario.Case) *scenario.Run {
	t.Helper()
	r, err := c.Run(nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Run runs the first variant of a scenario with its first seed.
func Run(t *testing.T, text string) *scenario.Run {
	t.Helper()
	return RunCase(t, FirstCase(t, text))
}

// WantCode checks the exit code of a run.
func WantCode(t *testing.T, r *scenario.Run, want scenario.Code) {
	t.Helper()
	if got := r.Code(); got != want {
		t.Errorf("the exit code is %d, want %d:\n%s", got, want, r.Summary())
	}
}

// MustHold runs a scenario, and fails the test unless all of its assertions hold.
func MustHold(t *testing.T, text string) *scenario.Run {
	t.Helper()
	r := Run(t, text)
	for _, v := range r.Verdicts {
		if !v.Holds {
			t.Errorf("%s: %s", v.Assertion.Text, v.Message)
		}
	}
	return r
}

// WantVerdicts runs a scenario with the keys of want as its assertions. The line of the summary
// that describes an assertion must contain all of the texts that want lists for it.
func WantVerdicts(t *testing.T, text string, want map[string][]string) *scenario.Run {
	t.Helper()
	text += "\nassert:\n"
	for assertion := range want {
		text += "  - " + assertion + "\n"
	}
	r := Run(t, text)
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

// Measured returns the first measurement of the assertion with the given index.
func Measured(r *scenario.Run, assertion int) scenario.Measurement {
	return r.Verdicts[assertion].Measurements[0]
}

// Near returns an assertion that a metric is within the given fraction of want.
func Near(metric string, want, tolerance float64) string {
	if metric == "residue" {
		return fmt.Sprintf("{expect: residue, ge: %.3f%%, le: %.3f%%}", 100*want*(1-tolerance), min(100*want*(1+tolerance), 100))
	}
	return fmt.Sprintf("{expect: %s, ge: %.3f, le: %.3f}", metric, want*(1-tolerance), want*(1+tolerance))
}

// WriteLog returns a directory with the file log.csv.
func WriteLog(t testing.TB, log string) scenario.Logs {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "log.csv"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	return scenario.Logs{Dir: dir}
}

// ReplayCase returns the first case of a scenario that replays log as log.csv.
func ReplayCase(t *testing.T, text, log string) *scenario.Case {
	t.Helper()
	f, err := scenario.ParseWith([]byte(text), WriteLog(t, log))
	if err != nil {
		t.Fatal(err)
	}
	return MustCase(t, f, nil, 1)
}

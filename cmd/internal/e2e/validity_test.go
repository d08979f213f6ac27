package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/sim/report"
)

var validity = flag.Bool("validity", false, "run the tests that compare the simulator with real nodes")

// TestSimulatorMatchesRealNodes runs each scenario on both targets. Every assertion must have the
// same result, and the metrics must agree. With -v, it prints the tables of
// sim/validity/real-nodes.md.
func TestSimulatorMatchesRealNodes(t *testing.T) {
	if !*validity {
		t.Skip("takes about a quarter of an hour on an idle machine; run it with 'make validity'")
	}
	build(t)
	for _, name := range []string{"partition", "crash", "overload", "clock", "region", "cities", "flows"} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join("testdata", "validity", name+".yaml")
			simulated := summarize(t, "sim", file)
			live := summarize(t, "chaos", file)
			if simulated.Verdict != live.Verdict {
				t.Errorf("the simulator says %q, and real nodes say %q: %+v", simulated.Verdict, live.Verdict, live.Failure)
			}
			for i, check := range simulated.Checks {
				if check.Status == report.NotChecked {
					t.Errorf("%s was not checked in the simulator", check.Label)
				}
				if other := live.Checks[i]; check.Status != other.Status {
					t.Errorf("%s: %s in the simulator, and %s on real nodes: %s", check.Label, check.Status, other.Status, other.Result)
				}
			}

			table := strings.Join(live.Notes, "\n")
			liveMetrics := slices.Concat(live.Metrics, live.OverTime)
			for i, m := range slices.Concat(simulated.Metrics, simulated.OverTime) {
				inSim, onNodes := m.Estimates[0], liveMetrics[i].Estimates[0]
				if !m.Period.IsZero() {
					m.Label += ", " + m.Period.String()
				}
				if inSim == nil || onNodes == nil {
					t.Fatalf("%s was not measured on both targets", m.Title())
				}
				if !agree(inSim, onNodes) {
					t.Errorf("%s is %s in the simulator, and %s on real nodes", m.Title(), inSim.Text, onNodes.Text)
				}
				table += fmt.Sprintf("\n| %s | %s | %s |", m.Title(), inSim.Text, onNodes.Text)
			}
			t.Log(table)
		})
	}
}

// summarize returns the result of 'hearsay sim run' or 'hearsay chaos run', whether or not the
// scenario passes.
func summarize(t *testing.T, target, file string) (s report.Summary) {
	t.Helper()
	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), filepath.Join(binDir, "hearsay"), target, "run", file, "--report", "none", "--output", "json")
	cmd.Env = append(cmd.Environ(), "TMPDIR="+t.TempDir()) // a failed run keeps the data of its nodes
	cmd.Stderr = &log
	out, err := cmd.Output()
	if json.Unmarshal(out, &s) != nil || s.Runs == 0 {
		t.Fatalf("%v: %v\n%s%s", cmd, err, out, &log)
	}
	return s
}

// agree reports whether two estimates are within 10 % of each other, or their confidence intervals
// overlap.
func agree(a, b *report.Estimate) bool {
	if a.Censored || b.Censored {
		return a.Censored == b.Censored
	}
	near := math.Abs(a.Mean-b.Mean) <= 0.1*b.Mean
	overlap := a.Interval.Low <= b.Interval.High && b.Interval.Low <= a.Interval.High
	return near || overlap
}

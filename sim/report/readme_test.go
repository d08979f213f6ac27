package report_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"hearsay/sim"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// TestDocumentedCommands ignores numbers, so this test compares those of the README's experiment.
func TestREADMEHasCurrentFigures(t *testing.T) {
	readme := string(sim.Must(os.ReadFile("../../README.md")))
	block := regexp.MustCompile(`\$ hearsay sim run (\S+)\n((?:.*%\n)+)`).FindStringSubmatch(readme)
	if block == nil {
		t.Fatal("the README has no experiment with figures")
	}
	f := sim.Must(scenario.Parse(sim.Must(os.ReadFile("../../" + block[1]))))
	r := &report.Report{Name: f.Name}
	for i := range f.Seeds.Count {
		c := sim.Must(f.Case(nil, f.Seeds.From+i))
		r.Add(r.Analyze(sim.Must(c.Run(nil)), 0))
	}

	got := r.Summarize().String()
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for line := range strings.Lines(block[2]) {
		if !strings.Contains(words(got), words(line)) {
			t.Errorf("the README has %q, but the result is\n%s", line, got)
		}
	}
}

// A scenario without metrics has no table, but its verdict depends on the defaults too.
func TestEveryOutputNamesTheDefaults(t *testing.T) {
	const text = "scenario: v1\nname: x\ntime: {run: 1s}\ntopology: {regions: [fra, nyc]}\nassert: [{always: convergence}]"
	c := sim.Must(sim.Must(scenario.Parse([]byte(text))).Case(nil, 1))
	r := &report.Report{Scenario: text}
	r.Add(r.Analyze(sim.Must(c.Run(nil)), 0))
	s := r.Summarize()
	for _, output := range []string{s.String(), s.Markdown(), s.Defaults} {
		if want := "Defaults in use: 1200 sessions, 20 requests a second"; !strings.Contains(output, want) {
			t.Errorf("want %q in\n%s", want, output)
		}
	}
	if !strings.Contains(s.Markdown(), "\n    time: {run: 1s}\n") {
		t.Errorf("want the scenario in\n%s", s.Markdown())
	}
}

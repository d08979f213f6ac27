package scenario_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

// readReference returns the pages that describe the format, one after another.
func readReference(t *testing.T) (reference []byte) {
	t.Helper()
	for _, page := range []string{"scenarios.md", "workloads.md", "assertions.md"} {
		text, err := os.ReadFile("../../docs/" + page)
		if err != nil {
			t.Fatal(err)
		}
		reference = append(reference, text...)
	}
	return reference
}

func TestExamplesOfTheReference(t *testing.T) {
	reference := readReference(t)
	const (
		head   = "scenario: v1\nname: example\n"
		cities = head + "topology: {regions: [fra, lon, nyc]}\n"
		region = head + "topology: {regions: [hkg, %s]}"
		code   = "`([^`]+)`"
	)
	// Each example in a passage is put into a scenario.
	for _, tt := range []struct{ passage, example, scenario string }{
		{passage: `(?s).*`, example: "(?s)```yaml\n(scenario:.*?)```", scenario: "%s"},
		{passage: `(?s)- A region of.*?A delay depends`, example: "`([a-z-]+)`", scenario: region},
		{passage: `\| time \|.*`, example: code, scenario: cities + "time: {run: %s}"},
		{passage: `\| fraction \|.*`, example: code, scenario: cities + "assert: [{expect: availability, ge: %s}]"},
		{passage: `\| rate \|.*`, example: code, scenario: cities + "workload: {arrival: {rate: %s}}"},
		{passage: `(?s).minority., .majority.*?or the`, example: code, scenario: cities + `faults: [{do: proc.crash, for: 1s, on: "%s"}]`},
		{passage: `\| .groups. \|.*`, example: "as in " + code, scenario: cities + "faults: [{do: net.partition, for: 1s, groups: %s}]"},
		{passage: `(?s).*`, example: "`(.expect: drain_ratio.*?)`", scenario: cities + "assert: [%s]"},
	} {
		examples := regexp.MustCompile(tt.example).FindAllSubmatch(regexp.MustCompile(tt.passage).Find(reference), -1)
		if examples == nil {
			t.Errorf("the reference has no example %q in %q", tt.example, tt.passage)
		}
		for _, example := range examples {
			firstCase(t, fmt.Sprintf(tt.scenario, example[1]))
		}
	}
}

// The reference mentions every name.
func TestReference(t *testing.T) {
	text := readReference(t)
	// Errors list all valid names.
	const unknown = "xxxxxxxxxxxxxxxx"
	for _, format := range []string{
		"faults: [{do: net.cut, %s: 1}]",
		"assert: [{measure: %s}]",
		"assert: [{always: %s}]",
		"%s: 1",
		"workload: {%s: 1}",
		"store: {%s: 1}",
		"network: {%s: 1}",
		"time: {%s: 1}",
	} {
		wrong := fmt.Sprintf(format, unknown)
		_, err := scenario.Parse([]byte(small + wrong + "\n"))
		if err == nil {
			t.Fatalf("no error for %s", wrong)
		}
		_, list, found := strings.Cut(err.Error(), ", want ")
		names := regexp.MustCompile(`[a-z_]+(\.[a-z_]+)?`).FindAllString(strings.Replace(list, " or ", ", ", 1), -1)
		if !found || len(names) < 3 {
			t.Errorf("%s: %v, want a list of all names", wrong, err)
		}
		for _, name := range names {
			if !regexp.MustCompile("`[^`\n]*\\b" + regexp.QuoteMeta(name) + "\\b[^`\n]*`").Match(text) {
				t.Errorf("scenarios.md, workloads.md and assertions.md in docs lack %s", name)
			}
		}
	}
}

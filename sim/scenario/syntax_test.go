package scenario

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
)

// checkSameMeaning fails unless the parser and the schema accept both texts, and they describe the
// same runs.
func checkSameMeaning(t *testing.T, short, long string) {
	t.Helper()
	meaning := func(text string) []any {
		source := []byte("scenario: v1\nname: x\ntopology: {regions: [{id: fra, nodes: 2}, nyc]}\n" + text)
		if err := validate(t, source); err != nil {
			t.Errorf("the schema refuses %s: %v", text, err)
		}
		f, err := Parse(source)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		c := sim.Must(f.Case(f.Variants[0], 1))
		all := []any{f.Seeds, c.Config, c.Defaults, c.Units}
		for _, a := range c.Asserts {
			all = append(all, a.Quantiles, a.Label)
		}
		return all
	}
	if !reflect.DeepEqual(meaning(short), meaning(long)) {
		t.Errorf("%s does not mean %s", short, long)
	}
}

func TestSingleValueStandsForTheMainField(t *testing.T) {
	reference := string(sim.Must(os.ReadFile("../../docs/scenarios.md")))
	for path, main := range mainFields {
		names := strings.Split(path, ".")
		_, example, found := strings.Cut(reference, "| `"+names[len(names)-1]+": ")
		if !found {
			t.Fatalf("the reference has no short form of %s", path)
		}
		value, _, _ := strings.Cut(example, "`")
		file := func(text string) string {
			for _, name := range slices.Backward(names[1:]) {
				text = fmt.Sprintf("{%s: %s}", name, text)
			}
			return names[0] + ": " + text
		}
		checkSameMeaning(t, file(value), file(fmt.Sprintf("{%s: %s}", main, value)))
	}
}

func TestOtherSpellings(t *testing.T) {
	for _, tt := range []struct{ file, short, long string }{
		{"assert: {measure: latency, quantile: %s}", "[p50, p99.9, max]", "[50%, 99.9%, 100%]"},
		{"assert: {measure: latency, quantile: %s}", "p50", "50%"},
		{"workload: [{arrival: %s}]", "3/min", "0.05/s"},
		{"workload: {arrival: %s}", "{think: 1s}", "{model: closed, think: 1s}"},
		{"workload: {values: %s}", "1KB", "1000"},
		{"vary: {x: [10]}\nworkload: {values: %s}", `"${x}"`, `{bytes: "${x}"}`},
		{"network: {bandwidth: %s}", "10Mbps", "10Mbit"},
		{"faults: {do: net.bandwidth, rate: %s}", "64kbit/s", "64kbit"},
		{"faults: {do: net.delay%s}", ", on: all", ""},
	} {
		checkSameMeaning(t, fmt.Sprintf(tt.file, tt.short), fmt.Sprintf(tt.file, tt.long))
	}
}

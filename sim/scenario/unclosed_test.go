package scenario_test

import (
	"testing"

	"hearsay/sim/scenario"
)

func TestSyntaxErrorIsAtItsCause(t *testing.T) {
	const below = "workload: {name: \"x\", keys: 3}\nseeds: 2\n"
	for line, want := range map[string]string{
		"topology: {regions: [a, b]":  "3:11: this { is not closed",
		"topology: {regions: [a, b}":  "3:21: this [ is not closed",
		"topology:\n  regions: [a, b": "4:12: this [ is not closed",
		`doc: "Why?`:                  "3:6: this quote is not closed",
		`doc: 'Why?`:                  "3:6: this quote is not closed",
		"vary: {x: [a\n  b]}":         "add a comma to the line above or, if one text continues here, put it in quotes",
		"vary: {x: a\n  y: b}":        "add a comma to the line above",
		"doc: a\n  time: 3s":          "check this line and the one above",
	} {
		t.Run(line, func(t *testing.T) {
			_, err := scenario.Parse([]byte("scenario: v1\nname: x\n" + line + "\n" + below))
			wantError(t, err, want)
		})
	}
}

func TestValidYAMLThatTheLibraryMisreads(t *testing.T) {
	for text, want := range map[string]string{
		"%YAML 1.2\n---\nvalue: a\n...\n":              "a",
		"{value: a long\n  text that\n  wraps, b: c}":  "a long text that wraps",
		"{value: 12\r\n  apples}":                      "12 apples",
		"---\nvalue: a text\n  outside of braces\n---": "a text outside of braces",
	} {
		root, err := scenario.ParseYAML([]byte(text), scenario.MaxBytes)
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := root.Children()[0].Text(); got != want {
			t.Errorf("%q has the value %q, want %q", text, got, want)
		}
	}
}

func TestAWholeNumberHasNoFraction(t *testing.T) {
	for text, errors := range map[string]int{"1": 0, "1.0": 0, "1.9": 1} {
		root, err := scenario.ParseYAML([]byte("seed: "+text), scenario.MaxBytes)
		if err != nil {
			t.Fatal(err)
		}
		var d scenario.Decoder
		var plan struct{ Seed uint64 }
		if d.Decode(root, &plan); len(d.Errors) != errors || (errors == 0 && plan.Seed != 1) {
			t.Errorf("seed: %s gives %d and the errors %v, want %d errors", text, plan.Seed, d.Errors, errors)
		}
	}
}

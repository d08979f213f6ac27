package yamlfile_test

import (
	"testing"

	"hearsay/sim/yamlfile"
)

func TestValidYAMLThatTheLibraryMisreads(t *testing.T) {
	for text, want := range map[string]string{
		"%YAML 1.2\n---\nvalue: a\n...\n":              "a",
		"{value: a long\n  text that\n  wraps, b: c}":  "a long text that wraps",
		"{value: 12\r\n  apples}":                      "12 apples",
		"---\nvalue: a text\n  outside of braces\n---": "a text outside of braces",
	} {
		root, err := yamlfile.Parse([]byte(text), len(text))
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := root.Children()[0].Text(); got != want {
			t.Errorf("%q has the value %q, want %q", text, got, want)
		}
	}
}

func TestAWholeNumberHasNoFraction(t *testing.T) {
	for text, errors := range map[string]int{"1": 0, "1.0": 0, "1.9": 1} {
		root, err := yamlfile.Parse([]byte("seed: "+text), 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		var d yamlfile.Decoder
		var plan struct{ Seed uint64 }
		if d.Decode(root, &plan); len(d.Errors) != errors || (errors == 0 && plan.Seed != 1) {
			t.Errorf("seed: %s gives %d and the errors %v, want %d errors", text, plan.Seed, d.Errors, errors)
		}
	}
}

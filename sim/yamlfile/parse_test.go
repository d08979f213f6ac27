package yamlfile_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/yamlfile"
)

func TestValidYAMLThatTheLibraryMisreads(t *testing.T) {
	for text, want := range map[string]string{
		"%YAML 1.2\n---\nvalue: a\n...\n":              "a",
		"{value: a long\n  text that\n  wraps, b: c}":  "a long text that wraps",
		"%YAML\t1.2\n---\nvalue: a":                    "a",
		"# b\n%YAML \t1.2\t# c\r\n---\r\nvalue: a":     "a",
		"%TAG\t!e!\ttag:a,2000:\n---\nvalue: a":        "a",
		"%TAG !e! tag:a,2000:\n---\nvalue: a":          "a",
		"---\n# heading\n---\nvalue: a":                "a",
		"value: a\r\n---\r\n# end\r\n---\r\n...\r\n":   "a",
		"value: |\n  a\n  ---\n  ---\n  b\n":           "a\n---\n---\nb\n",
		"value: |\n  hello!":                           "hello!",
		"value: 1\t5\t# tabs":                          "1\t5",
		"value:\ta\tb\n  c":                            "a\tb c",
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

func TestNoPartOfAFileIsIgnored(t *testing.T) {
	for text, want := range map[string]string{
		"a: 1\n---\nb: 2":                    "3:1: a second YAML document begins here: remove the line ---",
		"a: 1\n---\n# heading\n---\nb: 2":    "5:1: a second YAML document",
		"a: 1\r\n---\r\n\r\n---\r\nb: 2":     "5:1: a second YAML document",
		"a: 1\n...\n---\n--- {b: 2}":         "4:5: a second YAML document",
		"a: 1\n...\nb: 2":                    "remove the line ... above it",
		"%b: 2\n---\na: 1":                   "1:1: the only directives are %YAML 1.x and %TAG",
		"a: 1\n...\n%b: 2\n---":              "3:1: the only directives are %YAML 1.x and %TAG",
		"%YAML 1.2 b: 2\n---\na: 1":          "1:1: the only directives are %YAML 1.x and %TAG",
		"%FOO bar\n---\na: 1":                "1:1: the only directives are",
		"a: 1\n--- checks ---\nb: 2":         "2:5: a second YAML document begins here: remove the --- in this line",
		"a: 1\n...\nsome notes":              "make them comments with #",
		"{a: 1,\tb: 2}":                      "a tab comes before the name of this field",
		"names: {a: 1,\tb: 2}":               "a tab comes before the name of this field",
		"a: 1\n...\n!b":                      "3:1: a second YAML document",
		"a: !b":                              "want a whole number",
		"a: !b 1":                            "want a whole number",
		"{a: 1, a}":                          `"a" already defined`,
		"names: {? x: 1}":                    "? has a special meaning",
		"names: {!x y: 1}":                   "!x has a special meaning",
		"names: {x<<: 1}":                    "<< has a special meaning",
		"pair: [1, 2, 3]":                    "at most 2 items",
		"pair: [1.5, 2]":                     "want a whole number",
		"---\n# nothing but comments\n---\n": "want a YAML document",
	} {
		root, err := yamlfile.Parse([]byte(text), len(text))
		if err == nil {
			var d yamlfile.Decoder
			var file struct {
				A, B  int
				Names map[string]int
				Pair  [2]int
			}
			if d.Decode(root, &file); d.Errors != nil {
				err = d.Errors[0]
			}
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q gives the error %v, want %q", text, err, want)
		}
	}
}

// The throughput must not depend on the number of lines.
func BenchmarkWrappedText(b *testing.B) {
	for _, lines := range []int{1000, 100_000} {
		b.Run(fmt.Sprint(lines), func(b *testing.B) {
			text := []byte("{value: a" + strings.Repeat("\n b", lines) + "}")
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				if _, err := yamlfile.Parse(text, len(text)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

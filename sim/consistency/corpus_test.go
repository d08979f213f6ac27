package consistency_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/sim/consistency"
)

// readCorpus returns the texts of the histories in testdata, by the names of their files.
func readCorpus(t *testing.T) map[string]string {
	t.Helper()
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no histories in testdata: %v", err)
	}
	corpus := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		corpus[strings.TrimSuffix(filepath.Base(file), ".txt")] = string(text)
	}
	return corpus
}

// TestCorpus checks that each history in testdata violates exactly the properties that it lists.
func TestCorpus(t *testing.T) {
	for name, text := range readCorpus(t) {
		t.Run(name, func(t *testing.T) {
			example := parse(t, text)
			report := consistency.Check(&example.history, example.options)
			for _, f := range report.Findings {
				switch want := slices.Contains(example.violates, f.Property); {
				case want && f.Holds():
					t.Errorf("%s holds, want a violation", f.Property)
				case !want && !f.Holds():
					t.Errorf("%s is violated: %s", f.Property, f.Message)
				case want && f.Message == "":
					t.Errorf("%s is violated, but has no message", f.Property)
				case want && f.Violations > f.Checked:
					t.Errorf("%s: %d violations in %d cases, want at most one for each case", f.Property, f.Violations, f.Checked)
				}
			}
			for i, p := range example.violates {
				f := report.Finding(p)
				if f == nil {
					t.Errorf("the file names the unknown property %s", p)
					continue
				}
				hasWitness := i == 0 // a file gives the witness of its first property only
				if hasWitness && !slices.Equal(f.Witness, example.witness) {
					t.Errorf("%s: the witness is %d, want %d; it says %q", p, f.Witness, example.witness, f.Message)
				}
			}
		})
	}
}

func TestCorpusViolatesEveryProperty(t *testing.T) {
	var violated []consistency.Property
	for _, text := range readCorpus(t) {
		violated = append(violated, parse(t, text).violates...)
	}
	// A report has a finding for every property, even if its history is empty.
	for _, f := range consistency.Check(&consistency.History{}, consistency.Options{}).Findings {
		if !slices.Contains(violated, f.Property) {
			t.Errorf("no history in testdata violates %s", f.Property)
		}
	}
}

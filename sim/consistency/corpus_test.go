package consistency_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/sim/consistency"
)

// TestCorpus checks histories with known violations. Every property has at least one, which
// violates only the properties that it lists.
func TestCorpus(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no histories in testdata: %v", err)
	}
	violated := map[consistency.Property]bool{}
	var all []consistency.Finding
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			r := parse(t, string(text))
			report := consistency.Check(&r.h, r.options)
			all = report.Findings
			for _, f := range report.Findings {
				switch want := slices.Contains(r.violates, f.Property); {
				case want && f.Holds():
					t.Errorf("%s holds, want a violation", f.Property)
				case !want && !f.Holds():
					t.Errorf("%s is violated: %s", f.Property, f.Message)
				case want && (f.Message == "" || f.Violations > f.Checked):
					t.Errorf("%s: %d violations in %d cases with the message %q, want a message and at most one for each case",
						f.Property, f.Violations, f.Checked, f.Message)
				}
				if !f.Holds() {
					violated[f.Property] = true
				}
			}
			for i, p := range r.violates {
				f := report.Finding(p)
				if f == nil {
					t.Errorf("the file names the unknown property %s", p)
				} else if i == 0 && !slices.Equal(f.Witness, r.witness) {
					t.Errorf("%s: the witness is %d, want %d; it says %q", p, f.Witness, r.witness, f.Message)
				}
			}
		})
	}
	for _, f := range all {
		if !violated[f.Property] {
			t.Errorf("no history in testdata violates %s", f.Property)
		}
	}
}

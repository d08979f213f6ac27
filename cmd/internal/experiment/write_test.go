package experiment

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// writeReport runs a job, and writes its report to path.
func writeReport(t *testing.T, path string) {
	t.Helper()
	if err := PrepareReport(path); err != nil {
		t.Fatal(err)
	}
	r := &Runner{ReportPath: path, Display: &interrupter{runsLeft: -1}}
	if err := r.RunJob(t.Context(), fourVariants("{always: convergence}")); err != nil {
		t.Fatal(err)
	}
}

func TestUnwrittenReportLeavesNoFileOfThePreviousOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "r.html")
	writeReport(t, path)
	mine := writeFile(t, dataDir(path), "notes.txt", "mine")

	failure := errors.New("no record")
	rep := &Report{Path: path, shown: source{record: func() (*record, error) { return nil, failure }}}
	if err := rep.write(); !errors.Is(err, failure) {
		t.Fatalf("write = %v, want %v", err, failure)
	}
	pages, _ := filepath.Glob(path) // the patterns are valid
	data, _ := filepath.Glob(filepath.Join(dataDir(path), "*"))
	if len(pages) > 0 || len(data) != 1 || data[0] != mine {
		t.Errorf("the files are %q and %q, want only %s", pages, data, mine)
	}
	writeReport(t, path)
}

func TestPrivateReportStaysPrivate(t *testing.T) {
	path := filepath.Join(t.TempDir(), "r.html")
	writeReport(t, path)
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	writeReport(t, path)
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("Stat = %v, %v, want the mode 0600", info, err)
	}
}

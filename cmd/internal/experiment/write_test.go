package experiment

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"hearsay/node/io/atomicfile"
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

// contents returns the text of each file below dir.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	texts := make(map[string]string)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		texts[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

func TestUnwrittenReportLeavesThePreviousOneWhole(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "r.html")
	writeReport(t, path)
	before := contents(t, dir)

	failure := errors.New("disk full")
	rep := &Report{Path: path, shown: source{record: func() (*record, error) { return nil, failure }}}
	if err := rep.write(); !errors.Is(err, failure) {
		t.Errorf("write = %v, want %v", err, failure)
	}
	var out draft
	out.add(filepath.Join(dataDir(path), PlanFile), atomicfile.Bytes([]byte("new")))
	out.add(path, func(*os.File) error { return failure })
	if err := out.replace(previousFiles(path, maxResultFile)); !errors.Is(err, failure) {
		t.Errorf("replace = %v, want %v", err, failure)
	}
	out.discard()
	if after := contents(t, dir); !maps.Equal(after, before) {
		t.Errorf("the files are %q, want the %d previous ones unchanged", slices.Sorted(maps.Keys(after)), len(before))
	}
}

func TestReportCannotGoToStandardOutput(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := PrepareReport("-"); err == nil {
		t.Error("the name - is accepted")
	}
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

package experiment

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/node/io/bounded"
)

func writeFile(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestShardSizeLimit(t *testing.T) {
	const text = "a line of a log\n"
	for excess, want := range map[int]error{0: nil, 1: bounded.ErrTooLarge} {
		limit := int64(len(text) - excess)
		if _, err := scanShards(strings.NewReader(text), limit); !errors.Is(err, want) {
			t.Errorf("shards that are %d bytes above the limit: %v, want %v", excess, err, want)
		}
	}
}

// The plots of a previous report are listed in its result, so they stay if that is too large to
// read.
func TestPreviousResultLimits(t *testing.T) {
	for _, tt := range []struct {
		excess int
		kept   bool
	}{
		{excess: 0, kept: false},
		{excess: 1, kept: true},
	} {
		path := filepath.Join(t.TempDir(), "r.html")
		if err := PrepareReport(path); err != nil {
			t.Fatal(err)
		}
		dir := dataDir(path)
		text := `{"plots":[{"name":"a"}]}`
		writeFile(t, dir, ResultFile, text)
		plot := writeFile(t, dir, plotPrefix+"a.svg", "")
		if files := previousFiles(path, int64(len(text)-tt.excess)); slices.Contains(files, plot) == tt.kept {
			t.Errorf("with a result %d bytes above the limit, the files are %q, want the plot kept: %t", tt.excess, files, tt.kept)
		}
	}
}

func TestForgedJobsAreRefused(t *testing.T) {
	job := &Job{Scenario: "{scenario: v1, name: x, topology: {regions: [{id: a, nodes: 3}]}}", Variant: map[string]string{"a": "b"}}
	if _, err := job.Space(); !errors.Is(err, errNoRuns) {
		t.Errorf("Space = %v, want %v", err, errNoRuns)
	}
	job.Config.Disk = "memory; reboot"
	w, err := NewShardWriter(job, Whole)
	if err != nil {
		t.Fatal(err)
	}
	var lines bytes.Buffer
	if _, err := w.WriteTo(&lines); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadShards(&lines); !strings.Contains(fmt.Sprint(err), "unknown disk") {
		t.Errorf("ReadShards = %v, want an unknown disk", err)
	}
}

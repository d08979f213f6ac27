package experiment

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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
		dir := t.TempDir()
		text := `{"plots":[{"name":"a"}]}`
		writeFile(t, dir, ResultFile, text)
		plot := writeFile(t, dir, plotPrefix+"a.svg", "")
		if err := removePlots(dir, int64(len(text)-tt.excess)); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(plot); (err == nil) != tt.kept {
			t.Errorf("with a result %d bytes above the limit, Stat of the plot = %v, want it kept: %t", tt.excess, err, tt.kept)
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

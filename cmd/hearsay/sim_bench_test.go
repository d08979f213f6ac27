package main

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
)

// BenchmarkSimulator runs the commands by which docs/benchmarks.md measures the simulator, with
// their reports. Add -cpu 1, so that the time includes the garbage collector's.
func BenchmarkSimulator(b *testing.B) {
	command := func(b *testing.B, args ...string) {
		b.Helper()
		var stderr strings.Builder
		if code := run(b.Context(), args, strings.NewReader(""), io.Discard, &stderr); code != exitOK {
			b.Fatalf("hearsay %s: exit code %d: %s", strings.Join(args, " "), code, &stderr)
		}
	}
	files, err := filepath.Glob("testdata/speed/*.yaml")
	if err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
	example := filepath.Join(dir, "init.yaml")
	command(b, "sim", "init", example)

	for _, file := range append(files, example, "../../sim/examples/europe-is-cut-off.yaml") {
		b.Run(strings.TrimSuffix(filepath.Base(file), ".yaml"), func(b *testing.B) {
			for b.Loop() {
				command(b, "sim", "run", file, "--jobs", "1", "--report", filepath.Join(dir, "report.html"))
			}
		})
	}
	b.Run("churn", func(b *testing.B) {
		for b.Loop() {
			command(b, "sim", "explore", "--churn", "--seeds", "300", "--jobs", "1", "--keep", filepath.Join(dir, "failures"))
		}
	})
}

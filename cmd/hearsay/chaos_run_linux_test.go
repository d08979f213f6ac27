package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/testsupport/testenv"
)

func TestKilledRunLeavesNoNodes(t *testing.T) {
	testenv.LongOnly(t, "starts processes")
	dir := t.TempDir()
	path := commandScenario(t, "time: {run: 10m}\nassert: [{always: convergence}]")
	cmd := process(t.Context(), t, "chaos", "run", path, "--report", "none")
	cmd.Env = append(cmd.Env, "TMPDIR="+dir)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	const processes = 6 // each node has a parent that injects its faults
	if !harness.AwaitTrue(func() bool { return processesUsing(dir) == processes }) {
		t.Errorf("%d processes have started, want %d", processesUsing(dir), processes)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it reports the signal
	if !harness.AwaitTrue(func() bool { return processesUsing(dir) == 0 }) {
		t.Errorf("%d processes are left", processesUsing(dir))
	}
}

// processesUsing counts the processes that have dir in their arguments.
func processesUsing(dir string) (count int) {
	paths, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is valid
	for _, path := range paths {
		if args, err := os.ReadFile(path); err == nil && bytes.Contains(args, []byte(dir)) {
			count++
		}
	}
	return count
}

// Package cluster tests whole clusters of real nodes through the hearsay program. See ../DESIGN.md.
package cluster

import (
	"context"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
)

// program is the path of the hearsay that TestMain builds.
var program string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "hearsay-cluster-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	program = filepath.Join(dir, "hearsay")
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "hearsay/cmd/hearsay")
	if out, err := build.CombinedOutput(); err != nil {
		log.Panicf("build hearsay: %v\n%s", err, out)
	}
	harness.ResetEnvironment()
	m.Run()
}

// The exit codes that 'hearsay --help' documents.
const (
	exitOK       = 0
	exitFailed   = 1
	exitUsage    = 2
	exitNotFound = 3
	exitNoAnswer = 4
)

type result struct {
	code           int
	stdout, stderr string
}

// hearsay runs the program to its end.
func hearsay(t *testing.T, args ...string) result {
	t.Helper()
	return hearsayIn(t, "", args...)
}

func hearsayIn(t *testing.T, stdin string, args ...string) result {
	t.Helper()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdin = strings.NewReader(stdin)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		return result{code: -1, stderr: err.Error()}
	}
	return result{code: cmd.ProcessState.ExitCode(), stdout: stdout.String(), stderr: stderr.String()}
}

// must is hearsay for a command that must succeed.
func must(t *testing.T, args ...string) string {
	t.Helper()
	r := hearsay(t, args...)
	if r.code != exitOK {
		t.Fatalf("hearsay %s: exit code %d: %s", strings.Join(args, " "), r.code, r.stderr)
	}
	return r.stdout
}

// process returns a process of the program that has not been started.
func process(ctx context.Context, t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	return cmd
}

// concurrently calls f for all items at once, and returns the error of each.
func concurrently[T any](items []T, f func(i int, item T) error) []error {
	errs := make([]error, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { errs[i] = f(i, item) })
	}
	calls.Wait()
	return errs
}

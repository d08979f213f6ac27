package main

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"hearsay/node/testsupport/testenv"
)

// TestScripts runs the files in testdata/script, which test commands that need no cluster. The
// testscript package documents their syntax. To run a single file, use -run TestScripts/NAME. In a
// script, $SCENARIOS is the directory of the shipped scenarios.
func TestScripts(t *testing.T) { runScripts(t, "testdata/script") }

// TestSimulatorScripts runs the files in testdata/sim, which test 'hearsay sim' in the same way.
func TestSimulatorScripts(t *testing.T) {
	testenv.LongOnly(t, "simulates many runs")
	runScripts(t, "testdata/sim")
}

func runScripts(t *testing.T, dir string) {
	scenarios, err := filepath.Abs("../../sim/examples")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 dir,
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"exits": exits},
		RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			env.Setenv("SCENARIOS", scenarios)
			return nil
		},
	})
}

// exits implements the script command "exits CODE PROGRAM [ARG...]", which is like exec but expects
// the given exit code. After a usage error it also expects standard output to be empty.
func exits(ts *testscript.TestScript, negated bool, args []string) {
	if negated || len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM [ARG...]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)

	got := exitOK
	err = ts.Exec(args[1], args[2:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
	if want == exitUsage && ts.ReadFile("stdout") != "" {
		ts.Fatalf("a usage error wrote to standard output")
	}
}

// Package testenv connects the tests of this module with 'go test'. It decides whether the long
// tests run, and tells the test cache about the source of a program that a test builds.
package testenv

import (
	"flag"
	"os"
	"runtime/debug"
	"strings"
	"testing"
)

// LongVariable is the environment variable that turns on the long tests, with the value 1. Its name
// does not begin with HEARSAY_, because the program would take it for a flag.
const LongVariable = "LONG_TESTS"

// Long reports whether the long tests run. A test that has a quick and a long form, such as few
// seeds and many, calls Long to choose between them.
//
// The long tests run if [LongVariable] is 1. They also run if the command has a flag that the tests
// define themselves, such as -seeds or -reseed, which would otherwise be ignored. With -short they
// never run.
//
// Call Long from a test. The test cache does not notice a variable that is read before the tests
// begin.
func Long() bool {
	if testing.Short() { //nolint:forbidigo // this is the wrapper that the rule requires
		return false
	}
	return os.Getenv(LongVariable) == "1" || hasOwnFlag()
}

// hasOwnFlag reports whether the command has a flag that does not belong to package testing.
func hasOwnFlag() bool {
	found := false
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			found = true
		}
	})
	return found
}

// LongOnly skips t unless the long tests run, and then prints the command that runs t. The reason
// says what makes t a long test, as in "needs Helm" or "simulates 100 nodes".
//
// A benchmark is never skipped, because it runs only on request.
func LongOnly(t testing.TB, reason string) {
	t.Helper()
	if _, benchmark := t.(*testing.B); benchmark || Long() {
		return
	}
	name, _, _ := strings.Cut(t.Name(), "/")
	t.Skipf("%s; run it with: %s=1 go test %s -count=1 -timeout=30m -run '^%s$'",
		reason, LongVariable, testedPackage(), name)
}

// testedPackage returns the import path of the package whose tests are running.
func testedPackage() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "./..."
	}
	return strings.TrimSuffix(info.Path, ".test")
}

package testenv

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The tests of this package define a flag, as those with -seeds do.
var _ = flag.Int("seeds", 0, "has no effect")

// childVariable is set in the child process of TestLongTestsRunOnlyOnRequest.
const childVariable = "TESTENV_CHILD"

func TestLongTestsRunOnlyOnRequest(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		LongOnly(t, "needs Helm")
		return
	}
	const (
		ran     = "--- PASS"
		skipped = "needs Helm; run it with: LONG_TESTS=1 go test hearsay/node/testsupport/testenv " +
			"-count=1 -timeout=30m -run '^TestLongTestsRunOnlyOnRequest$'"
	)
	for _, tt := range []struct {
		name     string
		variable string
		flags    []string
		want     string
	}{
		{name: "by default", want: skipped},
		{name: "with a flag of go test", flags: []string{"-test.count=1"}, want: skipped},
		{name: "with the variable", variable: "1", want: ran},
		{name: "with the variable set to 0", variable: "0", want: skipped},
		{name: "with a flag of the tests", flags: []string{"-seeds=200"}, want: ran},
		{name: "with -short", variable: "1", flags: []string{"-test.short", "-seeds=200"}, want: skipped},
	} {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		child.Args = append(child.Args, tt.flags...)
		child.Env = append(os.Environ(), childVariable+"=1", LongVariable+"="+tt.variable)
		out, err := child.CombinedOutput()
		if err != nil || !strings.Contains(string(out), tt.want) {
			t.Errorf("%s: got error %v and\n%s\nwant %q", tt.name, err, out, tt.want)
		}
	}
}

// The program of this test is in a module of its own, with a test that calls TrackSource.
func TestCachedPassEndsWhenTheProgramChanges(t *testing.T) {
	source, err := os.ReadFile("source.go")
	if err != nil {
		t.Fatal(err)
	}
	module := newModule(t, map[string]string{
		"go.mod":                "module m\ngo 1.27\n",
		"program/main.go":       "package main\nimport _ \"m/library\"\nfunc main() {}\n",
		"library/library.go":    "package library\nimport _ \"embed\"\n//go:embed data/text\nvar Text string\n",
		"library/data/text":     "text",
		"unrelated/package.go":  "package unrelated\n",
		"testenv/source.go":     string(source),
		"testenv/track_test.go": trackingTest,
	})
	module.isCached(t) // the first run

	for _, change := range []struct {
		file   string
		cached bool
	}{
		{file: "unrelated/package.go", cached: true},
		{file: "program/main.go"},
		{file: "library/library.go"},
		{file: "library/data/text"},
		{file: "go.mod"},
	} {
		module.write(t, change.file, module.files[change.file]+"\n")
		if got := module.isCached(t); got != change.cached {
			t.Errorf("after a change to %s: cached is %v, want %v", change.file, got, change.cached)
		}
		if !module.isCached(t) {
			t.Errorf("the second run after a change to %s was not cached", change.file)
		}
	}
}

const trackingTest = `package testenv
import "testing"
func TestProgram(t *testing.T) {
	if err := TrackSource("m/program"); err != nil {
		t.Fatal(err)
	}
}
`

// A module is a Go module in a temporary directory.
type module struct {
	dir   string
	files map[string]string // as they were first written
}

func newModule(t *testing.T, files map[string]string) module {
	t.Helper()
	m := module{dir: t.TempDir(), files: files}
	for name, text := range files {
		m.write(t, name, text)
	}
	return m
}

// write writes a file and dates it back, because 'go test' caches no result that depends on a file
// of the last two seconds.
func (m module) write(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join(m.dir, name)
	past := time.Now().Add(-time.Minute)
	err := errors.Join(
		os.MkdirAll(filepath.Dir(path), 0o700),
		os.WriteFile(path, []byte(text), 0o600),
		os.Chtimes(path, past, past),
	)
	if err != nil {
		t.Fatal(err)
	}
}

// isCached runs the module's test, and reports whether its result came from the cache.
func (m module) isCached(t *testing.T) bool {
	t.Helper()
	test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./testenv")
	test.Dir = m.dir
	test.Env = append(os.Environ(), "GOFLAGS=") // which might have -count=1
	out, err := test.CombinedOutput()
	if err != nil {
		t.Fatalf("go test: %v\n%s", err, out)
	}
	return strings.Contains(string(out), "(cached)")
}

func TestTrackSourceRefusesAnUnknownPackage(t *testing.T) {
	if err := TrackSource("hearsay/cmd/misspelled"); err == nil {
		t.Error("got no error")
	}
}

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"hearsay/cmd/internal/e2e/harness"
)

// asMain in the environment turns the test binary into the program, so that tests can start, signal
// and kill real processes without a build.
const asMain = "HEARSAY_TEST_AS_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(asMain) != "" {
		main()
	}
	testscript.Main(withoutSettings{m}, map[string]func(){"hearsay": main})
}

// withoutSettings runs the tests without the HEARSAY_ variables of the environment. The program
// that a script starts does not pass through Run, so it keeps the variables that the script sets.
type withoutSettings struct{ *testing.M }

func (m withoutSettings) Run() int {
	harness.ResetEnvironment()
	return m.M.Run()
}

// A result is the exit code and the output of a command.
type result struct {
	code           int
	stdout, stderr string
}

// exited reports whether the command ended with the given exit code, and printed message to
// standard error.
func (r result) exited(code int, message string) bool {
	return r.code == code && strings.Contains(r.stderr, message)
}

// checkCode ends the test unless the command ended with the given exit code.
func (r result) checkCode(t *testing.T, want int) {
	t.Helper()
	if r.code != want {
		t.Fatalf("exit code %d, want %d:\n%s%s", r.code, want, r.stdout, r.stderr)
	}
}

// checkContains reports each of parts that text lacks.
func checkContains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

// checkLacks reports each of parts that text contains.
func checkLacks(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("%q should not be in:\n%s", part, text)
		}
	}
}

// hearsay runs a command line in this process.
func hearsay(t *testing.T, args ...string) result {
	t.Helper()
	return hearsayIn(t, "", args...)
}

// hearsayIn is like hearsay, with the given standard input.
func hearsayIn(t *testing.T, stdin string, args ...string) result {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code := run(t.Context(), args, strings.NewReader(stdin), &stdout, &stderr)
	return result{code: code, stdout: stdout.String(), stderr: stderr.String()}
}

// must runs a command that must succeed, and returns its standard output.
func must(t *testing.T, args ...string) string {
	t.Helper()
	r := hearsay(t, args...)
	if r.code != exitOK {
		t.Fatalf("hearsay %s: exit code %d: %s", strings.Join(args, " "), r.code, r.stderr)
	}
	return r.stdout
}

// callAs sets the path by which the program was called.
func callAs(t *testing.T, path string) {
	t.Helper()
	called := os.Args[0]
	os.Args[0] = path
	t.Cleanup(func() { os.Args[0] = called })
}

// process returns a command that runs hearsay as a process of its own.
func process(ctx context.Context, t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, exe, args...)
	cmd.Env = append(os.Environ(), asMain+"=1", "TMPDIR="+t.TempDir())
	return cmd
}

// decode parses the JSON in text into v.
func decode(t *testing.T, text string, v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), v); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

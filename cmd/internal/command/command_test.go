package command

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"hearsay/node/security/secret"
)

func TestCommandEndsItsDescendants(t *testing.T) {
	dir, err := os.MkdirTemp("", "") // the path of a named pipe must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	pipe := filepath.Join(dir, "pipe")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	// The descendant ignores signals, and holds the pipe open for as long as it lives.
	const script = `
		mkfifo "$0"
		echo created
		(
			trap '' INT TERM
			exec 3>"$0"
			printf '\033[31mopen\033[0m\n' # in red
			exec sleep 600
		) &
		wait`
	var reader *os.File
	var lines []string
	_ = Line{Args: []string{"sh", "-c", script, pipe}}.Run(ctx, io.Discard, func(line string) {
		lines = append(lines, line)
		if line == "created" {
			reader, err = os.Open(pipe)
		} else {
			cancel()
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"created", "open"}; !slices.Equal(lines, want) {
		t.Fatalf("the output is %q, want %q, without color", lines, want)
	}
	defer reader.Close()
	if _, err := io.ReadAll(reader); err != nil { // returns only once the descendant is gone
		t.Error(err)
	}
}

func TestProgramWithAnEqualsSign(t *testing.T) {
	echo, err := exec.LookPath("echo")
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "os=linux")
	if err := os.Symlink(filepath.Dir(echo), dir); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	line := Line{Args: []string{filepath.Join(dir, "echo"), "hello"}}
	if err := line.Run(t.Context(), &out, nil); err != nil || out.String() != "hello\n" {
		t.Errorf("the output is %q, %v; want hello", out.String(), err)
	}
}

func TestStringHidesSecrets(t *testing.T) {
	line := Line{Args: []string{"psql", "postgres://u:hunter2@host"}}
	if got, want := line.String(), "psql 'postgres://u:(hidden)@host'"; got != want {
		t.Errorf("String() = %s, want %s", got, want)
	}
}

func TestOnlyTheProgramMayNotBeASecret(t *testing.T) {
	token := secret.New(secret.TokenPrefix)
	if err := (Line{Args: []string{"TOKEN=" + token, "true", token}}).Run(t.Context(), io.Discard, nil); err != nil {
		t.Errorf("a command that is given a token: %v", err)
	}
	var out strings.Builder
	err := Line{Args: []string{"TOKEN=", token, "true"}}.Run(t.Context(), &out, nil)
	if err == nil || strings.Contains(err.Error()+out.String(), token) {
		t.Errorf("got %v and %q, want an error without the token", err, &out)
	}
}

func TestQuote(t *testing.T) {
	for word, want := range map[string]string{
		"a-b_c/é.1:,=%+@": "a-b_c/é.1:,=%+@",
		"":                "''",
		"a b":             "'a b'",
		"a\n":             "'a\n'",
		"$HOME":           "'$HOME'",
		"it's":            `'it'\''s'`,
	} {
		if got := Quote(word); got != want {
			t.Errorf("Quote(%q) = %s, want %s", word, got, want)
		}
	}
}

func TestCommandRunsOnASystemWithoutEnv(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	c := Line{Args: []string{"/bin/sh", "-c", `[ "$A" = 1 ]`}, Env: []string{"A=1"}}
	if err := c.Run(t.Context(), io.Discard, nil); err != nil {
		t.Error(err)
	}
}

// output runs a shell script, and returns what it has printed.
func output(t *testing.T, script string) string {
	t.Helper()
	var out strings.Builder
	if err := (Line{Args: []string{"sh", "-c", script}}).Run(t.Context(), &out, nil); err != nil {
		t.Fatalf("%v: %s", err, &out)
	}
	return strings.TrimSpace(out.String())
}

func TestCommandBypassesTheProxyForThisMachine(t *testing.T) {
	t.Setenv("http_proxy", "http://proxy.example")
	for _, c := range []struct{ lower, upper, want string }{
		{want: "127.0.0.1,localhost"},
		{lower: ".a.example", want: ".a.example,127.0.0.1,localhost"},
		{upper: "localhost, .b.example", want: "localhost,.b.example,127.0.0.1"},
		{lower: ".a.example", upper: ".b.example", want: ".a.example,.b.example,127.0.0.1,localhost"},
		{upper: "*", want: "*"},
	} {
		t.Setenv("no_proxy", c.lower)
		t.Setenv("NO_PROXY", c.upper)
		want := c.want + " " + c.want + " http://proxy.example"
		if got := output(t, `echo "$no_proxy $NO_PROXY $http_proxy"`); got != want {
			t.Errorf("with %q and %q, the command gets %q, want %q", c.lower, c.upper, got, want)
		}
	}
}

// A process that leads a new session has no terminal, whether or not this test has one.
func TestCommandHasNoTerminal(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var pid, session int
	var err error
	_ = Line{Args: []string{"sh", "-c", "echo $$; exec sleep 600"}}.Run(ctx, io.Discard, func(line string) {
		if pid, err = strconv.Atoi(line); err == nil {
			session, err = unix.Getsid(pid)
		}
		stop()
	})
	if err != nil || pid == 0 || session != pid {
		t.Errorf("the process %d is in the session %d, want its own; error: %v", pid, session, err)
	}
}

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A project is a user's directory: the files of testdata, installed clients, and an environment
// that points them at one node.
type project struct {
	dir string
	env []string
}

func newProject(t testing.TB, modules, api string) *project {
	t.Helper()
	build(t)
	dir := t.TempDir()
	if err := errors.Join(os.CopyFS(dir, os.DirFS("testdata")), os.Symlink(modules, filepath.Join(dir, "node_modules"))); err != nil {
		t.Fatal(err)
	}
	p := &project{dir: dir, env: []string{
		"PATH=" + strings.Join([]string{binDir, filepath.Join(modules, ".bin"), os.Getenv("PATH")}, ":"),
		"HOME=" + dir,
		"TMPDIR=" + os.TempDir(),
		"NODE_COMPILE_CACHE=" + filepath.Join(modules, ".compiled"),
		"HEARSAY_API=" + api,
		"CLOUDFLARE_API_BASE_URL=" + api + "/client/v4",
		"CLOUDFLARE_BASE_URL=" + api + "/client/v4",
		"CLOUDFLARE_API_TOKEN=x",
		"CLOUDFLARE_ACCOUNT_ID=local",
		"CLOUDFLARE_CF_FETCH_ENABLED=false",
		"WRANGLER_SEND_METRICS=false",
		"WRANGLER_SEND_ERROR_REPORTS=false",
		"WRANGLER_HIDE_BANNER=true",
		"NO_COLOR=1",
		"CI=1",
	}}
	p.file(t, "worker.mjs", readFile(t, "worker.mjs"))
	return p
}

func (p *project) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "env", args...) // env searches the project's PATH
	cmd.Dir = p.dir
	cmd.Env = p.env
	cmd.WaitDelay = stopTime
	return cmd
}

// try runs a command line and returns its standard output.
func (p *project) try(t testing.TB, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(t.Context(), buildTime)
	defer cancel()
	cmd := p.command(ctx, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		if ctx.Err() != nil {
			err = fmt.Errorf("still running after %v: %w", buildTime, err)
		}
		return stdout.String(), fmt.Errorf("%s: %w\n%s%s", strings.Join(args, " "), err, &stdout, &stderr)
	}
	return stdout.String(), nil
}

func (p *project) run(t testing.TB, args ...string) string {
	t.Helper()
	out, err := p.try(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// The exit codes that 'hearsay --help' documents.
const (
	exitFailed = 1
	exitUsage  = 2
)

// wantExit checks that err, which project.try has returned, is that of a command with the given
// exit code and output.
func wantExit(t *testing.T, what string, err error, code int, output string) {
	t.Helper()
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.ExitCode() != code {
		t.Errorf("%s ends with %v\nwant exit code %d", what, err, code)
		return
	}
	wantText(t, what, err.Error(), output)
}

// wantText checks that text contains each of the parts.
func wantText(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q:\n%s", what, part, text)
		}
	}
}

var readyLine = regexp.MustCompile(`(?:^|Ready on )(http://127\.0\.0\.1:\d+)`)

// serve runs a command line until the test ends, and returns the URL that it prints.
func (p *project) serve(t testing.TB, args ...string) worker {
	t.Helper()
	cmd := p.command(context.Background(), args...)
	lines, stdout := newPipe(t)
	cmd.Stdout = stdout
	start(t, cmd, stdout)
	for {
		if m := readyLine.FindSubmatch(nextLine(t, cmd, lines)); m != nil {
			return worker(m[1])
		}
	}
}

// file writes a file in the project, and returns its name.
func (p *project) file(t testing.TB, name, content string) string {
	t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

func readFile(t testing.TB, path ...string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

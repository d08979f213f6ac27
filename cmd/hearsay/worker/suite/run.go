// Package suite runs a project's own tests against a Worker, and compares the runs of several profiles.
package suite

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"hearsay/cmd/hearsay/worker"
)

//go:embed preload.cjs
var preload []byte

const (
	maxAnomalies = 10_000 // of a run; later ones are dropped
	maxFailures  = 1000
	maxTail      = 60       // lines
	maxLine      = 16 << 10 // bytes; a longer line is split
	// stopWait is the time for the tests to end after an interrupt, and for their children after them.
	stopWait = 5 * time.Second
)

// A Run is one execution of the tests.
type Run struct {
	Profile string `json:"profile"`
	Passed  bool   `json:"passed"`
	// Inconclusive says why the run proves nothing although the command succeeded. Passed is false then.
	Inconclusive string `json:"inconclusive,omitempty"`
	Requests     int    `json:"requests"`
	// Failures has the tests that failed, if the output names them.
	Failures  []string         `json:"failures"`
	Anomalies []worker.Anomaly `json:"anomalies"`

	tail []string // of the output
}

// String is one line.
func (r *Run) String() string {
	verdict := "FAILED"
	if r.Passed {
		verdict = "passed"
	} else if r.Inconclusive != "" {
		verdict = "INCONCLUSIVE"
	}
	return fmt.Sprintf("%-12s %s  requests: %d, stale reads and refused writes: %d", r.Profile, verdict, r.Requests, len(r.Anomalies))
}

// Doubt turns a run that has passed into an inconclusive one.
func (r *Run) Doubt(reason string) {
	if r.Passed {
		r.Passed, r.Inconclusive = false, reason
	}
}

// commandFailed reports whether the test command exited with an error.
func (r *Run) commandFailed() bool { return !r.Passed && r.Inconclusive == "" }

// Record is for worker.Options.Anomaly.
func (r *Run) Record(a worker.Anomaly) {
	if len(r.Anomalies) < maxAnomalies {
		r.Anomalies = append(r.Anomalies, a)
	}
}

// Exec runs the command against w, and copies its output to out. Failing tests are no error.
func (r *Run) Exec(ctx context.Context, w *worker.Worker, command []string, out io.Writer) error {
	scratch, err := os.MkdirTemp("", "hearsay-tests-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	script := filepath.Join(scratch, "preload.cjs")
	if err := os.WriteFile(script, preload, 0o600); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "WORKER_URL="+w.RoamingURL, "WORKER_PROFILE="+r.Profile,
		fmt.Sprintf("NODE_OPTIONS=%s --require %q", os.Getenv("NODE_OPTIONS"), script))
	var urls []string
	for _, e := range w.Endpoints {
		urls = append(urls, e.URL)
	}
	cmd.Env = append(cmd.Env, "WORKER_URLS="+strings.Join(urls, ","))

	// npm does not pass signals on to all its descendants, so they get a process group.
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, stopWait
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	output, theirs := io.Pipe()
	cmd.Stdout, cmd.Stderr = theirs, theirs
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start the tests: %w", err)
	}
	go func() {
		_ = cmd.Wait()                                      // cmd.ProcessState has the result
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // mostly no process is left
		theirs.Close()
	}()
	r.read(output, out)
	if ctx.Err() != nil {
		return errors.New("the tests were interrupted")
	}
	r.Passed, r.Requests = cmd.ProcessState.Success(), w.Requests()
	if r.Passed {
		r.Failures = nil // a retry has passed
	}
	if r.Requests == 0 {
		r.Doubt(noRequests)
	}
	return w.Err()
}

const noRequests = "the tests sent no request to the Worker; let them fetch the URL in the variable WORKER_URL, and turn off any caching " +
	"of test results. Tests that import the Worker, or use cloudflare:test, do not reach it"

var (
	color = regexp.MustCompile(`\x1b\[[0-9;]*m`)
	// failure matches the line of a failed test. One of its groups has the name.
	failure = regexp.MustCompile(`^\s*(?:` + strings.Join([]string{
		`not ok \d+ - ((?:\\.|[^#])+)`, // TAP, without a TODO
		`✖ (.+) \([\d.]+ms\)`,          // node:test
		`FAIL +(.+ > .+)`,              // Vitest
		`--- FAIL: (\S+) .*`,           // Go
	}, "|") + `)$`)
	// heading matches the line with which node:test begins a group. One of its groups has the name.
	heading     = regexp.MustCompile(`^\s*(?:# Subtest: (.+)|▶ (.+))$`)
	unescapeTAP = strings.NewReplacer(`\#`, "#", `\\`, `\`)
)

// A group holds the tests that are indented more than its heading.
type group struct {
	indent int
	prefix string // of their full names
}

func (r *Run) read(output io.Reader, out io.Writer) {
	var open []group
	summary := false // that of node:test repeats the failures without their groups
	for lines := bufio.NewReaderSize(output, maxLine); ; {
		raw, _, err := lines.ReadLine()
		if err != nil {
			return
		}
		fmt.Fprintf(out, "%s\n", raw)
		line := color.ReplaceAllString(string(raw), "")
		r.tail = append(r.tail[max(0, len(r.tail)+1-maxTail):], line)
		summary = summary || line == "✖ failing tests:"
		m, failed := heading.FindStringSubmatch(line), false
		if m == nil {
			m, failed = failure.FindStringSubmatch(line), true
		}
		if m == nil || summary && strings.HasPrefix(line, "✖") {
			continue
		}
		name, indent := unescapeTAP.Replace(m[1])+strings.Join(m[2:], ""), len(line)-len(strings.TrimLeft(line, " "))
		if open = slices.DeleteFunc(open, func(g group) bool { return g.indent >= indent }); len(open) > 0 {
			name = open[len(open)-1].prefix + name
		}
		// A group fails with its tests, and adds nothing to them.
		known := func(test string) bool { return test == name || strings.HasPrefix(test, name+" > ") }
		if !failed {
			open = append(open, group{indent, name + " > "})
		} else if len(r.Failures) < maxFailures && !slices.ContainsFunc(r.Failures, known) {
			r.Failures = append(r.Failures, name)
		}
	}
}

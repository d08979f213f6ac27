package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim/consistency/application"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

// A counterRun is the result of running one version of the example application under its scenario.
type counterRun struct {
	result
	app     *application.Result
	dataDir string // of the report
}

// runCounter runs a script of the example, which waits up to patienceSeconds for its count to be
// right.
func runCounter(t *testing.T, script string, patienceSeconds int) counterRun {
	t.Helper()
	const example = "../../docs/examples/chaos-counter/"
	dir := t.TempDir()
	cmd := process(t.Context(), t, "chaos", "run", example+"scenario.yaml", "--report", filepath.Join(dir, "r.html"),
		"--", "node", example+script)
	cmd.Env = append(cmd.Env, fmt.Sprint("PATIENCE_SECONDS=", patienceSeconds))
	var log strings.Builder
	cmd.Stderr = &log
	out, _ := cmd.Output() // the caller checks the exit code
	t.Logf("%s%s", log.String(), out)

	dataDir := filepath.Join(dir, "r-data")
	var r report.Report
	decode(t, readFile(t, filepath.Join(dataDir, "result.json")), &r)
	return counterRun{
		result:  result{code: cmd.ProcessState.ExitCode(), stdout: string(out), stderr: log.String()},
		app:     r.Runs[0].Application,
		dataDir: dataDir,
	}
}

// TestCounterExample runs both versions of the example application as docs/testing-applications.md
// shows.
func TestCounterExample(t *testing.T) {
	testenv.LongOnly(t, "runs a scenario in real time, and needs Node.js")
	t.Run("broken", func(t *testing.T) {
		t.Parallel()
		r := runCounter(t, "broken.js", 1)
		r.checkCode(t, int(scenario.Expectation))
		if len(r.app.LostUpdates) == 0 {
			t.Fatal("no update was lost")
		}
		update := r.app.LostUpdates[0]
		if update.Key != "visits" || update.Possible {
			t.Errorf("the first lost update is %+v, want a certain one of the key visits", update)
		}
		if update.Read.Session != update.Write.Session || update.Lost.Session == update.Write.Session {
			t.Errorf("the first lost update is %+v, want one session to overwrite the write of another", update)
		}
		if update.Lost.Version <= update.Read.Version || update.Lost.Version >= update.Write.Version {
			t.Errorf("the first lost update is %+v, want the lost write between the read and its write", update)
		}
		checkContains(t, r.stdout, update.Lost.Version, update.Write.Version)
		checkContains(t, readFile(t, filepath.Join(r.dataDir, "history.jsonl")), `{"op":"put","key":"visits"`)
		checkContains(t, readFile(t, filepath.Join(r.dataDir, "application.jsonl")), update.Lost.Version)
	})
	t.Run("fixed", func(t *testing.T) {
		t.Parallel()
		r := runCounter(t, "fixed.js", 50)
		r.checkCode(t, exitOK)
		if len(r.app.LostUpdates) > 0 {
			t.Errorf("the lost updates are %+v, want none", r.app.LostUpdates)
		}
		if lost := r.app.Faults["client.lost_response"]; lost != r.app.Applied {
			t.Errorf("%d responses were lost, and %d failed writes took effect; want equally many", lost, r.app.Applied)
		}
	})
}

// commandScenario writes a scenario for one region of three nodes.
func commandScenario(t *testing.T, rest string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "command.yaml")
	text := "scenario: v1\nname: command\ntopology: {regions: [{id: us-east, at: [39, -77], nodes: 3}]}\n" + rest
	writeFile(t, path, text)
	return path
}

func TestCommandDecidesTheVerdict(t *testing.T) {
	testenv.LongOnly(t, "runs scenarios in real time")
	const (
		delay = "faults: [{at: 0s, for: 1m, do: client.delay, by: 1ms, on: all}]\n"
		long  = "time: {warmup: 0s, run: 10m}\n"
		short = "time: {warmup: 0s, run: 1s}\n"
		late  = "faults: [{at: 9m, for: 1s, do: proc.crash, on: all}]\n"
		// In a script, $0 is this program and $1 is a temporary directory. The program takes the
		// node and the namespace from its environment.
		put = `"$0" kv key put k v`
	)
	page := startDev(t, 1, 3).URL()
	self := process(t.Context(), t).Path
	t.Setenv(asMain, "1")
	for _, tt := range []struct {
		name, scenario, script, grace string
		code                          int
		want                          string
	}{
		{
			name:     "passes",
			scenario: long + delay + "assert: [{always: convergence}, {always: no_lost_acked_write}]",
			script:   put + ` --api "${HEARSAY_URLS_US_EAST##*,}"`, // the last URL of the list
			grace:    "1m",
			code:     exitOK,
			want:     "client.delay: ",
		},
		{
			name:     "writes in bulk",
			scenario: long + delay + "assert: [{always: no_lost_acked_write}, {always: no_thin_air_reads}]",
			script: put + ` && "$0" kv key get k && echo '[{"key": "k", "value": "w"}]' >"$1/bulk.json"` +
				` && "$0" kv bulk put "$1/bulk.json" && "$0" kv key get k`,
			grace: "1m",
			code:  exitOK,
			want:  "no version",
		},
		{
			name:     "cleans up",
			scenario: long + delay + "assert: [{always: no_thin_air_reads}]",
			script:   put + ` && "$0" kv key get k && "$0" kv namespace delete --skip-confirmation`,
			grace:    "1m",
			code:     exitOK,
			want:     "Passed",
		},
		{
			name:     "deletes the keys that an assertion needs",
			scenario: long + delay + "assert: [{always: no_lost_acked_write}]",
			script:   put + ` && "$0" kv namespace delete --skip-confirmation`,
			grace:    "1m",
			code:     int(scenario.Coverage),
			want:     "namespace was deleted",
		},
		{
			name:     "fails",
			scenario: long + delay,
			script:   put + "; exit 3",
			grace:    "1m",
			code:     int(scenario.Expectation),
			want:     "exited with code 3",
		},
		{
			name:     "sends nothing",
			scenario: long + delay + "workload: {sessions: 0}",
			script:   "true",
			grace:    "1m",
			code:     int(scenario.Coverage),
			want:     "sent no request",
		},
		{
			name:     "ends early",
			scenario: long + late,
			script:   put,
			grace:    "1m",
			code:     int(scenario.Coverage),
			want:     "before the last fault",
		},
		{
			name:     "starts slowly",
			scenario: short + "faults: [{at: 0s, for: 1s, do: client.delay, on: all}]",
			script:   "sleep 2; " + put,
			grace:    "1m",
			code:     exitOK,
			want:     "client.delay: ",
		},
		{
			name:     "never starts",
			scenario: short + delay,
			script:   "sleep 600",
			grace:    "1ms",
			code:     int(scenario.Coverage),
			want:     "no request within",
		},
		{
			name:     "beside a workload",
			scenario: short + delay + "workload: {sessions: 2}\nassert: [{always: convergence}]",
			script:   `test "$("$0" kv key list -o json)" = "[]"`,
			grace:    "1m",
			code:     exitOK,
			want:     "The application sent",
		},
	} {
		dir := t.TempDir()
		r := hearsay(t, "chaos", "run", commandScenario(t, tt.scenario), "--target", "dev", "--admin", page, "--grace", tt.grace,
			"--report", filepath.Join(dir, "r.html"), "--", "sh", "-c", tt.script, self, dir)
		if r.code != tt.code || !strings.Contains(r.stdout, tt.want) {
			t.Errorf("%s: exit code %d, want %d with %q:\n%s%s", tt.name, r.code, tt.code, tt.want, r.stdout, r.stderr)
		}
	}
}

func TestCommandLineOfChaosRun(t *testing.T) {
	path := commandScenario(t, "faults: [{at: 1s, for: 1s, do: client.reset, on: all}]")
	for _, tt := range []struct {
		args string
		code int
		want string
	}{
		{"chaos run FILE -- no-such-program", exitUsage, "cannot start"},
		{"chaos run FILE --", exitUsage, "name a COMMAND"},
		{"chaos run FILE true", exitUsage, "put -- between"},
		{"chaos run -- true", exitUsage, "SCENARIO"},
		{"chaos run FILE", exitFailed, "-- COMMAND"},
		{"chaos client.reset", exitUsage, "-- COMMAND"},
		{"chaos run FILE --dry-run -- true", exitOK, ""},
	} {
		args := strings.Fields(tt.args)
		if i := slices.Index(args, "FILE"); i >= 0 {
			args[i] = path
		}
		if r := hearsay(t, args...); !r.exited(tt.code, tt.want) {
			t.Errorf("%s: exit code %d and %q, want %d with %q", tt.args, r.code, r.stderr, tt.code, tt.want)
		}
	}
}

func TestInterruptStopsTheCommand(t *testing.T) {
	dir, err := os.MkdirTemp("", "") // the path of a named pipe must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	path := commandScenario(t, "time: {warmup: 0s, run: 10m}")
	// The command's child ignores signals, and holds the pipe open for as long as it lives.
	cmd := process(t.Context(), t, "chaos", "run", path, "--target", "dev", "--admin", startDev(t, 1, 3).URL(),
		"--", "sh", "-c", `(trap '' INT TERM; exec >"$0"; echo started; exec sleep 600) & wait`, pipe)
	var log strings.Builder
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	held, err := os.Open(pipe)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	if _, err := bufio.NewReader(held).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != exitInterrupted || !strings.Contains(log.String(), "interrupted") {
		t.Errorf("the run ends with %v and prints\n%swant it to be interrupted", err, log.String())
	}
	if _, err := io.ReadAll(held); err != nil { // returns only once the child is gone
		t.Error(err)
	}
}

func TestInterruptedRunHealsAndKeepsTheRequests(t *testing.T) {
	t.Setenv("HEARSAY_ADMIN", startDev(t, 1, 3).URL())
	t.Setenv(asMain, "1")
	dir := t.TempDir()
	written := filepath.Join(dir, "written")
	path := commandScenario(t, "seeds: {count: 2}\ntime: {warmup: 0s, run: 10m}\nfaults: [{for: 10m, do: net.delay, by: 1ms}]")
	args := []string{
		"chaos", "run", path, "--target", "dev", "--report", filepath.Join(dir, "r.html"),
		"--", "sh", "-c", `"$0" kv key put k v && touch "$1" && exec sleep 600`, process(t.Context(), t).Path, written,
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var out strings.Builder
	done := make(chan int, 1)
	go func() { done <- run(ctx, args, nil, &out, io.Discard) }()
	hasBegun := func() bool {
		_, err := os.Stat(written)
		return err == nil && strings.Contains(must(t, "chaos", "list"), "net.delay")
	}
	if !harness.AwaitTrue(hasBegun) {
		t.Error("the command has not written under the fault")
	}

	interrupt()
	if code := <-done; code != exitInterrupted {
		t.Errorf("the exit code is %d, want %d", code, exitInterrupted)
	}
	checkContains(t, out.String(), "[not checked: the run was interrupted]", "Incomplete: interrupted after 0 of 2 runs.")
	checkContains(t, readFile(t, filepath.Join(dir, "r-data", "application.jsonl")), `{"op":"put","key":"k"`)
	checkLacks(t, must(t, "chaos", "list"), "net.delay")
}

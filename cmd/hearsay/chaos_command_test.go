package main

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/sim/consistency/application"
	"hearsay/sim/report"
)

// TestCounterExample runs both versions of the example application as docs/chaos.md shows.
func TestCounterExample(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a scenario in real time, and needs Node.js")
	}
	const example = "../../docs/examples/chaos-counter/"
	run := func(t *testing.T, script, patience string) (code int, stdout string, app *application.Result, data string) {
		dir := t.TempDir()
		cmd := process(t.Context(), t, "chaos", "run", example+"scenario.yaml", "--report", filepath.Join(dir, "r.html"),
			"--", "node", example+script)
		cmd.Env = append(cmd.Env, "PATIENCE_SECONDS="+patience)
		var log strings.Builder
		cmd.Stderr = &log
		out, _ := cmd.Output() // the exit code is checked below
		t.Logf("%s%s", log.String(), out)
		data = filepath.Join(dir, "r-data")
		var r report.Report
		text, err := os.ReadFile(filepath.Join(data, "result.json"))
		if err == nil {
			err = json.Unmarshal(text, &r)
		}
		if err != nil {
			t.Fatal(err)
		}
		return cmd.ProcessState.ExitCode(), string(out), r.Runs[0].Application, data
	}
	t.Run("broken", func(t *testing.T) {
		t.Parallel()
		code, out, app, data := run(t, "broken.js", "1")
		if code != 12 || len(app.LostUpdates) == 0 {
			t.Fatalf("the exit code is %d with %d lost updates, want 12 with some", code, len(app.LostUpdates))
		}
		update := app.LostUpdates[0]
		byAnotherSession := update.Read.Session == update.Write.Session && update.Lost.Session != update.Write.Session
		between := update.Read.Version < update.Lost.Version && update.Lost.Version < update.Write.Version
		if update.Key != "visits" || update.Possible || !byAnotherSession || !between {
			t.Errorf("the first lost update is %+v, want a write of another session between a read and its write", update)
		}
		if !strings.Contains(out, update.Lost.Version) || !strings.Contains(out, update.Write.Version) {
			t.Errorf("the output lacks one of the writes %s and %s", update.Lost.Version, update.Write.Version)
		}
		for file, want := range map[string]string{"history.jsonl": `{"op":"put","key":"visits"`, "application.jsonl": update.Lost.Version} {
			if text, err := os.ReadFile(filepath.Join(data, file)); err != nil || !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %s: %v", file, want, err)
			}
		}
	})
	t.Run("fixed", func(t *testing.T) {
		t.Parallel()
		code, _, app, _ := run(t, "fixed.js", "50")
		if code != exitOK || len(app.LostUpdates) > 0 || app.Faults["client.lost_response"] != app.Applied {
			t.Errorf("the exit code is %d, and the result is %+v; want success and no lost update", code, app)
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
	if testing.Short() {
		t.Skip("runs scenarios in real time")
	}
	const (
		delay = "faults: [{at: 0s, for: 1m, do: client.delay, by: 1ms, on: all}]\n"
		long  = "time: {warmup: 0s, run: 10m}\n"
		short = "time: {warmup: 0s, run: 1s}\n"
		late  = "faults: [{at: 9m, for: 1s, do: proc.crash, on: all}]\n"
		// The command is this program, which takes the node and the namespace from its environment.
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
			script:   put + ` --api "${HEARSAY_URLS_US_EAST##*,}"`,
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
			name:     "fails",
			scenario: long + delay,
			script:   put + "; exit 3",
			grace:    "1m",
			code:     12,
			want:     "exited with code 3",
		},
		{
			name:     "sends nothing",
			scenario: long + delay + "workload: {sessions: 0}",
			script:   "true",
			grace:    "1m",
			code:     13,
			want:     "sent no request",
		},
		{
			name:     "ends early",
			scenario: long + late,
			script:   put,
			grace:    "1m",
			code:     13,
			want:     "before the first fault",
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
			code:     13,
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
	if err := cmd.Wait(); err == nil || !strings.Contains(log.String(), "interrupted") {
		t.Errorf("the run ends with %v and prints\n%swant it to be interrupted", err, log.String())
	}
	if _, err := io.ReadAll(held); err != nil {
		t.Error(err)
	}
}

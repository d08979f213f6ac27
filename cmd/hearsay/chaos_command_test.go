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
		cmd := process(t.Context(), t, "chaos", "run", example+"scenario.yaml", "--report", filepath.Join(dir, "r.html"), "--", "node", example+script)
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
		l := app.LostUpdates[0]
		if l.Key != "visits" || l.Possible || l.Read.Session != l.Write.Session || l.Lost.Session == l.Write.Session ||
			l.Read.Version >= l.Lost.Version || l.Lost.Version >= l.Write.Version {
			t.Errorf("the first lost update is %+v, want a write of another session between a read and its write", l)
		}
		if !strings.Contains(out, l.Lost.Version) || !strings.Contains(out, l.Write.Version) {
			t.Errorf("the terminal does not show both writes")
		}
		for file, want := range map[string]string{"history.jsonl": `{"op":"put","key":"visits"`, "application.jsonl": l.Lost.Version} {
			if text, err := os.ReadFile(filepath.Join(data, file)); err != nil || !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %s: %v", file, want, err)
			}
		}
	})
	t.Run("fixed", func(t *testing.T) {
		t.Parallel()
		if code, _, app, _ := run(t, "fixed.js", "50"); code != exitOK || len(app.LostUpdates) > 0 || app.Faults["client.lost_response"] != app.Applied {
			t.Errorf("the exit code is %d, and the result is %+v", code, app)
		}
	})
}

// commandScenario writes a scenario for one region of three nodes.
func commandScenario(t *testing.T, rest string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "command.yaml")
	text := "scenario: v1\nname: command\ntopology: {regions: [{id: us-east, at: [39, -77], nodes: 3}]}\n" + rest
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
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
	page, self := startDev(t, 1, 3).URL(), process(t.Context(), t).Path
	t.Setenv(asMain, "1")
	for _, c := range []struct {
		name, scenario, script, grace string
		code                          int
		want                          string
	}{
		{"passes", long + delay + "assert: [{always: convergence}, {always: no_lost_acked_write}]", put + ` --api "${HEARSAY_URLS_US_EAST##*,}"`, "1m", exitOK, "client.delay: "},
		{"writes in bulk", long + delay + "assert: [{always: no_lost_acked_write}, {always: no_thin_air_reads}]",
			put + ` && "$0" kv key get k && echo '[{"key": "k", "value": "w"}]' >"$1/bulk.json" && "$0" kv bulk put "$1/bulk.json" && "$0" kv key get k`, "1m", exitOK, "no version"},
		{"fails", long + delay, put + "; exit 3", "1m", 12, "exited with code 3"},
		{"sends nothing", long + delay + "workload: {sessions: 0}", "true", "1m", 13, "sent no request"},
		{"ends early", long + late, put, "1m", 13, "before the first fault"},
		{"starts slowly", short + "faults: [{at: 0s, for: 1s, do: client.delay, on: all}]", "sleep 2; " + put, "1m", exitOK, "client.delay: "},
		{"never starts", short + delay, "sleep 600", "1ms", 13, "no request within"},
		{"beside a workload", short + delay + "workload: {sessions: 2}\nassert: [{always: convergence}]", `test "$("$0" kv key list -o json)" = "[]"`, "1m", exitOK, "The application sent"},
	} {
		dir := t.TempDir()
		r := hearsay(t, "chaos", "run", commandScenario(t, c.scenario), "--target", "dev", "--admin", page, "--grace", c.grace,
			"--report", filepath.Join(dir, "r.html"), "--", "sh", "-c", c.script, self, dir)
		if r.code != c.code || !strings.Contains(r.stdout, c.want) {
			t.Errorf("%s: exit code %d, want %d with %q:\n%s%s", c.name, r.code, c.code, c.want, r.stdout, r.stderr)
		}
	}
}

func TestCommandLineOfChaosRun(t *testing.T) {
	path := commandScenario(t, "faults: [{at: 1s, for: 1s, do: client.reset, on: all}]")
	for _, c := range []struct {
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
		args := strings.Fields(c.args)
		if i := slices.Index(args, "FILE"); i >= 0 {
			args[i] = path
		}
		if r := hearsay(t, args...); r.code != c.code || !strings.Contains(r.stderr, c.want) {
			t.Errorf("%s: exit code %d and %q, want %d with %q", c.args, r.code, r.stderr, c.code, c.want)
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
	// The command's child ignores signals, and holds the pipe open for as long as it lives.
	cmd := process(t.Context(), t, "chaos", "run", commandScenario(t, "time: {warmup: 0s, run: 10m}"), "--target", "dev", "--admin", startDev(t, 1, 3).URL(),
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

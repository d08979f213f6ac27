package cluster

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
)

func TestNodeSurvivesSIGHUPAndLogsWhyItStops(t *testing.T) {
	t.Parallel()
	proc := newProcesses(t, "a-1")[0]
	initProcesses(t, proc)
	if err := proc.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	proc.put(t, "k", "v")
	if err := proc.terminate(); err != nil {
		t.Fatal(err)
	}
	wantText(t, proc.stderr.String(), "received SIGHUP", `"reason": "terminated`)
}

func TestNodeOutlivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	for _, reader := range []string{"hangs", "has exited"} {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if reader == "has exited" {
			r.Close()
		}

		api := harness.ReservedAddr(t)
		admin := harness.ReservedAddr(t)
		monitor := harness.ReservedAddr(t)
		cmd := process(t.Context(), t, "node", "--cluster", "c", "--region", "r", "--data", filepath.Join(t.TempDir(), "d"),
			"--ballast", "0", "--api", api, "--admin", admin, "--monitor", monitor, "--peer", harness.ReservedAddr(t), "--access-log")
		cmd.Stdout, cmd.Stderr = w, w
		if err := errors.Join(cmd.Start(), w.Close()); err != nil {
			t.Fatal(err)
		}
		must(t, "cluster", "init", "--admin", admin, "--wait", harness.Patience.String())
		must(t, "cluster", "ready", "--admin", admin, "--wait", harness.Patience.String())

		dropped := func() bool {
			for range 500 { // each request makes a long line in the access log, until the pipe and the buffer are full
				harness.Get(t, "http://"+api+"/client/v4/"+strings.Repeat("x", 1000))
			}
			status, metrics := harness.Get(t, "http://"+monitor+"/metrics")
			return status == http.StatusOK && !strings.Contains(metrics, "\nhearsay_log_dropped_lines_total 0\n")
		}
		if !harness.AwaitTrue(dropped) {
			t.Errorf("the reader %s, but the node counts no dropped lines", reader)
		}
		must(t, "kv", "namespace", "create", "n", "--api", api)
		if err := errors.Join(cmd.Process.Signal(syscall.SIGTERM), cmd.Wait()); err != nil {
			t.Errorf("the reader %s: after SIGTERM: %v, want exit code 0", reader, err)
		}
	}
}

package main

import (
	"context"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/worker"
)

// The tests with real Workers are in the directory clients.

func TestWorkerFlags(t *testing.T) {
	for args, want := range map[string]string{
		"dev --port 65533":              "--port is 65533, want 0 to 65531",
		"dev --upstream localhost":      "want a URL like",
		"dev --fault-rate 2":            "--fault-rate is 2",
		"dev --max-operations -1":       "want at least 0",
		"test --budget 0s":              "--budget is 0s",
		"test --regions 0":              "--regions is 0",
		"test --lag name":               "want TEST#NUMBER",
		"test --lag a#1 --profile fast": "never lags",
		"test --write-rate maybe":       "want warn or enforce",
	} {
		if r := hearsay(t, strings.Fields("worker "+args)...); r.code != exitUsage || !strings.Contains(r.stderr, want) {
			t.Errorf("worker %s: %+v, want %q", args, r, want)
		}
	}
}

func TestWorkerTestNamesAMissingProgram(t *testing.T) {
	if r := hearsay(t, "worker", "test", "no-such-runner"); r.code != exitFailed || !strings.Contains(r.stderr, "cannot run 'no-such-runner'") {
		t.Errorf("%+v", r)
	}
}

func TestSettleNamesTheNodeThatLacksWrites(t *testing.T) {
	c := startDev(t, 2, 1)
	c.isolate("eu-west")
	must(t, "kv", "namespace", "create", "notes", "--api", c.nodesOf("us-east")[0].APIAddr())
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := c.workerNodes().Apply(ctx, worker.Settle, ""); err == nil || !strings.Contains(err.Error(), "eu-west-1 lacks writes of us-east-1") {
		t.Errorf("settle during a partition: %v", err)
	}
}

// The tests have their own process group, so a closed terminal does not reach them.
func TestWorkerTestEndsAtHangup(t *testing.T) {
	ctx, stop := signal.NotifyContext(t.Context(), syscall.SIGHUP) // or the child would inherit a nohup
	defer stop()
	out, err := process(ctx, t, "worker", "test", "sh", "-c", "kill -HUP $PPID; exec sleep 120").CombinedOutput()
	if !strings.Contains(string(out), "the tests were interrupted") {
		t.Errorf("worker test: %v\n%swant it to end the tests", err, out)
	}
}

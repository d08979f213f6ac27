package main

import (
	"context"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/cmd/internal/worker"
)

// The tests with real Workers are in cmd/internal/e2e.

func TestSettleNamesTheNodeThatLacksWrites(t *testing.T) {
	c := startDev(t, 2, 1)
	harness.Isolate(c, "eu-west")
	must(t, "kv", "namespace", "create", "notes", "--api", c.NodesOf("us-east")[0].APIAddr())
	ctx, stop := context.WithCancel(t.Context())
	stop()
	err := (worker.Nodes{Cluster: c}).Apply(ctx, worker.Settle, "")
	if err == nil || !strings.Contains(err.Error(), "eu-west-1 lacks writes of us-east-1") {
		t.Errorf("settle during a partition: got %v, want an error that names both nodes", err)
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

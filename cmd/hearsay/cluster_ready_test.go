package main

import (
	"net/http"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// The health check of a container shows why its node is not ready.
func TestClusterReadySaysWhy(t *testing.T) {
	c := startDev(t, 2, 1)
	port := c.URL() + client.NodesPath + "eu-west-1"
	must(t, "cluster", "ready", "--admin", port, "--wait", "1m")
	if err := c.Nodes()[1].Close(); err != nil {
		t.Fatal(err)
	}
	if r := hearsay(t, "cluster", "ready", "--admin", port); r.code == exitOK || !strings.Contains(r.stderr, "eu-west-1 is down") {
		t.Errorf("a stopped node has exit code %d and %q, want the reason", r.code, r.stderr)
	}
}

func TestClusterReadyNeedsWrites(t *testing.T) {
	c := startDev(t, 1, 1)
	port := c.URL() + client.NodesPath + "us-east-1"
	must(t, "chaos", "disk.full", "us-east-1", "--admin", c.URL())
	if !harness.AwaitTrue(func() bool { return c.Nodes()[0].Ready() != nil }) {
		t.Fatal("the node does not notice its full disk")
	}
	if r := hearsay(t, "cluster", "ready", "--admin", port); r.code == exitOK || !strings.Contains(r.stderr, "disk is full") {
		t.Errorf("a read-only node has exit code %d and %q, want a failure with the reason", r.code, r.stderr)
	}
	if code, body := harness.Get(t, port+"/readyz"); code != http.StatusOK {
		t.Errorf("GET /readyz = %d %s, want 200, because the node serves reads", code, body)
	}
}

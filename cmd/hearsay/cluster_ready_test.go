package main

import (
	"strings"
	"testing"
)

// The health check of a container shows why its node is not ready.
func TestClusterReadySaysWhy(t *testing.T) {
	c := startDev(t, 2, 1)
	port, h := c.page.url()+nodesPath+"eu-west-1", c.nodes()[1]
	must(t, "cluster", "ready", "--admin", port, "--wait", "1m")
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
	if r := hearsay(t, "cluster", "ready", "--admin", port); r.code == exitOK || !strings.Contains(r.stderr, "stop") {
		t.Errorf("a stopped node has exit code %d and %q, want the reason", r.code, r.stderr)
	}
}

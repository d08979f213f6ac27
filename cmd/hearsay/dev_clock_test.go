package main

import (
	"io"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/fault"
	"hearsay/node/nodetest"
)

func TestDevStartsAfterAllClocksWereAhead(t *testing.T) {
	f := devTestFlags(2, 1, "none", t.TempDir())
	start := func() *nodetest.Cluster {
		cfg, err := f.config()
		if err != nil {
			t.Fatal(err)
		}
		cmd := &cobra.Command{}
		cmd.SetErr(io.Discard)
		c, err := startDevCluster(t.Context(), cmd, cfg)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}

	c := start()
	api := c.Endpoints().Regions[0].Nodes[0].API
	must(t, "kv", "namespace", "create", "notes", "--api", api)
	must(t, "kv", "key", "put", "session", "1", "--ttl", "1800", "-n", "notes", "--api", api)
	if err := c.Inject(fault.Fault{Spec: fault.ClockStep{By: time.Hour}, On: []string{"us-east", "eu-west"}, For: time.Hour}); err != nil {
		t.Fatal(err)
	}
	allResolvedAhead := func() bool {
		for _, n := range c.Nodes() {
			v := n.View()
			resolved := time.Unix(0, int64(v.ReadView.Resolved.Wall))
			v.Close()
			if time.Until(resolved) < 50*time.Minute {
				return false
			}
		}
		return true
	}
	if !harness.AwaitTrue(allResolvedAhead) {
		t.Error("the nodes have not believed their clocks")
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}

	c = start()
	defer c.Close()
	api = c.Endpoints().Regions[0].Nodes[0].API
	if got := must(t, "kv", "key", "get", "session", "-n", "notes", "--api", api); got != "1" {
		t.Errorf("the value is %q, want 1", got)
	}
	must(t, "kv", "key", "put", "session", "2", "--ttl", "1800", "--write", "all", "-n", "notes", "--api", api)
}

package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/fault"
	"hearsay/node/nodetest"
)

func TestDevStartsAfterAllClocksWereAhead(t *testing.T) {
	f := devTestFlags(2, 1, "none", t.TempDir())
	start := func() (c *nodetest.Cluster, says string) {
		cfg, err := f.config()
		if err != nil {
			t.Fatal(err)
		}
		var stderr strings.Builder
		cmd := &cobra.Command{}
		cmd.SetErr(&stderr)
		if c, err = startDevCluster(t.Context(), cmd, cfg); err != nil {
			t.Fatal(err)
		}
		return c, stderr.String()
	}

	c, says := start()
	if strings.Contains(says, "Writes will fail") {
		t.Errorf("a new cluster says %q", says)
	}
	api := c.Endpoints().Regions[0].Nodes[0].API
	must(t, "kv", "namespace", "create", "notes", "--api", api)
	must(t, "kv", "key", "put", "session", "1", "--ttl", "1800", "-n", "notes", "--api", api)
	if err := c.Inject(fault.Fault{Spec: fault.ClockStep{By: time.Hour}, On: []string{"us-east", "eu-west"}, For: time.Hour}); err != nil {
		t.Fatal(err)
	}
	allResolvedAhead := func() bool {
		for _, n := range c.Nodes() {
			v := n.View()
			resolved := time.Unix(0, v.ReadView.Resolved.Wall)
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

	c, says = start()
	defer c.Close()
	if !regexp.MustCompile(`Writes will fail for (1h0m|5\dm)`).MatchString(says) {
		t.Errorf("the second start says %q, want that writes will fail for an hour", says)
	}
	api = c.Endpoints().Regions[0].Nodes[0].API
	if got := must(t, "kv", "key", "get", "session", "-n", "notes", "--api", api); got != "1" {
		t.Errorf("the value is %q, want 1", got)
	}
}

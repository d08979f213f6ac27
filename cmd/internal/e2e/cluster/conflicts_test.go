package cluster

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// Two regions write one key during a partition. Later each node reports the same conflict.
func TestConflictDuringAPartitionIsReported(t *testing.T) {
	t.Parallel()
	c := startDev(t, 2, 1)
	regions := c.Endpoints().Regions
	a, b := regions[0].Nodes[0], regions[1].Nodes[0]
	must(t, "kv", "namespace", "create", "notes", "--api", a.API)
	must(t, "kv", "key", "put", "k", "base", "-n", "notes", "--api", a.API)
	must(t, "kv", "key", "get", "k", "-n", "notes", "--api", b.API, "--wait", harness.Patience.String())
	if out := must(t, "cluster", "conflicts", "--admin", c.URL()); !strings.HasPrefix(out, "No conflicts") {
		t.Errorf("cluster conflicts before there are any = %s, want it to say so", out)
	}
	must(t, "chaos", "cut", regions[0].Name, regions[1].Name, "--admin", c.URL())
	must(t, "chaos", "cut", regions[1].Name, regions[0].Name, "--admin", c.URL())
	must(t, "kv", "key", "put", "k", "one", "-n", "notes", "--api", a.API)
	must(t, "kv", "key", "put", "k", "two", "-n", "notes", "--api", b.API)
	must(t, "chaos", "heal", "--admin", c.URL())

	var seen struct{ Conflicts []client.MergedConflict }
	for _, at := range []string{"/nodes/" + a.ID, "/nodes/" + b.ID, ""} {
		seen.Conflicts = nil
		for end := time.Now().Add(harness.Patience); len(seen.Conflicts) == 0 && time.Now().Before(end); {
			mustJSON(t, &seen, "cluster", "conflicts", "--admin", c.URL()+at)
		}
		if len(seen.Conflicts) != 1 {
			t.Fatalf("conflicts at %q = %+v, want one", at, seen.Conflicts)
		}
		got := seen.Conflicts[0]
		if got.Key != "k" {
			t.Errorf("the conflict at %q is about the key %q, want k", at, got.Key)
		}
		if got.Loser.Name != a.ID || got.Winner.Name != b.ID {
			t.Errorf("the conflict at %q says that %s lost to %s, want %s and %s", at, got.Loser.Name, got.Winner.Name, a.ID, b.ID)
		}
		if got.Loser.At.After(got.Winner.At) {
			t.Errorf("the conflict at %q has a loser of %v, which is after its winner of %v", at, got.Loser.At, got.Winner.At)
		}
	}
	if detectors := seen.Conflicts[0].DetectedAt; !slices.Equal(detectors, []string{a.ID, b.ID}) {
		t.Errorf("the conflict was detected at %v, want at both nodes", detectors)
	}
	out := must(t, "cluster", "conflicts", "--admin", c.URL())
	want := regexp.MustCompile(`^notes "k": "one", written by us-east-1 at \S+, ` +
		`was overwritten by "two", written by eu-west-1 \d+\.\d{3} s later without having seen it\.\n`)
	if !want.MatchString(out) {
		t.Errorf("cluster conflicts = %s, want both values", out)
	}
}

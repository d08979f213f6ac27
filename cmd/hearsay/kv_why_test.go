package main

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/nodetest"
)

func askProvenance(t *testing.T, c *nodetest.Cluster, key string) map[string]client.Provenance {
	t.Helper()
	var answer struct{ Nodes []client.Provenance }
	out := must(t, "kv", "why", key, "-n", "notes", "--admin", c.URL(), "-o", "json")
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		t.Fatalf("kv why: %v: %s", err, out)
	}
	nodes := map[string]client.Provenance{}
	for _, n := range answer.Nodes {
		nodes[n.Name] = n
	}
	return nodes
}

func TestProvenance(t *testing.T) {
	c := startDev(t, 2, 2)
	e := c.Endpoints()
	writer := e.Regions[0].Nodes[0]
	must(t, "kv", "namespace", "create", "notes", "--api", writer.API)
	must(t, "kv", "key", "put", "hello", "world", "-n", "notes", "--api", writer.API, "--request-id", "r1")
	for _, r := range e.Regions {
		for _, n := range r.Nodes {
			must(t, "kv", "key", "get", "hello", "-n", "notes", "--api", n.API, "--wait", harness.Patience.String())
		}
	}
	nodes := askProvenance(t, c, "hello")
	if len(nodes) != 4 {
		t.Fatalf("kv why lists %d nodes, want 4", len(nodes))
	}
	for name, n := range nodes {
		h := n.Entry
		if h == nil || h.Write.Name != writer.ID || h.Begins != "world" || h.Bytes != 5 || h.State != "live" || h.Request != "r1" {
			t.Fatalf("%s holds %+v, want world by %s", name, h, writer.ID)
		}
		if (name == writer.ID) != (h.Path == client.WrittenHere) || h.Path == "" {
			t.Errorf("at %s it came as %q", name, h.Path)
		}
		if name != writer.ID && (h.From == "" || h.Arrived.Before(h.Write.At)) {
			t.Errorf("at %s it came from %q at %v, want after it was written at %v", name, h.From, h.Arrived, h.Write.At)
		}
	}

	last := e.Regions[1].Nodes[1]
	must(t, "kv", "key", "delete", "hello", "-n", "notes", "--api", last.API)
	if n := askProvenance(t, c, "hello")[last.ID]; n.Entry.State != "deleted" || len(n.Entry.Replaced) != 1 || n.Entry.Replaced[0].Name != writer.ID {
		// Versions below the resolved timestamp need no list.
		if n.Entry.State != "deleted" || n.Entry.Through < nodes[last.ID].Entry.Write.Version {
			t.Errorf("after a delete %s holds %+v, want that it replaced the write of %s", last.ID, n.Entry, writer.ID)
		}
	}
	if out := must(t, "kv", "why", "hello", "-n", "notes", "--admin", c.URL()); !strings.Contains(out, "REPLACED") || !strings.Contains(out, "4 nodes") {
		t.Errorf("kv why = %s, want a table and a verdict", out)
	}
	must(t, "kv", "namespace", "profile", "notes", "--set", "adversarial", "--api", writer.API)
	if !harness.AwaitTrue(func() bool {
		return strings.Contains(must(t, "kv", "why", "hello", "-n", "notes", "--admin", c.URL()), "the profile is adversarial")
	}) {
		t.Error("kv why does not name the profile")
	}
	if out := must(t, "kv", "key", "get", "never", "-n", "notes", "--all-nodes", "--admin", c.URL()); strings.Count(out, "nothing") != 4 || !strings.Contains(out, "All 4 nodes agree.") {
		t.Errorf("kv key get --all-nodes of no key = %s, want nothing at 4 nodes", out)
	}
	two := c.URL() + "/nodes/" + writer.ID + "," + c.URL() + "/nodes/nobody"
	r := hearsay(t, "kv", "why", "hello", "-n", "notes", "--admin", two)
	if r.code != exitNoAnswer || !strings.Contains(r.stdout, "Only 1 of 2 nodes responded") || !strings.Contains(r.stderr, "skipped: ") {
		t.Errorf("kv why of two ports, one of them closed: exit code %d, %q and %q, want one node and the closed port", r.code, r.stdout, r.stderr)
	}
	if r := hearsay(t, "kv", "why", "hello", "-n", "notes", "--admin", "http://127.0.0.1:1"); r.code != exitNoAnswer {
		t.Errorf("kv why where nothing listens: exit code %d, want %d", r.code, exitNoAnswer)
	}
	if r := hearsay(t, "kv", "why", "hello", "-n", "nodes", "--admin", c.URL()); r.code != exitNotFound || !strings.Contains(r.stderr, `"nodes"`) {
		t.Errorf("kv why in a namespace that is not there: exit code %d, %q, want %d and its name", r.code, r.stderr, exitNotFound)
	}
	if r := hearsay(t, "kv", "why", "hello"); r.code != exitUsage {
		t.Errorf("kv why without a namespace: exit code %d, want %d", r.code, exitUsage)
	}
}

func TestDescribeReplaced(t *testing.T) {
	h := client.HeldEntry{Write: client.Write{At: time.Unix(100, 5e8)}}
	for _, tt := range []struct {
		through  string
		doubtful bool
		replaced []client.Write
		want     string
	}{
		{want: ""},
		{through: clock.Timestamp{Wall: 100e9}.String(), want: "any over 0.5 s older"},
		{clock.Timestamp{Wall: 99e9}.String(), true, []client.Write{{Name: "a"}, {Node: "b"}}, "any over 1.5 s older, a, b, perhaps others"},
	} {
		h.Through = tt.through
		h.Doubtful = tt.doubtful
		h.Replaced = tt.replaced
		if got := describeReplaced(&h); got != tt.want {
			t.Errorf("seen(%+v) = %q, want %q", h, got, tt.want)
		}
	}
}

func TestDescribeEntry(t *testing.T) {
	for want, h := range map[string]client.HeldEntry{
		`"hello"`:          {Begins: "hello", Bytes: 5},
		`"hel"… (5 bytes)`: {Begins: "hel", Bytes: 5},
		`""`:               {},
		"20000000 bytes":   {Bytes: 20000000}, // nodes do not read large values for this
		"deleted":          {State: "deleted"},
		`"hello", expired`: {Begins: "hello", Bytes: 5, State: "expired"},
	} {
		if got := describeEntry(&h); got != want {
			t.Errorf("holding(%+v) = %s, want %s", h, got, want)
		}
	}
}

func TestProvenanceColumnsStayAligned(t *testing.T) {
	out := provenances{Nodes: []client.Provenance{
		{Region: "a", Name: "a-1"},
		{Region: "b", Name: "b-1", Entry: &client.HeldEntry{State: "deleted", Path: "fresh"}},
		{Region: "c", Name: "c-1", Entry: &client.HeldEntry{State: "deleted", Path: "relay", Doubtful: true}},
	}}.String()
	lines := strings.Split(out, "\n")
	if strings.Index(lines[0], "PATH") != strings.Index(lines[2], "fresh") ||
		strings.Index(lines[0], "REPLACED") != strings.Index(lines[3], "perhaps") {
		t.Errorf("kv why prints\n%s\nwant each cell below its header", out)
	}
}

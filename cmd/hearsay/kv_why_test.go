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
		held := n.Entry
		hasValue := held != nil && held.Begins == "world" && held.Bytes == 5 && held.State == "live"
		if !hasValue || held.Write.Name != writer.ID || held.Request != "r1" {
			t.Fatalf("%s holds %+v, want world by %s", name, held, writer.ID)
		}
		if (name == writer.ID) != (held.Path == client.WrittenHere) || held.Path == "" {
			t.Errorf("at %s the write has the path %q, want a known path that only the writer reports as its own", name, held.Path)
		}
		if name != writer.ID && (held.From == "" || held.Arrived.Before(held.Write.At)) {
			t.Errorf("at %s the write came from %q at %v, want after it was written at %v", name, held.From, held.Arrived, held.Write.At)
		}
	}

	last := e.Regions[1].Nodes[1]
	must(t, "kv", "key", "delete", "hello", "-n", "notes", "--api", last.API)
	deletion := askProvenance(t, c, "hello")[last.ID].Entry
	listed := len(deletion.Replaced) == 1 && deletion.Replaced[0].Name == writer.ID
	resolved := deletion.Through >= nodes[last.ID].Entry.Write.Version // versions up to the resolved timestamp are not listed
	if deletion.State != "deleted" || (!listed && !resolved) {
		t.Errorf("after a delete %s holds %+v, want a deletion that replaced the write of %s", last.ID, deletion, writer.ID)
	}
	out := must(t, "kv", "why", "hello", "-n", "notes", "--admin", c.URL())
	if !strings.Contains(out, "REPLACED") || !strings.Contains(out, "4 nodes") {
		t.Errorf("kv why = %s, want a table and a verdict", out)
	}
	must(t, "kv", "namespace", "profile", "notes", "--set", "adversarial", "--api", writer.API)
	if !harness.AwaitTrue(func() bool {
		return strings.Contains(must(t, "kv", "why", "hello", "-n", "notes", "--admin", c.URL()), "the profile is adversarial")
	}) {
		t.Error("kv why does not name the profile")
	}
	out = must(t, "kv", "key", "get", "never", "-n", "notes", "--all-nodes", "--admin", c.URL())
	if strings.Count(out, "nothing") != 4 || !strings.Contains(out, "All 4 nodes agree.") {
		t.Errorf("kv key get --all-nodes of a missing key = %s, want nothing at 4 nodes", out)
	}

	two := c.URL() + "/nodes/" + writer.ID + "," + c.URL() + "/nodes/nobody"
	r := hearsay(t, "kv", "why", "hello", "-n", "notes", "--admin", two)
	if r.code != exitNoResponse || !strings.Contains(r.stdout, "Only 1 of 2 nodes responded") || !strings.Contains(r.stderr, "skipped: ") {
		t.Errorf("kv why of two ports, one of them closed: exit code %d, %q and %q, want one node and the closed port",
			r.code, r.stdout, r.stderr)
	}
	if r := hearsay(t, "kv", "why", "hello", "-n", "notes", "--admin", "http://127.0.0.1:1"); r.code != exitNoResponse {
		t.Errorf("kv why where nothing listens: exit code %d, want %d", r.code, exitNoResponse)
	}
	if r := hearsay(t, "kv", "why", "hello", "-n", "nodes", "--admin", c.URL()); !r.exited(exitNotFound, `"nodes"`) {
		t.Errorf("kv why in a missing namespace: exit code %d, %q, want %d and its name", r.code, r.stderr, exitNotFound)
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
		{
			through:  clock.Timestamp{Wall: 99e9}.String(),
			doubtful: true,
			replaced: []client.Write{{Name: "a"}, {Node: "b"}},
			want:     "any over 1.5 s older, a, b, perhaps others",
		},
	} {
		h.Through = tt.through
		h.Doubtful = tt.doubtful
		h.Replaced = tt.replaced
		if got := describeReplaced(&h); got != tt.want {
			t.Errorf("describeReplaced(%+v) = %q, want %q", h, got, tt.want)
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
			t.Errorf("describeEntry(%+v) = %s, want %s", h, got, want)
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

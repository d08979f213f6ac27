package main

import (
	"fmt"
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
	decode(t, must(t, "kv", "why", key, "-n", "notes", "--admin", c.URL(), "-o", "json"), &answer)
	nodes := map[string]client.Provenance{}
	for _, n := range answer.Nodes {
		nodes[n.Name] = n
	}
	return nodes
}

func TestWhy(t *testing.T) {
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
	why := func(t *testing.T, flags ...string) result {
		return hearsay(t, append([]string{"kv", "why", "hello"}, flags...)...)
	}

	t.Run("every node knows how the write arrived", func(t *testing.T) {
		for name, n := range nodes {
			checkArrival(t, name, n.Entry, writer.ID)
		}
	})
	t.Run("a deletion names the write that it replaced", func(t *testing.T) {
		last := e.Regions[1].Nodes[1]
		must(t, "kv", "key", "delete", "hello", "-n", "notes", "--api", last.API)
		deletion := askProvenance(t, c, "hello")[last.ID].Entry
		if deletion.State != "deleted" {
			t.Errorf("the entry is %s, want deleted", deletion.State)
		}
		listed := len(deletion.Replaced) == 1 && deletion.Replaced[0].Name == writer.ID
		resolved := deletion.Through >= nodes[last.ID].Entry.Write.Version // versions up to the resolved timestamp are not listed
		if !listed && !resolved {
			t.Errorf("the deletion is %+v, want it to replace the write of %s", deletion, writer.ID)
		}
	})
	t.Run("the text has a table and a verdict", func(t *testing.T) {
		checkContains(t, must(t, "kv", "why", "hello", "-n", "notes", "--admin", c.URL()), "HAD SEEN", "4 nodes")
	})
	t.Run("the verdict names the profile", func(t *testing.T) {
		must(t, "kv", "namespace", "profile", "notes", "--set", "adversarial", "--api", writer.API)
		namesProfile := func() bool {
			return strings.Contains(must(t, "kv", "why", "hello", "-n", "notes", "--admin", c.URL()), "the profile is adversarial")
		}
		if !harness.AwaitTrue(namesProfile) {
			t.Error("kv why does not name the profile")
		}
	})
	t.Run("get --all-nodes of a missing key", func(t *testing.T) {
		out := must(t, "kv", "key", "get", "never", "-n", "notes", "--all-nodes", "--admin", c.URL())
		if n := strings.Count(out, "nothing"); n != 4 {
			t.Errorf("%d nodes hold nothing, want 4:\n%s", n, out)
		}
		checkContains(t, out, "All 4 nodes agree.")
	})
	t.Run("one of two nodes responds", func(t *testing.T) {
		r := why(t, "-n", "notes", "--admin", c.URL()+"/nodes/"+writer.ID+","+c.URL()+"/nodes/nobody")
		r.checkCode(t, exitNoResponse)
		checkContains(t, r.stdout, "Only 1 of 2 nodes responded")
		checkContains(t, r.stderr, "skipped: ")
	})
	t.Run("no node responds", func(t *testing.T) {
		why(t, "-n", "notes", "--admin", "http://127.0.0.1:1").checkCode(t, exitNoResponse)
	})
	t.Run("the namespace does not exist", func(t *testing.T) {
		r := why(t, "-n", "nodes", "--admin", c.URL())
		r.checkCode(t, exitNotFound)
		checkContains(t, r.stderr, `"nodes"`)
	})
	t.Run("no namespace is given", func(t *testing.T) { why(t).checkCode(t, exitUsage) })
}

// checkArrival checks the entry that the node with the given name holds for the first write of
// TestWhy.
func checkArrival(t *testing.T, name string, held *client.HeldEntry, writer string) {
	t.Helper()
	if held == nil {
		t.Fatalf("%s holds nothing", name)
	}
	got := fmt.Sprintf("%s %q of %d bytes by %s in %s", held.State, held.Begins, held.Bytes, held.Write.Name, held.Request)
	if want := `live "world" of 5 bytes by ` + writer + " in r1"; got != want {
		t.Errorf("%s holds %s, want %s", name, got, want)
	}
	if name == writer {
		if held.Path != client.WrittenHere {
			t.Errorf("at its writer the write has the path %q, want %q", held.Path, client.WrittenHere)
		}
		return
	}
	if held.Path == "" || held.Path == client.WrittenHere {
		t.Errorf("at %s the write has the path %q, want one from another node", name, held.Path)
	}
	if held.From == "" {
		t.Errorf("%s does not know which node sent the write", name)
	}
	if held.Arrived.Before(held.Write.At) {
		t.Errorf("the write arrived at %s at %v, before it was made at %v", name, held.Arrived, held.Write.At)
	}
}

func TestDescribeReplaced(t *testing.T) {
	h := client.HeldEntry{Write: client.Write{At: time.Unix(100, 5e8)}}
	for _, tt := range []struct {
		throughAt time.Time
		through   string
		doubtful  bool
		replaced  []client.Write
		want      string
	}{
		{want: ""},
		{through: clock.Timestamp{Wall: 100e9}.String(), want: "all older writes"},
		{throughAt: time.Unix(100, 0), want: "all writes until 0.5 s before"},
		{
			throughAt: time.Unix(99, 0),
			doubtful:  true,
			replaced:  []client.Write{{Name: "a"}, {Node: "b"}},
			want:      "all writes until 1.5 s before, the write of a, the write of b, perhaps others",
		},
	} {
		h.Through = tt.through
		h.ThroughAt = tt.throughAt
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
		strings.Index(lines[0], "HAD SEEN") != strings.Index(lines[3], "perhaps") {
		t.Errorf("kv why prints\n%s\nwant each cell below its header", out)
	}
}

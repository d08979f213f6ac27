package cluster

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/store"
)

func members(t *testing.T, at string) []string {
	t.Helper()
	var seen diagnosis.Status
	mustJSON(t, &seen, "cluster", "status", "--admin", at)
	var names []string
	for _, n := range seen.Nodes {
		if n.Member {
			names = append(names, n.Name)
		}
	}
	return names
}

func TestNodesLeave(t *testing.T) {
	t.Parallel()
	c := startDev(t, 3, 1)
	e := c.Endpoints()
	page := c.URL()
	name := func(i int) string { return e.Regions[i].Nodes[0].ID }
	ports := page + client.NodesPath + name(0) + "," + page + client.NodesPath + name(2) // as if each node had its own admin port
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"forget", "nobody"}, `no member has the name or id "nobody"`},
		{[]string{"forget", name(1)}, name(1) + " was up less than 5s ago: drain it, wait, or use --force"},
		{[]string{"forget", name(0), "--force", "--admin", page + "/nodes/" + name(0)}, "drain it, or ask another member"},
		{[]string{"forget"}, "needs NAME"},
		{[]string{"drain", "nobody"}, `no node "nobody"`},
	} {
		out := hearsay(t, append([]string{"cluster", "--admin", page}, tt.args...)...)
		if out.code == exitOK || !strings.Contains(out.stderr, tt.want) {
			t.Errorf("cluster %v = %d %q, want an error with %q", tt.args, out.code, out.stderr, tt.want)
		}
	}

	must(t, "kv", "namespace", "create", "notes", "--api", e.Regions[2].Nodes[0].API)
	must(t, "kv", "key", "put", "k", "mine", "-n", "notes", "--api", e.Regions[2].Nodes[0].API)
	var removed struct {
		Left  []store.NodeID
		Epoch uint64
	}
	mustJSON(t, &removed, "cluster", "drain", name(2), "--admin", ports)
	for end := time.Now().Add(harness.Patience); len(members(t, page)) > 2 && time.Now().Before(end); {
		continue // the first node hears of it later
	}
	if got := members(t, page); len(removed.Left) != 1 || removed.Epoch == 0 || len(got) != 2 {
		t.Errorf("drain = %+v, and members are %v, want one node removed and two members left", removed, got)
	}
	out := hearsay(t, "kv", "key", "put", "k", "late", "-n", "notes", "--api", e.Regions[2].Nodes[0].API)
	if out.code == exitOK || !strings.Contains(out.stderr, "The node is not ready: it has left the cluster. Please ask another node.") {
		t.Errorf("a put after the drain = %d %q, want an error that says why", out.code, out.stderr)
	}
	if got := must(t, "kv", "key", "get", "k", "-n", "notes", "--api", e.Regions[0].Nodes[0].API); got != "mine" {
		t.Errorf("k = %q at another node, want the value that the drained node wrote", got)
	}

	if out := must(t, "cluster", "forget", name(1), "--force", "--admin", ports); !strings.Contains(out, "removed: "+name(1)) {
		t.Errorf("forget = %q, want it to name the removed node", out)
	}
	for end := time.Now().Add(harness.Patience); len(members(t, page)) < 2 && time.Now().Before(end); {
		continue // it is up, and joins again
	}
	if out := must(t, "cluster", "drain", name(0), "--admin", page); !strings.Contains(out, "removed: "+name(0)) {
		t.Errorf("drain of the node that serves the cluster's admin port = %q, want it to name the removed node", out)
	}
}

// A partitioned node has a write that it cannot hand over.
func TestDrainCanBeCancelled(t *testing.T) {
	t.Parallel()
	c := startDev(t, 2, 1)
	page := c.URL()
	region := c.Endpoints().Regions[1]
	name := region.Nodes[0].ID
	api := region.Nodes[0].API
	must(t, "kv", "namespace", "create", "notes", "--api", api)
	must(t, "chaos", "isolate", c.Nodes()[1].Identity().Region, "--admin", page)
	must(t, "kv", "key", "put", "k", "only here", "-n", "notes", "--api", api)
	if out := hearsay(t, "cluster", "drain", name, "--wait", "100ms", "--admin", page); !out.failsWith(exitFailed, "--cancel") {
		t.Fatalf("drain = %+v, want a failure that names --cancel", out)
	}
	if out := must(t, "cluster", "drain", name, "--cancel", "--admin", page); !strings.Contains(out, "stays a member") {
		t.Errorf("drain --cancel = %q, want it to say that the node stays a member", out)
	}
	must(t, "kv", "key", "put", "k", "again", "-n", "notes", "--api", api)

	interrupted := make(chan error)
	go func() {
		_, err := c.Nodes()[1].Drain(t.Context(), time.Hour)
		interrupted <- err
	}()
	if err := harness.Await(t.Context(), func() error {
		if c.Nodes()[1].Status().State != "draining" {
			return errors.New("not draining")
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := c.Nodes()[1].Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-interrupted; err == nil || !strings.Contains(err.Error(), "stopped before it had left") {
		t.Errorf("Drain of a node that stops = %v, want an error that says so", err)
	}
}

func TestNodeStaysAfterDrain(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	stays, exits := nodes[1], nodes[2]
	stays.args = append(stays.args, "--stay-after-drain")
	initProcesses(t, nodes...)
	for _, proc := range []*nodeProcess{stays, exits} {
		must(t, "cluster", "drain", proc.ready.Name, "--admin", proc.ready.Admin, "--wait", harness.Patience.String())
	}
	if err := exits.cmd.Wait(); err != nil {
		t.Fatalf("a drained node exited with %v", err)
	}
	for path, want := range map[string]int{"/healthz": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
		if status, body := harness.Get(t, stays.ready.Monitor+path); status != want {
			t.Errorf("%s of the node that stays = %d %s, want %d", path, status, body, want)
		}
	}
	nodes[0].awaitStatus(t, "one member", func(s client.Status) bool { return len(s.Freshness.Members) == 1 })
}

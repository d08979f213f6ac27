package cluster

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// members returns the names of the members that the admin port at knows.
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

// awaitMembers waits until the status has the given number of members. Nodes learn of a new epoch
// one after another.
func awaitMembers(t *testing.T, at string, want int) {
	t.Helper()
	if !harness.AwaitTrue(func() bool { return len(members(t, at)) == want }) {
		t.Fatalf("the members are %v, want %d", members(t, at), want)
	}
}

func TestNodesLeave(t *testing.T) {
	t.Parallel()
	c := startDev(t, 3, 1)
	page := c.URL()
	regions := c.Endpoints().Regions
	first, forgotten, drained := regions[0].Nodes[0], regions[1].Nodes[0], regions[2].Nodes[0]
	adminOf := func(name string) string { return page + client.NodesPath + name }
	ports := adminOf(first.ID) + "," + adminOf(drained.ID) // as if each node had its own admin port

	t.Run("mistakes", func(t *testing.T) {
		for _, tt := range []struct {
			args []string
			want string
		}{
			{[]string{"forget", "nobody"}, `no member has the name or id "nobody"`},
			{[]string{"forget", forgotten.ID}, forgotten.ID + " still had a connection less than 5s ago: drain it, wait, or use --force"},
			{[]string{"forget", first.ID, "--force", "--admin", adminOf(first.ID)}, "drain it, or ask another member"},
			{[]string{"forget"}, "needs NAME"},
			{[]string{"drain", "nobody"}, `no node "nobody"`},
		} {
			out := hearsay(t, append([]string{"cluster", "--admin", page}, tt.args...)...)
			if out.code == exitOK || !strings.Contains(out.stderr, tt.want) {
				t.Errorf("cluster %v = %d %q, want an error with %q", tt.args, out.code, out.stderr, tt.want)
			}
		}
	})

	t.Run("drain hands the writes over", func(t *testing.T) {
		must(t, "kv", "namespace", "create", "notes", "--api", drained.API)
		must(t, "kv", "key", "put", "k", "mine", "-n", "notes", "--api", drained.API)
		var removed struct {
			Left  []store.NodeID
			Epoch uint64
		}
		mustJSON(t, &removed, "cluster", "drain", drained.ID, "--admin", ports)
		if len(removed.Left) != 1 {
			t.Errorf("drain has removed %v, want one node", removed.Left)
		}
		if removed.Epoch == 0 {
			t.Error("drain reports no epoch")
		}
		// The first node hears of the removal later.
		awaitMembers(t, page, 2)

		out := hearsay(t, "kv", "key", "put", "k", "late", "-n", "notes", "--api", drained.API)
		if out.code == exitOK {
			t.Error("the drained node accepts a put")
		}
		wantText(t, out.stderr, "The node is not ready: it has left the cluster. Please ask another node.")
		if got := must(t, "kv", "key", "get", "k", "-n", "notes", "--api", first.API); got != "mine" {
			t.Errorf("k = %q at another node, want the value that the drained node wrote", got)
		}
	})

	t.Run("a running node that is forgotten joins again", func(t *testing.T) {
		wantText(t, must(t, "cluster", "forget", forgotten.ID, "--force", "--admin", ports), "removed: "+forgotten.ID)
		if !harness.AwaitTrue(func() bool { return len(members(t, page)) >= 2 }) {
			t.Errorf("%s does not join again", forgotten.ID)
		}
	})

	t.Run("drain of the node that serves the admin port", func(t *testing.T) {
		wantText(t, must(t, "cluster", "drain", first.ID, "--admin", page), "removed: "+first.ID)
	})
}

// A node has a write that it cannot hand over, because the other node's disk is full.
func TestDrainCanBeCancelled(t *testing.T) {
	t.Parallel()
	c := startDev(t, 2, 1)
	page := c.URL()
	region := c.Endpoints().Regions[1]
	name := region.Nodes[0].ID
	api := region.Nodes[0].API
	must(t, "kv", "namespace", "create", "notes", "--api", api)
	must(t, "chaos", "disk.full", c.Nodes()[0].Identity().Region, "--for", "1h", "--admin", page)
	if !harness.AwaitTrue(func() bool { return c.Nodes()[0].Status().State == "read-only" }) {
		t.Fatal("the other node does not notice that its disk is full")
	}
	must(t, "kv", "key", "put", "k", "only here", "-n", "notes", "--api", api)
	if out := hearsay(t, "cluster", "drain", name, "--wait", "100ms", "--admin", page); !out.failsWith(exitFailed, "--cancel") {
		t.Fatalf("drain = %+v, want a failure that names --cancel", out)
	}
	if out := must(t, "cluster", "drain", name, "--cancel", "--admin", page); !strings.Contains(out, "stays a member") {
		t.Errorf("drain --cancel = %q, want it to say that the node stays a member", out)
	}
	must(t, "kv", "key", "put", "k", "again", "-n", "notes", "--api", api)

	// Stopping the node also ends a drain.
	interrupted := make(chan error)
	go func() {
		_, err := c.Nodes()[1].Drain(t.Context(), time.Hour)
		interrupted <- err
	}()
	if !harness.AwaitTrue(func() bool { return c.Nodes()[1].Status().State == "draining" }) {
		t.Fatal("the node does not begin to drain")
	}
	if err := c.Nodes()[1].Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-interrupted; err == nil || !strings.Contains(err.Error(), "stopped before it had left") {
		t.Errorf("Drain of a node that stops = %v, want an error that says so", err)
	}
}

// One of three nodes is dead, and another restarts, so that it waits for the dead one too.
func TestDeadMemberIsNamed(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	for _, proc := range nodes {
		proc.flags = append(proc.flags, "--propagation-bound", "2s")
	}
	initProcesses(t, nodes...)
	restarted, drained, dead := nodes[0], nodes[1], nodes[2]
	killAll(t, dead, restarted)
	restarted.launch(t)
	for _, proc := range []*nodeProcess{restarted, drained} {
		proc.awaitStatus(t, "a-3 as the laggard", func(s client.Status) bool { return string(s.Freshness.Laggard) == dead.ID })
	}
	status := hearsay(t, "cluster", "status", "--admin", adminsOf(restarted, drained))
	wantText(t, status.stdout, "waited longest for the writes of a-3")

	refusal := hearsay(t, "cluster", "drain", drained.Name, "--wait", "200ms", "--admin", drained.Admin)
	wantExit(t, refusal, exitFailed)
	wantText(t, refusal.stderr, "a-2 stays in service", "does not reach a-3")
	drained.put(t, "k", "still accepted")
}

func TestDrainWaitsForARestartingMember(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	initProcesses(t, nodes...)
	drained, restarting := nodes[1], nodes[2]
	killAll(t, restarting)
	drained.awaitStatus(t, "an unreachable member", func(s client.Status) bool {
		return slices.ContainsFunc(s.Freshness.Members, func(m client.Member) bool { return m.Unreachable != nil })
	})
	done := make(chan error, 1)
	go func() {
		_, err := client.NewAdmin(drained.Admin).Drain(t.Context(), harness.Patience)
		done <- err
	}()
	restarting.start(t)
	if err := <-done; err != nil {
		t.Errorf("Drain = %v, want it to wait for a-3", err)
	}
}

func TestNodeStaysAfterDrain(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	stays, exits := nodes[1], nodes[2]
	stays.flags = append(stays.flags, "--stay-after-drain")
	initProcesses(t, nodes...)
	for _, proc := range []*nodeProcess{stays, exits} {
		must(t, "cluster", "drain", proc.Name, "--admin", proc.Admin, "--wait", harness.Patience.String())
	}
	if err := exits.cmd.Wait(); err != nil {
		t.Fatalf("a drained node exited with %v", err)
	}
	for path, want := range map[string]int{"/healthz": http.StatusOK, "/readyz": http.StatusServiceUnavailable} {
		if status, body := harness.Get(t, stays.Monitor+path); status != want {
			t.Errorf("%s of the node that stays = %d %s, want %d", path, status, body, want)
		}
	}
	nodes[0].awaitStatus(t, "one member", func(s client.Status) bool { return len(s.Freshness.Members) == 1 })
}

func TestForgetRefusesAMemberBehindABrokenLink(t *testing.T) {
	testenv.LongOnly(t, "waits until a member is silent")
	t.Parallel()
	nodes := newProcesses(t, "a-1", "b-1", "c-1")
	for _, proc := range nodes {
		proc.flags = append(proc.flags, "--chaos")
	}
	initProcesses(t, nodes...)
	asked := nodes[0]
	must(t, "chaos", "net.partition", "a-1", "c-1", "--for", "1h", "--admin", adminsOf(nodes...))

	var refusal string
	silent := harness.AwaitTrue(func() bool {
		refusal = hearsay(t, "cluster", "forget", "c-1", "--admin", asked.Admin).stderr
		return !strings.Contains(refusal, "still had a connection less than")
	})
	if !silent {
		t.Fatal("c-1 does not fall silent for a-1")
	}
	wantText(t, refusal, "c-1 is running, and b-1 still reaches it")
	wantText(t, must(t, "cluster", "forget", "c-1", "--force", "--admin", asked.Admin), "removed: c-1")
}

package cluster

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

func TestConcurrentInits(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "b-1")
	launchAll(t, nodes[:2]...)
	if r := hearsay(t, "cluster", "init", "--admin", nodes[0].Admin); !r.failsWith(exitFailed, nodes[2].Peer) {
		t.Errorf("init while a node is down: %+v, want a failure that names %s", r, nodes[2].Peer)
	}
	nodes[0].checkRefusesReads(t)

	launchAll(t, nodes[2])
	asked := slices.Repeat(nodes, 2) // each node gets two calls
	results := make([]client.InitResponse, len(asked))
	errs := concurrently(asked, func(i int, proc *nodeProcess) error {
		r := hearsay(t, "cluster", "init", "--admin", proc.Admin, "--wait", harness.Patience.String(), "-o", "json")
		if r.code != exitOK {
			return errors.New(r.stderr)
		}
		return json.Unmarshal([]byte(r.stdout), &results[i])
	})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	created := 0
	for i, r := range results {
		if r.Created {
			created++
		}
		if r.ClusterID != results[0].ClusterID {
			t.Errorf("init %d reports cluster %s, and the first %s", i, r.ClusterID, results[0].ClusterID)
		}
	}
	if created != 1 {
		t.Errorf("%d calls say that they created the cluster, want 1", created)
	}
	for _, proc := range nodes {
		proc.awaitReady(t)
	}
}

// A cluster of one node grows to three while that node is down. The new nodes create no cluster,
// not even when asked to, and the first node keeps its data.
func TestClusterGrowsWhileItsOnlyMemberIsDown(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	first := nodes[0]
	join := nodes[0].join
	first.join = ""
	initProcesses(t, first)
	id := first.status(t).ClusterID
	killAll(t, first)

	launchAll(t, nodes[1:]...)
	for _, proc := range nodes[1:] {
		if r := hearsay(t, "cluster", "init", "--admin", proc.Admin); r.code != exitFailed {
			t.Errorf("init at %s while the member is down: %+v, want a failure", proc.Name, r)
		}
		proc.checkRefusesReads(t)
	}

	first.join = join
	first.start(t)
	for _, proc := range nodes {
		proc.awaitGet(t, "first")
		if got := proc.status(t).ClusterID; got != id {
			t.Errorf("%s is in cluster %s, want %s", proc.Name, got, id)
		}
	}
}

// A node loses its disk, and an operator runs init on it while another node is down. One member
// that responds is enough to prevent a second cluster.
func TestInitFindsTheCluster(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	initProcesses(t, nodes...)
	id := nodes[0].status(t).ClusterID
	loseDisks(t, nodes[0])
	killAll(t, nodes[1])
	launchAll(t, nodes[0])
	marker := filepath.Join(t.TempDir(), "done")
	got := must(t, "cluster", "init", "--admin", nodes[0].Admin, "--marker-file", marker)
	if !strings.Contains(got, id+") already exists") {
		t.Errorf("init says %q, want it to say that cluster %s exists", got, id)
	}
	nodes[1].start(t)
	nodes[0].awaitGet(t, "first")

	// With the marker, not even the loss of all disks leads to a new cluster.
	loseDisks(t, nodes...)
	launchAll(t, nodes...)
	if got := must(t, "cluster", "init", "--admin", nodes[0].Admin, "--marker-file", marker); !strings.Contains(got, marker) {
		t.Errorf("init says %q, want it to name the marker", got)
	}
	if got := nodes[0].status(t).ClusterID; got != "" {
		t.Errorf("init created cluster %s in spite of the marker", got)
	}
}

// Two clusters of the same name meet. Each keeps its data and reports the other.
func TestTwoClustersStayApart(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "b-1")
	join := nodes[0].join
	for _, proc := range nodes {
		proc.join = ""
		initProcesses(t, proc)
		proc.put(t, "owner", proc.Name)
	}
	killAll(t, nodes[0])
	nodes[0].join = join
	nodes[0].start(t)
	for i, proc := range nodes {
		other := nodes[1-i].Name
		proc.awaitStatus(t, "the other cluster", func(s client.Status) bool { return slices.Contains(s.Network.Foreign, other) })
	}
	if r := hearsay(t, "cluster", "ready", "--admin", adminsOf(nodes...)); !r.failsWith(exitFailed, "different clusters") {
		t.Errorf("cluster ready: %+v, want a failure", r)
	}
	for _, proc := range nodes {
		if got := proc.kv(t, "get", "owner"); got != proc.Name {
			t.Errorf("%s has the value of %s", proc.Name, got)
		}
	}
}

// All nodes are down, and the one in everyone's --join stays away.
func TestMembersFindEachOther(t *testing.T) {
	t.Parallel()
	nodes, _ := growRegion(t)
	killAll(t, nodes...)
	for _, proc := range nodes[1:] {
		proc.start(t)
	}
	must(t, "kv", "key", "put", "second", "-", "-n", "load", "--api", nodes[1].API)
	nodes[2].awaitGet(t, "second")
}

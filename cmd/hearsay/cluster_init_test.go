package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
)

func awaitGet(t *testing.T, v *nodeProcess, key string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	err := await(ctx, func() error {
		if r := hearsay(t, "kv", "key", "get", key, "-n", "load", "--api", v.ready.API); r.code != exitOK {
			return errors.New(r.stderr)
		}
		return nil
	})
	if err != nil {
		t.Fatalf("%s does not show %s: %v", v.ready.Name, key, err)
	}
}

// newProcesses returns nodes that all have the same --join list, and starts none. A name such as a-1
// begins with the node's region.
func newProcesses(t *testing.T, names ...string) []*nodeProcess {
	t.Helper()
	var nodes []*nodeProcess
	var join []string
	for _, name := range names {
		region := strings.TrimRight(name, "-0123456789")
		v := &nodeProcess{args: []string{"node", "--ballast", "0", "--cluster", "shop", "--region", region, "--name", name, "--data", t.TempDir(), "--output", "json"}}
		v.reservePorts(t)
		v.ready.Name = name
		t.Cleanup(func() {
			if v.cmd != nil {
				_ = v.kill() // it may have ended
			}
			if v.cmd != nil && t.Failed() {
				t.Logf("the log of %s:\n%s", name, v.stderr)
			}
		})
		nodes, join = append(nodes, v), append(join, v.ready.Peer)
	}
	for _, v := range nodes {
		v.join = strings.Join(join, ",")
	}
	return nodes
}

// initProcesses starts nodes, creates their cluster, and creates the namespace load.
func initProcesses(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	launchAll(t, nodes...)
	must(t, "cluster", "init", "--admin", nodes[0].ready.Admin, "--wait", patience.String())
	for _, v := range nodes {
		v.awaitReady(t)
	}
	must(t, "kv", "namespace", "create", "load", "--api", nodes[0].ready.API)
	nodes[0].put(t, "first", "1")
	for _, v := range nodes {
		awaitGet(t, v, "first")
		v.awaitStatus(t, "all members", func(s client.Status) bool { return len(s.Freshness.Members) == len(nodes) })
	}
}

func launchAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, v := range nodes {
		v.launch(t)
	}
	for _, v := range nodes {
		v.awaitStatus(t, "a response", func(client.Status) bool { return true })
	}
}

func killAll(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	for _, v := range nodes {
		if err := v.kill(); err != nil {
			t.Fatal(err)
		}
	}
}

// loseDisks kills nodes and deletes their data.
func loseDisks(t *testing.T, nodes ...*nodeProcess) {
	t.Helper()
	killAll(t, nodes...)
	for _, v := range nodes {
		if err := os.RemoveAll(v.args[slices.Index(v.args, "--data")+1]); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitStatus returns the first status of the node for which ok is true.
func (v *nodeProcess) awaitStatus(t *testing.T, what string, ok func(client.Status) bool) (s client.Status) {
	t.Helper()
	var err error
	if !awaitTrue(func() bool {
		s = client.Status{}
		s, err = client.NewAdmin(v.ready.Admin).Status(t.Context())
		return err == nil && ok(s)
	}) {
		t.Fatalf("waited for %s at %s, which is %s: %s %v", what, v.ready.Name, s.State, s.NotReady, err)
	}
	return s
}

func (v *nodeProcess) clusterID(t *testing.T) string {
	t.Helper()
	return v.awaitStatus(t, "a response", func(client.Status) bool { return true }).ClusterID
}

// kv runs 'hearsay kv key' in the namespace load, once the node accepts writes.
func (v *nodeProcess) kv(t *testing.T, args ...string) string {
	t.Helper()
	v.awaitStatus(t, "writes", func(s client.Status) bool { return s.State == "active" })
	return must(t, append(append([]string{"kv", "key"}, args...), "-n", "load", "--api", v.ready.API)...)
}

func (v *nodeProcess) put(t *testing.T, key, value string) {
	t.Helper()
	v.kv(t, "put", key, value)
}

// refusesReads checks that the node neither claims to be ready nor says that a key is absent.
func (v *nodeProcess) refusesReads(t *testing.T) {
	t.Helper()
	if status, body := get(t, v.ready.Monitor+"/readyz"); status != http.StatusServiceUnavailable {
		t.Errorf("GET /readyz at %s = %d %s, want 503", v.ready.Name, status, body)
	}
	if status, body := get(t, v.ready.API+"/client/v4/accounts/a/storage/kv/namespaces"); status != http.StatusServiceUnavailable {
		t.Errorf("a read at %s = %d %s, want 503", v.ready.Name, status, body)
	}
}

func TestConcurrentInits(t *testing.T) {
	nodes := newProcesses(t, "a-1", "a-2", "b-1")
	launchAll(t, nodes[:2]...)
	if r := hearsay(t, "cluster", "init", "--admin", nodes[0].ready.Admin); r.code != exitFailed || !strings.Contains(r.stderr, nodes[2].ready.Peer) {
		t.Errorf("init while a node is down: %+v, want a failure that names %s", r, nodes[2].ready.Peer)
	}
	nodes[0].refusesReads(t)

	launchAll(t, nodes[2])
	results := make([]initResult, 2*len(nodes))
	errs := concurrently(results, func(i int, _ initResult) error {
		r := hearsay(t, "cluster", "init", "--admin", nodes[i/2].ready.Admin, "--wait", patience.String(), "-o", "json")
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
	for _, v := range nodes {
		v.awaitReady(t)
	}
}

// A cluster of one node grows to three while that node is down. The new nodes create no cluster, not
// even when asked to, and the first node keeps its data.
func TestClusterGrowsWhileItsOnlyMemberIsDown(t *testing.T) {
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	first, join := nodes[0], nodes[0].join
	first.join = ""
	initProcesses(t, first)
	id := first.clusterID(t)
	killAll(t, first)

	launchAll(t, nodes[1:]...)
	for _, v := range nodes[1:] {
		if r := hearsay(t, "cluster", "init", "--admin", v.ready.Admin); r.code != exitFailed {
			t.Errorf("init at %s while the member is down: %+v, want a failure", v.ready.Name, r)
		}
		v.refusesReads(t)
	}

	first.join = join
	first.start(t)
	for _, v := range nodes {
		awaitGet(t, v, "first")
		if got := v.clusterID(t); got != id {
			t.Errorf("%s is in cluster %s, want %s", v.ready.Name, got, id)
		}
	}
}

// A node loses its disk, and an operator runs init on it while another node is down. One member that
// responds is enough to prevent a second cluster.
func TestInitFindsTheCluster(t *testing.T) {
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	initProcesses(t, nodes...)
	id := nodes[0].clusterID(t)
	loseDisks(t, nodes[0])
	killAll(t, nodes[1])
	launchAll(t, nodes[0])
	marker := filepath.Join(t.TempDir(), "done")
	if got := must(t, "cluster", "init", "--admin", nodes[0].ready.Admin, "--marker", marker); !strings.Contains(got, id+") already exists") {
		t.Errorf("init says %q, want that cluster %s exists", got, id)
	}
	nodes[1].start(t)
	awaitGet(t, nodes[0], "first")

	// With the marker, not even the loss of all disks leads to a new cluster.
	loseDisks(t, nodes...)
	launchAll(t, nodes...)
	if got := must(t, "cluster", "init", "--admin", nodes[0].ready.Admin, "--marker", marker); !strings.Contains(got, marker) {
		t.Errorf("init says %q, want it to name the marker", got)
	}
	if got := nodes[0].clusterID(t); got != "" {
		t.Errorf("init created cluster %s in spite of the marker", got)
	}
}

// Two clusters of the same name meet. Each keeps its data and reports the other.
func TestTwoClustersStayApart(t *testing.T) {
	nodes := newProcesses(t, "a-1", "b-1")
	join := nodes[0].join
	for _, v := range nodes {
		v.join = ""
		initProcesses(t, v)
		v.put(t, "owner", v.ready.Name)
	}
	killAll(t, nodes[0])
	nodes[0].join = join
	nodes[0].start(t)
	for i, v := range nodes {
		v.awaitStatus(t, "the other cluster", func(s client.Status) bool { return slices.Contains(s.Network.Foreign, nodes[1-i].ready.Name) })
	}
	if r := hearsay(t, "cluster", "ready", "--admin", nodes[0].ready.Admin+","+nodes[1].ready.Admin); r.code != exitFailed || !strings.Contains(r.stderr, "different clusters") {
		t.Errorf("cluster ready: %+v, want a failure", r)
	}
	for _, v := range nodes {
		if got := v.kv(t, "get", "owner"); got != v.ready.Name {
			t.Errorf("%s has the value of %s", v.ready.Name, got)
		}
	}
}

// All nodes are down, and the one in everyone's --join stays away.
func TestMembersFindEachOther(t *testing.T) {
	nodes, _ := startProcesses(t)
	for _, v := range nodes {
		if err := v.kill(); err != nil {
			t.Fatal(err)
		}
	}
	for _, v := range nodes[1:] {
		v.start(t)
	}
	must(t, "kv", "key", "put", "second", "-", "-n", "load", "--api", nodes[1].ready.API)
	awaitGet(t, nodes[2], "second")
}

package cluster

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/testsupport/testenv"
)

// startWithChaos starts a cluster of processes whose clocks a test can step.
func startWithChaos(t *testing.T, names ...string) []*nodeProcess {
	t.Helper()
	nodes := newProcesses(t, names...)
	for _, proc := range nodes {
		proc.flags = append(proc.flags, "--chaos")
	}
	initProcesses(t, nodes...)
	return nodes
}

// awaitPut repeats 'hearsay kv key put' until it succeeds, because a node rejects writes for a
// moment after a step of its clock.
func (proc *nodeProcess) awaitPut(t *testing.T, args ...string) {
	t.Helper()
	var r result
	if !harness.AwaitTrue(func() bool {
		r = proc.tryKV(t, append([]string{"put"}, args...)...)
		return r.code == exitOK
	}) {
		t.Fatalf("%s accepts no write: %s", proc.Name, r.stderr)
	}
}

// A wrong time server sets all clocks a day ahead, and then corrects them.
func TestAllClocksJump(t *testing.T) {
	testenv.LongOnly(t, "waits for the nodes to compare their clocks several times")
	t.Parallel()
	nodes := startWithChaos(t, "a-1", "b-1")
	admins := adminsOf(nodes...)
	must(t, "chaos", "clock.step", "all", "--by", "24h", "--for", "1h", "--admin", admins)
	for _, proc := range nodes {
		proc.awaitStatus(t, "the new time", func(s client.Status) bool { return s.NotReady == "" && s.Freshness.Staleness != nil })
	}
	nodes[0].awaitPut(t, "k", "during", "--write", "all")
	must(t, "chaos", "heal", "--admin", admins)

	killAll(t, nodes[1])
	launchAll(t, nodes[1])
	for _, proc := range nodes {
		proc.awaitStatus(t, "fresh reads during a lead", func(s client.Status) bool {
			f := s.Freshness
			return s.Consistency == "region" && f.Lead > (23*time.Hour).Seconds() && f.Staleness != nil && *f.Staleness < time.Minute.Seconds()
		})
	}
	nodes[1].awaitPut(t, "k", "after", "--write", "all", "--ttl", "600")
	if got := nodes[0].kv(t, "get", "k"); got != "after" {
		t.Errorf("the key is %q, want the write from after the correction", got)
	}
	var keys []client.Key
	if err := json.Unmarshal([]byte(nodes[0].kv(t, "list", "--prefix", "k")), &keys); err != nil || len(keys) != 1 {
		t.Fatalf("the keys are %+v, %v, want one", keys, err)
	}
	if ttl := time.Until(time.Unix(keys[0].Expiration, 0)); ttl > 10*time.Minute {
		t.Errorf("the value with a TTL of ten minutes lives for %v", ttl)
	}
	wantText(t, must(t, "cluster", "status", "--admin", admins), "Timestamps lead the clocks by 2")
	var why struct{ Nodes []client.Provenance }
	if err := json.Unmarshal([]byte(must(t, "kv", "why", "k", "-n", "load", "-o", "json", "--admin", admins)), &why); err != nil {
		t.Fatal(err)
	}
	if e := why.Nodes[0].Entry; e.Arrived.Before(e.Write.At) || e.Write.At.After(time.Now()) {
		t.Errorf("'kv why' says that the key was written at %v and arrived at %v", e.Write.At, e.Arrived)
	}

	file := filepath.Join(t.TempDir(), "backup")
	must(t, "cluster", "backup", file, "--admin", nodes[1].Admin)
	fresh := startDev(t, 1, 1)
	must(t, "cluster", "restore", file, "--admin", fresh.URL())
	must(t, "kv", "key", "get", "k", "-n", "load", "--api", fresh.Endpoints().Regions[0].Nodes[0].API)
	var status diagnosis.Status
	if err := json.Unmarshal([]byte(must(t, "cluster", "status", "-o", "json", "--admin", fresh.URL())), &status); err != nil || status.Lead > 1 {
		t.Errorf("the new cluster has a lead of %.0f s, %v", status.Lead, err)
	}
}

// The clock that all nodes share is set back by less than a minute.
func TestNodesWhoseClocksAreSetBackAcceptWrites(t *testing.T) {
	testenv.LongOnly(t, "starts processes, and waits for them to compare their clocks")
	t.Parallel()
	nodes := startWithChaos(t, "a-1", "b-1", "c-1")
	nodes[0].awaitPut(t, "k", "before", "--write", "all")
	must(t, "chaos", "clock.step", "all", "--by=-58s", "--for", "1h", "--admin", adminsOf(nodes...))

	for _, proc := range nodes {
		proc.awaitPut(t, "k", proc.Name, "--write", "all")
		if got := nodes[0].kv(t, "get", "k"); got != proc.Name {
			t.Errorf("the key is %q, want the latest write, %q", got, proc.Name)
		}
		if !harness.AwaitTrue(func() bool {
			status, _ := harness.Get(t, proc.Monitor+"/readyz?write")
			return status == http.StatusOK
		}) {
			t.Errorf("%s is not ready for writes", proc.Name)
		}
	}
}

// A node that is cut off cannot tell whether its clock has jumped or its machine was frozen.
func TestCutOffNodeWhoseClockJumpsKeepsItsWrites(t *testing.T) {
	testenv.LongOnly(t, "starts processes, and waits for them to compare their clocks")
	t.Parallel()
	nodes := startWithChaos(t, "a-1", "b-1")
	a, b, admins := nodes[0], nodes[1], adminsOf(nodes...)
	must(t, "chaos", "net.isolate", "b", "--for", "1h", "--admin", admins)
	must(t, "chaos", "clock.step", "b", "--by", "1h", "--for", "1h", "--admin", admins)
	b.awaitPut(t, "ahead", "v")
	if !harness.AwaitTrue(func() bool {
		return strings.Contains(b.tryKV(t, "put", "ttl", "v", "--ttl", "60").stderr, "so it rejects writes with a TTL")
	}) {
		t.Error("the node does not reject a write with a TTL")
	}
	b.awaitPut(t, "k", "ahead")
	a.awaitPut(t, "k", "later")
	must(t, "chaos", "heal", "--admin", admins)

	b.awaitPut(t, "ttl", "v", "--ttl", "60", "--write", "all")
	a.awaitGet(t, "ahead")
	if !harness.AwaitTrue(func() bool {
		return strings.Contains(must(t, "cluster", "conflicts", "--admin", admins), `"k": "later"`)
	}) {
		t.Error("the write that has lost to the wrong clock is not listed as a conflict")
	}
	if s := b.status(t); string(s.ID) != b.ID || len(s.RemovedBackups) > 0 {
		t.Errorf("the node has become %s, with the files %q, want it to stay %s", s.ID, s.RemovedBackups, b.ID)
	}
}

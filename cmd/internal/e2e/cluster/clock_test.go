package cluster

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/testsupport/testenv"
)

// A wrong time server sets all clocks a day ahead, and then corrects them.
func TestAllClocksJump(t *testing.T) {
	testenv.LongOnly(t, "waits for the nodes to compare their clocks several times")
	t.Parallel()
	nodes := newProcesses(t, "a-1", "b-1")
	for _, proc := range nodes {
		proc.flags = append(proc.flags, "--chaos")
	}
	initProcesses(t, nodes...)
	for _, proc := range nodes {
		must(t, "chaos", "clock.step", proc.Name, "--by", "24h", "--for", "1h", "--admin", adminsOf(nodes...))
	}
	if !harness.AwaitTrue(func() bool {
		return nodes[0].tryKV(t, "put", "during", "v", "--write", "all").code == exitOK
	}) {
		t.Fatal("the cluster accepts no write while its clocks agree")
	}
	must(t, "chaos", "heal", "--admin", adminsOf(nodes...))

	servesStaleReads := func(proc *nodeProcess) {
		t.Helper()
		s := proc.awaitStatus(t, "the advice to restore", func(s client.Status) bool {
			return strings.Contains(s.NotReady, "restore into a new cluster")
		})
		if s.Consistency != "stale" {
			t.Errorf("%s has the consistency %s, want stale", s.Name, s.Consistency)
		}
		wantText(t, s.NotReady, "by 2") // the beginning of how far the timestamps are ahead, which is about 24 h
		proc.awaitGet(t, "during")
		isReady := func() bool {
			status, _ := harness.Get(t, proc.Monitor+"/readyz")
			return status == http.StatusOK
		}
		if !harness.AwaitTrue(isReady) {
			t.Errorf("%s is not ready for reads", s.Name)
		}
	}
	servesStaleReads(nodes[0])
	servesStaleReads(nodes[1])
	killAll(t, nodes[1])
	launchAll(t, nodes[1])
	servesStaleReads(nodes[1])

	file := filepath.Join(t.TempDir(), "backup")
	must(t, "cluster", "backup", file, "--admin", nodes[1].Admin)
	fresh := startDev(t, 1, 1)
	must(t, "cluster", "restore", file, "--admin", fresh.URL())
	must(t, "kv", "key", "get", "during", "-n", "load", "--api", fresh.Endpoints().Regions[0].Nodes[0].API)
}

// The clock that all nodes share is set back by less than a minute.
func TestNodesThatWaitForTheirClocksServeReads(t *testing.T) {
	testenv.LongOnly(t, "starts processes, and waits for them to compare their clocks")
	t.Parallel()
	nodes := newProcesses(t, "a-1", "b-1", "c-1")
	for _, proc := range nodes {
		proc.flags = append(proc.flags, "--chaos")
	}
	initProcesses(t, nodes...)
	acceptsWrites := func() bool { return nodes[0].tryKV(t, "put", "before", "v", "--write", "all").code == exitOK }
	if !harness.AwaitTrue(acceptsWrites) {
		t.Fatal("the cluster accepts no write")
	}
	for _, proc := range nodes {
		must(t, "chaos", "clock.step", proc.Name, "--by=-58s", "--for", "1h", "--admin", adminsOf(nodes...))
	}

	for _, proc := range nodes {
		proc.awaitStatus(t, "how long writes wait", func(s client.Status) bool {
			return strings.Contains(s.NotReady, "its clock was set back, so it rejects writes for") && s.Consistency == "stale"
		})
		for probe, want := range map[string]int{"/readyz": http.StatusOK, "/readyz?write": http.StatusServiceUnavailable} {
			if got, body := harness.Get(t, proc.Monitor+probe); got != want {
				t.Errorf("%s of %s has the status %d, want %d: %s", probe, proc.Name, got, want, body)
			}
		}
		proc.awaitGet(t, "before")
	}
	must(t, "chaos", "heal", "--admin", adminsOf(nodes...))
	if !harness.AwaitTrue(acceptsWrites) {
		t.Error("the cluster accepts no write after the correction")
	}
}

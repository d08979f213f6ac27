package cluster

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// A wrong time server sets all clocks a day ahead, and then corrects them.
func TestAllClocksJump(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the nodes to compare their clocks several times")
	}
	t.Parallel()
	nodes := newProcesses(t, "a-1", "b-1")
	for _, proc := range nodes {
		proc.args = append(proc.args, "--chaos")
	}
	initProcesses(t, nodes...)
	for _, proc := range nodes {
		must(t, "chaos", "clock.step", proc.ready.Name, "--by", "24h", "--for", "1h", "--admin", adminsOf(nodes...))
	}
	if !harness.AwaitTrue(func() bool {
		return hearsay(t, "kv", "key", "put", "during", "v", "-n", "load", "--write", "all", "--api", nodes[0].ready.API).code == exitOK
	}) {
		t.Fatal("the cluster accepts no write while its clocks agree")
	}
	must(t, "chaos", "heal", "--admin", adminsOf(nodes...))

	servesStaleReads := func(proc *nodeProcess) {
		t.Helper()
		s := proc.awaitStatus(t, "the advice to restore", func(s client.Status) bool {
			return strings.Contains(s.NotReady, "restore into a new cluster")
		})
		if s.Consistency != "stale" || !strings.Contains(s.NotReady, "by 2") {
			t.Errorf("%s has the consistency %s and says %q, want stale reads and the wait", s.Name, s.Consistency, s.NotReady)
		}
		awaitGet(t, proc, "during")
		isReady := func() bool {
			status, _ := harness.Get(t, proc.ready.Monitor+"/readyz")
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
	must(t, "cluster", "backup", file, "--admin", nodes[1].ready.Admin)
	fresh := startDev(t, 1, 1)
	must(t, "cluster", "restore", file, "--admin", fresh.URL())
	must(t, "kv", "key", "get", "during", "-n", "load", "--api", fresh.Endpoints().Regions[0].Nodes[0].API)
}

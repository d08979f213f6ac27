package cluster

import (
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/server"
)

// awaitStatusText waits until 'cluster status' prints all of want, and returns its output.
func awaitStatusText(t *testing.T, ports string, want ...string) string {
	t.Helper()
	var out string
	if !harness.AwaitTrue(func() bool {
		out = must(t, "cluster", "status", "--admin", ports)
		return containsAll(out, want...)
	}) {
		t.Fatalf("the status is\n%s\nwant it to say %q", out, want)
	}
	return out
}

func TestClusterStatusNamesAPartition(t *testing.T) {
	t.Parallel()
	c := startDev(t, 3, 1)
	page := c.URL()
	must(t, "chaos", "isolate", "ap-northeast", "--admin", page)

	out := awaitStatusText(t, page,
		"ap-northeast is cut off.",
		"eu-west-1 and us-east-1 have not reached region ap-northeast for about ",
		"ap-northeast-1 reaches 1 of 3 members, which is not a majority",
		"the network is partitioned", "writes exceed the bound of 2 s")
	rejectText(t, out, "within the bound", "start", "cluster forget", "cluster recover")

	out = awaitStatusText(t, page+client.NodesPath+"ap-northeast-1",
		"has not reached regions eu-west, us-east for about ", "not a majority")
	rejectText(t, out, "within the bound", "start", "cluster forget")

	must(t, "chaos", "heal", "--admin", page)
	rejectText(t, awaitStatusText(t, page, "writes arrive within the bound"), "not reached", "majority")
}

// One of two members loses its disk, and starts again under its name.
func TestClusterStatusNamesALostMajority(t *testing.T) {
	t.Parallel()
	c := startDev(t, 1, 2)
	survivor := c.Nodes()[0]
	must(t, "chaos", "kill", "us-east-2", "--admin", c.URL())

	cfg := server.DefaultConfig()
	cfg.Dir = t.TempDir()
	cfg.Cluster = "dev"
	cfg.Region = "us-east"
	cfg.Name = "us-east-2"
	cfg.Transport.Seeds = []string{survivor.PeerAddr()}
	replacement, err := server.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer replacement.Close()
	port := httptest.NewServer(replacement.AdminHandler())
	defer port.Close()

	old := c.URL() + client.NodesPath + "us-east-1"
	for _, ports := range []string{old + "," + port.URL, port.URL} {
		out := awaitStatusText(t, ports, "1 of 2 members, which is not a majority", "no node can join or be removed",
			"'hearsay cluster recover --lost us-east-2'", "us-east-2 (new) is not ready: it cannot join, because no majority")
		rejectText(t, out, "within the bound", "check its network", "--name", "restart", "cluster forget")
	}
}

func TestReportsSayWhenNodesDidNotRespond(t *testing.T) {
	t.Parallel()
	c := startDev(t, 1, 3)
	page := c.URL()
	must(t, "kv", "namespace", "create", "notes", "--api", page)
	must(t, "cluster", "ready", "--admin", page, "--wait", "2m")
	killed := c.Nodes()[2]
	must(t, "chaos", "kill", "us-east-3", "--admin", page)
	<-killed.Done()

	for _, tt := range []struct{ command, want string }{
		{"cluster conflicts", "No conflicts at the nodes that responded."},
		{"kv why absent -n notes", "Only 2 of 3 nodes responded"},
	} {
		r := hearsay(t, append(strings.Fields(tt.command), "--admin", page)...)
		wantExit(t, r, exitNoAnswer)
		wantText(t, r.stderr, "1 of 3 nodes did not respond")
		wantText(t, r.stdout, tt.want)
	}
	awaitStatusText(t, page, "1 of the 3 nodes in --admin did not respond")
	if r := hearsay(t, "cluster", "ready", "--admin", page); r.code == exitOK || !strings.Contains(r.stderr, "us-east-3") {
		t.Errorf("cluster ready: exit code %d and %q, want a failure that names us-east-3", r.code, r.stderr)
	}
}

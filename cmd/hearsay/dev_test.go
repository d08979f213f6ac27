package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/nodetest"
	"hearsay/node/wan"
)

func devTestFlags(regions, nodesPerRegion int, wan, data string) devFlags {
	f := devFlags{cluster: nodetest.DefaultConfig(nodetest.NodesPerRegion(nodesPerRegion)), regions: regions, wan: wan}
	f.cluster.Dir = data
	f.cluster.Node.Node.PropagationBound = harness.PropagationBound
	return f
}

func startDev(t *testing.T, regions, nodesPerRegion int) *nodetest.Cluster {
	t.Helper()
	cfg, err := devTestFlags(regions, nodesPerRegion, "aws", t.TempDir()).config()
	if err != nil {
		t.Fatal(err)
	}
	return harness.Start(t, cfg)
}

func TestDevReplicatesToEveryNode(t *testing.T) {
	c := startDev(t, 5, 2)
	e := c.Endpoints()
	first := e.Regions[0].Nodes[0]
	must(t, "kv", "namespace", "create", "notes", "--api", first.API)
	must(t, "kv", "key", "put", "hello", "wor\x00ld", "-n", "notes", "--api", first.API)
	for _, r := range e.Regions {
		for _, n := range r.Nodes {
			got := hearsay(t, "kv", "key", "get", "hello", "-n", "notes", "--api", n.API, "--wait", harness.Patience.String())
			if got.code != exitOK || got.stdout != "wor\x00ld" {
				t.Errorf("get at %s = %q, exit code %d, want %q: %s", n.ID, got.stdout, got.code, "wor\x00ld", got.stderr)
			}
			if !strings.HasPrefix(got.stderr, "written ") {
				t.Errorf("get --wait at %s says %q on standard error, want when it was written", n.ID, got.stderr)
			}
		}
	}
}

func TestDevServesItsPageAndItsNodes(t *testing.T) {
	c := startDev(t, 2, 2)
	page := c.URL()

	for path, want := range map[string]string{
		"/":                                `data-features="live cluster`,
		"/page.js":                         "v1/cluster",
		"/page.css":                        "prefers-color-scheme",
		"/nodes/us-east-1/healthz":         `"alive": true`,
		"/nodes/eu-west-2/metrics":         "hearsay_events_total",
		"/nodes/eu-west-2/admin/v1/status": `"name": "eu-west-2"`,
		"/admin/v1/summary":                "connected to 3 of 3 peers",
		// The gateway to the first node.
		"/client/v4/accounts/a/storage/kv/namespaces": `"success":true`,
	} {
		if status, body := harness.Get(t, page+path); status != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("GET %s = %d %.200q, want 200 and %q", path, status, body, want)
		}
	}

	var view struct {
		client.Endpoints
		Statuses []client.Status
		Links    []wan.Link
	}
	_, body := harness.Get(t, page+"/v1/cluster")
	decode(t, body, &view)
	if len(view.Regions) != 2 || len(view.Links) != 2 {
		t.Fatalf("the page shows %d regions and %d links, want 2 and 2: %s", len(view.Regions), len(view.Links), body)
	}
	last := view.Statuses[3]
	if last.Name != "eu-west-2" {
		t.Errorf("the last node is %s, want eu-west-2", last.Name)
	}
	if last.NotReady != "" {
		t.Errorf("the last node is %s", last.NotReady)
	}
	if len(last.Peers) != 3 {
		t.Errorf("the last node has %d peers, want 3", len(last.Peers))
	}
	link := view.Links[0]
	if link.CutBy != nil {
		t.Errorf("the link is cut by %v", link.CutBy)
	}
	if link.Delay < 20*time.Millisecond || link.Delay > 60*time.Millisecond {
		t.Errorf("the link has a delay of %v, want half the round trip of about 70 ms", link.Delay)
	}
}

// Another site in the same browser must neither write nor inject faults.
func TestPageRefusesOtherSites(t *testing.T) {
	c := startDev(t, 1, 1)
	for _, path := range []string{client.NodesPath + "us-east-1/admin/v1/client/v4/accounts/a/storage/kv/namespaces", client.FaultsPath} {
		req, err := http.NewRequest(http.MethodPost, c.URL()+path, strings.NewReader(`{}`))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Origin", "https://example.com")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusForbidden {
			t.Errorf("POST %s from another site = %s, want 403", path, resp.Status)
		}
	}
	// A site may also point its own name here (DNS rebinding).
	backupPath := client.NodesPath + "us-east-1/admin/v1/backup"
	for _, path := range []string{"/", client.EndpointsPath, backupPath, "/admin/v1/status", "/client/v4/accounts"} {
		req, err := http.NewRequest(http.MethodGet, c.URL()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Host = "evil.example"
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode != http.StatusForbidden || !strings.Contains(string(body), "--allow-host evil.example") {
			t.Errorf("GET %s of evil.example = %s %.200s, %v, want 403 and what to do", path, resp.Status, body, err)
		}
	}
}

func TestChaosCommands(t *testing.T) {
	c := startDev(t, 2, 1)
	t.Setenv("HEARSAY_ADMIN", c.URL())
	t.Run("cut and heal", func(t *testing.T) { testCutAndHeal(t, c) })
	t.Run("kill and restart", func(t *testing.T) { testKillAndRestart(t, c) })
	t.Run("mistakes", testChaosMistakes)
}

func testCutAndHeal(t *testing.T, c *nodetest.Cluster) {
	us := wan.Node{Region: "us-east"}
	eu := wan.Node{Region: "eu-west"}
	type cuts struct{ toEU, toUS bool }
	checkCuts := func(after string, want cuts) {
		t.Helper()
		if got := (cuts{toEU: c.Network().IsCut(us, eu), toUS: c.Network().IsCut(eu, us)}); got != want {
			t.Errorf("after %s the cuts are %+v, want %+v", after, got, want)
		}
	}

	var list faultList
	decode(t, must(t, "chaos", "cut", "us-east", "eu-west", "-o", "json"), &list)
	if len(list.Faults) != 1 {
		t.Fatalf("the faults are %v, want one", list.Faults)
	}
	checkCuts("cutting one direction", cuts{toEU: true})
	must(t, "chaos", "isolate", "eu-west")
	checkCuts("isolating a region", cuts{toEU: true, toUS: true})
	must(t, "chaos", "heal", list.Faults[0].ID)
	checkCuts("healing only the cut", cuts{toEU: true, toUS: true})
	if out := must(t, "chaos", "heal"); out != "Healed 1 fault.\nNo faults are active.\n" {
		t.Errorf("chaos heal prints %q, want no faults", out)
	}
	checkCuts("healing everything", cuts{})

	must(t, "chaos", "cut", "us-east", "eu-west", "--for", "50ms")
	if !harness.AwaitTrue(func() bool { return !c.Network().IsCut(us, eu) }) {
		t.Error("a cut for 50 ms did not end")
	}
}

func testKillAndRestart(t *testing.T, c *nodetest.Cluster) {
	before := c.Nodes()[0]
	must(t, "chaos", "kill", "us-east-1")
	if !harness.AwaitTrue(func() bool { return before.Alive() != nil }) {
		t.Error("a killed node is alive")
	}
	r := hearsay(t, "cluster", "status")
	checkContains(t, r.stderr, "us-east-1 is down")
	checkContains(t, r.stdout, "as eu-west-1 sees it")

	must(t, "chaos", "heal") // the page works without its first node
	if !harness.AwaitTrue(func() bool { return c.Nodes()[0] != before && c.Ready() == nil }) {
		t.Errorf("a killed node did not start again: %v", c.Ready())
	}
	if after := c.Nodes()[0]; after.APIAddr() != before.APIAddr() || after.Identity() != before.Identity() {
		t.Errorf("a killed node started again as %v at %s, want %v at %s",
			after.Identity(), after.APIAddr(), before.Identity(), before.APIAddr())
	}
}

func testChaosMistakes(t *testing.T) {
	for _, tt := range []struct {
		args string
		code int
		want string
	}{
		{"cut us-east mars", exitUsage, `no region or node "mars"; there are eu-west, us-east, eu-west-1, us-east-1`},
		{"pause us-east-1", exitFailed, "in one process"},
		{"net.loss us-east eu-west", exitUsage, "needs the parameter p"},
		{"heal nothing", exitNotFound, "no fault nothing"},
		{"list --admin http://127.0.0.1:1", exitNoResponse, "no response"},
	} {
		r := hearsay(t, append([]string{"chaos"}, strings.Fields(tt.args)...)...)
		if !r.exited(tt.code, tt.want) {
			t.Errorf("chaos %s: exit code %d, %q; want %d with %q", tt.args, r.code, r.stderr, tt.code, tt.want)
		}
	}
}

// The suggested commands must lead to this cluster.
func TestDevSuggestsVariablesForOtherPorts(t *testing.T) {
	for page, want := range map[string]bool{defaultGateway: false, "http://127.0.0.1:8800": true} {
		nodes := []client.NodeEndpoint{{ID: "us-east-1", API: "http://127.0.0.1:8801"}}
		e := endpoints{Gateway: page, Regions: []client.RegionEndpoints{{Name: "us-east", Nodes: nodes}}}
		if got := strings.Contains(e.String(), "export HEARSAY_API=http://127.0.0.1:8801 HEARSAY_ADMIN="+page); got != want {
			t.Errorf("with the page at %s it says\n%s, want the variables to export: %v", page, e, want)
		}
	}
}

func TestDevNamesATakenPort(t *testing.T) {
	// Find a port to occupy, with a free one before it for the web UI.
	var at netip.AddrPort
	var before string
	for before == "" || !harness.Free(before) {
		at = netip.MustParseAddrPort(harness.ReservedAddr(t))
		before = netip.AddrPortFrom(at.Addr(), at.Port()-1).String()
	}
	taken, err := net.Listen("tcp", at.String())
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	tests := []struct {
		name string
		args []string
		code int
		want []string
	}{
		{
			name: "the page's port is taken",
			args: []string{"--listen", taken.Addr().String()},
			code: exitFailed,
			want: []string{"the web UI", taken.Addr().String(), "in use", "--listen"},
		},
		{
			name: "a node's port is taken",
			args: []string{"--listen", before, "--regions", "1", "--nodes-per-region", "1"}, // other tests may have the next ports
			code: exitFailed,
			want: []string{"us-east-1", taken.Addr().String(), "in use", "--listen"},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			r := hearsay(t, append([]string{"dev"}, tt.args...)...)
			if r.code != tt.code || r.stdout != "" {
				t.Errorf("exit code %d, standard output %q; want %d and nothing: %s", r.code, r.stdout, tt.code, r.stderr)
			}
			checkContains(t, r.stderr, tt.want...)
		})
	}
}

func TestDevRefusesABoundTooShortForBatches(t *testing.T) {
	r := hearsay(t, "dev", "--propagation", "batched", "--propagation-bound", "3s")
	if !r.exited(exitUsage, "at least 4s") {
		t.Errorf("got %+v, want a usage error that names the minimum", r)
	}
}

func TestDevRefusesMoreNodesThanItHasFilesFor(t *testing.T) {
	cmd := process(t.Context(), t, "dev", "--regions", "12", "--listen", "127.0.0.1:0")
	cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", `ulimit -n 1024 && exec "$@"`, "sh", cmd.Path}, cmd.Args[1:]...)
	out, _ := cmd.CombinedOutput()
	checkContains(t, string(out), "24 nodes need about 1464 open files, but the limit is 1024")
}

func TestDrainedNodeCanBeRestarted(t *testing.T) {
	c := startDev(t, 1, 3)
	must(t, "cluster", "drain", "us-east-3", "--admin", c.URL())
	must(t, "chaos", "kill", "us-east-3", "--for", "100ms", "--admin", c.URL())
}

func TestDevShowsWhyItIsNotReady(t *testing.T) {
	cfg, err := devTestFlags(2, 1, "none", t.TempDir()).config()
	if err != nil {
		t.Fatal(err)
	}
	cfg.Network.SetFaults([]wan.Fault{{From: []string{"us-east"}, Cut: true}})
	var output string
	cfg.Progress = func(reason error) {
		output = reason.Error()
		cfg.Network.SetFaults(nil)
	}
	c, err := nodetest.Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(output, "-1") { // either us-east-1 or eu-west-1
		t.Errorf("progress is %q, want the node that is not ready", output)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}

// A cluster starts with fewer nodes than before, and says what to do.
func TestDevNamesAbsentMembers(t *testing.T) {
	f := devTestFlags(3, 1, "none", t.TempDir())
	var progress string
	start := func(regions int) *nodetest.Cluster {
		f.regions = regions
		cfg, err := f.config()
		if err != nil {
			t.Fatal(err)
		}
		cfg.Progress = func(reason error) { progress = reason.Error() }
		c, err := nodetest.Start(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	c := start(3)
	if absent := c.Absent(); absent != nil {
		t.Errorf("first start: absent %q, want none", absent)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}

	progress = ""
	c = start(2)
	// On a busy machine the nodes may be ready at the first look.
	if progress != "" && !strings.Contains(progress, "ap-northeast-1") {
		t.Errorf("the start reports %q while it waits, want the absent node", progress)
	}
	const absent = `"name":"ap-northeast-1","region":"ap-northeast","condition":"not connected"`
	if _, got := harness.Get(t, c.URL()+client.EndpointsPath); !strings.Contains(got, absent) {
		t.Errorf("the page shows %s, want %s in it", got, absent)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	if got, want := explainAbsent(c.Absent()), "'hearsay cluster forget ap-northeast-1'"; !strings.Contains(got, want) {
		t.Errorf("advice %q, want %s in it", got, want)
	}
}

// One directory in --data is an old copy, so its node stops and the start fails.
func TestDevNamesAStoppedNode(t *testing.T) {
	f := devTestFlags(2, 1, "none", t.TempDir())
	start := func() error {
		cfg, err := f.config()
		if err != nil {
			t.Fatal(err)
		}
		c, err := nodetest.Start(t.Context(), cfg)
		if err != nil {
			return err
		}
		return c.Close()
	}
	data := filepath.Join(f.cluster.Dir, "us-east-1")
	old := filepath.Join(t.TempDir(), "old")
	if err := start(); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(old, os.DirFS(data)); err != nil {
		t.Fatal(err)
	}
	if err := start(); err != nil { // this run makes the copy outdated
		t.Fatal(err)
	}
	if err := errors.Join(os.RemoveAll(data), os.Rename(old, data)); err != nil {
		t.Fatal(err)
	}

	err := start()
	if err == nil {
		t.Fatal("the cluster starts on an old copy")
	}
	checkContains(t, err.Error(), "node us-east-1 stopped")
	if n := strings.Count(err.Error(), "not the disk"); n != 1 {
		t.Errorf("the error gives the reason %d times, want once: %v", n, err)
	}
}

// A real process prints its addresses on the first line, and leaves nothing behind after Ctrl-C.
func TestDevProcess(t *testing.T) {
	cmd := process(t.Context(), t, "dev", "--regions", "2", "--nodes-per-region", "1", "--listen", "127.0.0.1:0", "--output", "json")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatalf("no first line: %v: %s", err, stderr.String())
	}
	var e endpoints
	dec := json.NewDecoder(strings.NewReader(line))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&e); err != nil {
		t.Fatalf("first line %q: %v", line, err)
	}

	var layout []string
	for _, r := range e.Regions {
		for _, n := range r.Nodes {
			layout = append(layout, n.ID+" in "+r.Name)
		}
	}
	if want := []string{"us-east-1 in us-east", "eu-west-1 in eu-west"}; !slices.Equal(layout, want) {
		t.Fatalf("the first line has the nodes %q, want %q", layout, want)
	}
	temporary := filepath.Join(tempDirOf(t, cmd.Env), "hearsay-dev-*")
	if dirs, _ := filepath.Glob(temporary); len(dirs) != 1 {
		t.Errorf("%d directories %s while running, want 1", len(dirs), temporary)
	}

	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("after Ctrl-C: %v, want exit code 0: %s", err, stderr.String())
	}
	if dirs, _ := filepath.Glob(temporary); len(dirs) != 0 {
		t.Errorf("left behind: %v", dirs)
	}
	for _, addr := range []string{e.Gateway, e.Regions[0].Nodes[0].API} {
		if conn, err := net.Dial("tcp", strings.TrimPrefix(addr, "http://")); err == nil {
			conn.Close()
			t.Errorf("something still listens at %s", addr)
		}
	}
}

func tempDirOf(t *testing.T, env []string) string {
	t.Helper()
	for i := len(env) - 1; i >= 0; i-- {
		if dir, ok := strings.CutPrefix(env[i], "TMPDIR="); ok {
			return dir
		}
	}
	t.Fatal("no TMPDIR in the environment of the process")
	return ""
}

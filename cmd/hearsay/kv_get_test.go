package main

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"hearsay/node/client"
	"hearsay/node/server"
)

// An isolated region has an old value, and --wait waits for the new one.
func TestGetWaitsForANewValue(t *testing.T) {
	c := startDev(t, 2, 1)
	t.Setenv("HEARSAY_ADMIN", c.URL())
	t.Setenv("HEARSAY_NAMESPACE", "notes")
	near := c.Endpoints().Regions[0].Nodes[0]
	far := c.Endpoints().Regions[1].Nodes[0]
	must(t, "kv", "namespace", "create", "notes", "--api", near.API)
	put := func(value string) (written writeReport) {
		t.Helper()
		decode(t, must(t, "kv", "key", "put", "hello", value, "--api", near.API, "-o", "json"), &written)
		return written
	}
	await := func(wait string, args ...string) result {
		return hearsay(t, append([]string{"kv", "key", "get", "hello", "--api", far.API, "--wait", wait}, args...)...)
	}

	put("old")
	if r := await("10s", "--text"); r.stdout != "old\n" {
		t.Fatalf("get --wait = %+v, want old", r)
	}
	must(t, "chaos", "cut", regionOf(near), regionOf(far))
	version := put("new").Version
	conditions := [][]string{{"--until", "new"}, {"--until-version", version}}
	stillOld := regexp.MustCompile(`after 50ms, eu-west-1 still has the value written \d+\.\d s ago`)
	for _, condition := range conditions {
		r := await("50ms", condition...)
		r.checkCode(t, exitNotFound)
		if r.stdout != "" {
			t.Errorf("get --wait %v behind a cut prints the value %q", condition, r.stdout)
		}
		if !stillOld.MatchString(r.stderr) {
			t.Errorf("get --wait %v behind a cut says %q, want how old the value there is", condition, r.stderr)
		}
	}

	must(t, "chaos", "heal")
	travelled := regexp.MustCompile(`^written \d+\.\d s ago by us-east-1; it took \d+ ms to eu-west-1\n$`)
	for _, condition := range conditions {
		if r := await("10s", condition...); r.stdout != "new" || !travelled.MatchString(r.stderr) {
			t.Errorf("get --wait %v = %+v, want new, its age and how long it travelled", condition, r)
		}
	}

	var report readReport
	decode(t, await("10s", "-o", "json").stdout, &report)
	type read struct{ key, value, version, node, writtenBy string }
	want := read{key: "hello", value: "new", version: version, node: "eu-west-1", writtenBy: "us-east-1"}
	if got := (read{report.Key, report.Value, report.Version, report.Node, report.WrittenBy}); got != want {
		t.Errorf("get -o json = %+v, want %+v", got, want)
	}
	if *report.PropagationTime <= 0 {
		t.Errorf("the write travelled for %v s, want more than 0", *report.PropagationTime)
	}

	r := hearsay(t, "kv", "key", "get", "hello", "--api", near.API, "--wait", "1s")
	if !strings.HasSuffix(r.stderr, " s ago at us-east-1\n") {
		t.Errorf("get --wait where it was written says %q, want the age and the node", r.stderr)
	}
	r = hearsay(t, "kv", "key", "get", "hello", "--api", near.API, "--wait", "1s", "--admin", "127.0.0.1:1")
	if !strings.HasSuffix(r.stderr, " s ago\n") {
		t.Errorf("get --wait without an admin port says %q, want the age alone", r.stderr)
	}
}

func regionOf(n client.NodeEndpoint) string { return n.ID[:strings.LastIndexByte(n.ID, '-')] }

// If a node does not serve reads yet, --wait reports the reason.
func TestGetWaitShowsWhyNodeIsNotReady(t *testing.T) {
	cfg := server.DefaultConfig()
	cfg.Dir = t.TempDir()
	cfg.Cluster = "c" // the node never joins it
	cfg.Region = "r"
	node, err := server.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()
	port := httptest.NewServer(node.ClientHandler())
	defer port.Close()
	r := hearsay(t, "kv", "key", "get", "hello", "--namespace-id", strings.Repeat("0", 32), "--api", port.URL, "--wait", "50ms")
	if !r.exited(exitFailed, "still failing after 50ms: The node does not have the data of its cluster yet") {
		t.Errorf("get --wait from a node that was never admitted = %+v, want exit code %d and the reason", r, exitFailed)
	}
}

// A node delays a read while it lacks the writes of a bookmark. That time counts towards --wait.
func TestGetWaitBoundsAHeldRead(t *testing.T) {
	c := startDev(t, 2, 1)
	near := c.Endpoints().Regions[0].Nodes[0]
	far := c.Endpoints().Regions[1].Nodes[0]
	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "notes", "--api", near.API))
	bookmark := filepath.Join(t.TempDir(), "seen")
	must(t, "chaos", "cut", regionOf(near), regionOf(far), "--admin", c.URL())
	must(t, "kv", "key", "put", "hello", "world", "--namespace-id", id, "--api", near.API, "--bookmark-file", bookmark)

	var reads atomic.Int32
	counted := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reads.Add(1)
		c.NodesOf(regionOf(far))[0].ClientHandler().ServeHTTP(w, r)
	}))
	defer counted.Close()
	get := []string{"kv", "key", "get", "hello", "--namespace-id", id, "--api", counted.URL, "--bookmark-file", bookmark}
	checkContains(t, hearsay(t, append(get, "--wait", "200ms")...).stderr, "(waited 200ms)")
	if n := reads.Load(); n != 1 {
		t.Errorf("get --wait 200ms sends %d reads, want one that the node delays", n)
	}

	// The request that looks up a title is delayed too, but the error is about the user's get.
	byTitle := hearsay(t, "kv", "key", "get", "hello", "-n", "notes", "--api", far.API, "--bookmark-file", bookmark, "--wait", "50ms")
	checkContains(t, byTitle.stderr, "leave out --bookmark-file")
	checkLacks(t, byTitle.stderr, "list namespaces")

	must(t, "chaos", "heal", "--admin", c.URL())
	if r := hearsay(t, append(get, "--wait", "1h", "--timeout", "1h")...); r.stdout != "world" {
		t.Errorf("get --wait 1h = %+v, want world", r)
	}
}

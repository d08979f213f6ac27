package cluster

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
)

// readAt reads with a staleness of at most 2 s, and lets the node wait for the given number of seconds. It returns
// the status line, and the staleness in seconds.
func readAt(t *testing.T, api, wait string) (status string, stale float64) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, api+"/hello", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-KV-Namespace", "notes")
	req.Header.Set("Hearsay-Max-Staleness", "2")
	req.Header.Set("Hearsay-Wait", wait)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	stale, err = strconv.ParseFloat(resp.Header.Get("Hearsay-Staleness"), 64)
	if err != nil {
		t.Fatalf("read at %s: %s: staleness: %v", api, resp.Status, err)
	}
	return resp.Status, stale
}

func clusterSeenBy(t *testing.T, c *cluster, name string) diagnosis.Status {
	t.Helper()
	var s diagnosis.Status
	mustJSON(t, &s, "cluster", "status", "--admin", c.URL()+"/nodes/"+name)
	return s
}

// eu-west receives nothing, but the others hear it.
func TestStalenessOfARegionCutOff(t *testing.T) {
	t.Parallel()
	c := startDev(t, 3, 1)
	e := c.Endpoints()
	here := e.Regions[0].Nodes[0].API
	var isolated string
	for _, r := range e.Regions {
		if r.Name == "eu-west" {
			isolated = r.Nodes[0].API
		}
	}
	must(t, "kv", "namespace", "create", "notes", "--api", here)
	must(t, "kv", "key", "put", "hello", "world", "-n", "notes", "--api", here)
	must(t, "kv", "key", "get", "hello", "-n", "notes", "--api", isolated, "--wait", harness.Patience.String())
	if status, stale := readAt(t, isolated, "60"); status != "200 OK" || stale > 2 {
		t.Fatalf("before the cut: %s, %v s stale, want 200 OK and at most 2", status, stale)
	}

	for _, r := range e.Regions {
		if r.Name != "eu-west" {
			must(t, "chaos", "cut", r.Name, "eu-west", "--admin", c.URL())
		}
	}
	cut := time.Now()
	// Messages that are in flight may still arrive, so reads succeed for a while.
	status, last := readAt(t, isolated, "0")
	for strings.HasPrefix(status, "200") && time.Since(cut) < harness.Patience {
		status, last = readAt(t, isolated, "0")
	}
	const want = "503 The node may be missing writes from the last 2"
	if !strings.HasPrefix(status, want) || !strings.Contains(status, "Hearsay-Max-Staleness allows 2s") {
		t.Errorf("read at the region cut off: %q, want %s… because only 2s are allowed", status, want)
	}
	if status, stale := readAt(t, isolated, "0.5"); stale < last+0.5 {
		t.Errorf("half a second later: %s, %v s stale, want at least %v", status, stale, last+0.5)
	}
	if status, stale := readAt(t, here, "60"); status != "200 OK" {
		t.Errorf("read at %s: %s, %v s stale, want 200 OK, because that node hears all others", here, status, stale)
	}

	readAt(t, isolated, "1") // this waits until the propagation bound has passed
	if s := clusterSeenBy(t, c, "eu-west-1"); s.ExceededSince.IsZero() || *s.Staleness < 2.5 {
		t.Errorf("the node cut off sees %+v, want the bound of 2 s exceeded because of others", s)
	}
	s := clusterSeenBy(t, c, "us-east-1")
	if !s.ExceededSince.IsZero() || *harness.NodeIn(s, "eu-west-1").Staleness < 2 || len(s.Nodes) != 3 {
		t.Errorf("the others see %+v, want the bound kept, and eu-west-1 stale", s)
	}
	out := must(t, "cluster", "status", "--admin", c.URL()+"/nodes/eu-west-1")
	if !strings.Contains(out, "writes exceed the bound of 2 s since 20") {
		t.Errorf("cluster status = %s, want it to say that the bound is exceeded", out)
	}
	_, metrics := harness.Get(t, c.URL()+"/nodes/eu-west-1/metrics")
	for _, want := range []string{
		"\nhearsay_propagation_bound_exceeded 1\n",
		"\nhearsay_staleness_seconds ",
		`hearsay_events_total{event="propagation_bound_exceeded"} 1`,
	} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics of the node that is cut off lack %q", want)
		}
	}

	must(t, "chaos", "heal", "--admin", c.URL())
	if status, stale := readAt(t, isolated, "60"); status != "200 OK" || stale > 2 {
		t.Errorf("after heal: %s, %v s stale, want 200 OK and at most 2", status, stale)
	}
	if s := clusterSeenBy(t, c, "eu-west-1"); !harness.NodeIn(s, "us-east-1").Member || !harness.NodeIn(s, "eu-west-1").Self {
		t.Errorf("after heal the node sees %+v, want members, itself among them", s)
	}
}

// The other node of a region vouches for a partitioned one, so reads stay fresh. The partitioned node may
// still have writes at level local, and an operator must see that before forgetting it.
func TestCompleteUpToCountsLocalWrites(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	for _, proc := range nodes {
		proc.args = append(proc.args, "--chaos")
	}
	initProcesses(t, nodes...)
	nodes[0].awaitStatus(t, "three grantors", func(s client.Status) bool { return len(s.Freshness.Grantors) == 3 })
	must(t, "chaos", "net.isolate", "a-3", "--for", "1h", "--admin", adminsOf(nodes...))
	nodes[2].kv(t, "put", "only-here", "v", "--write", "local")
	wrote := time.Now()

	var since time.Duration
	s := nodes[0].awaitStatus(t, "reads that are fresher than the write", func(s client.Status) bool {
		fresh := s.Freshness.Staleness != nil && *s.Freshness.Staleness < since.Seconds()
		if !fresh {
			since = time.Since(wrote)
		}
		return fresh
	})
	merged := diagnosis.MergeStatus([]client.Status{s})
	if age := harness.NodeIn(merged, "a-3").CompleteAge; age == nil || *age < since.Seconds() {
		t.Errorf("the status is\n%+v\nbut a-1 lacks a write that a-3 made at least %v ago", merged, since)
	}
}

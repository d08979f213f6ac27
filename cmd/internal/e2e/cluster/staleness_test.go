package cluster

import (
	"errors"
	"net/http"
	"strconv"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
)

// maxStaleness is the staleness that readAt allows.
const maxStaleness = 2 * time.Second

// readAt reads with a bound of maxStaleness, and lets the node wait. It returns the status line,
// and the staleness in seconds.
func readAt(t *testing.T, api string, wait time.Duration) (status string, stale float64) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, api+"/hello", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-KV-Namespace", "notes")
	req.Header.Set("Hearsay-Max-Staleness", seconds(maxStaleness))
	req.Header.Set("Hearsay-Wait", seconds(wait))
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

// wantFreshRead checks that a node can respond within maxStaleness.
func wantFreshRead(t *testing.T, when, api string) {
	t.Helper()
	status, stale := readAt(t, api, longWait)
	if status != statusOK {
		t.Fatalf("a read %s: %s", when, status)
	}
	if stale > maxStaleness.Seconds() {
		t.Fatalf("a read %s is %v s stale, want at most %v", when, stale, maxStaleness)
	}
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
	wantFreshRead(t, "before the cut", isolated)

	for _, r := range e.Regions {
		if r.Name != "eu-west" {
			must(t, "chaos", "cut", r.Name, "eu-west", "--admin", c.URL())
		}
	}
	t.Run("the region refuses bounded reads", func(t *testing.T) { testGrowingStaleness(t, isolated) })
	t.Run("other regions serve them", func(t *testing.T) {
		if status, stale := readAt(t, here, longWait); status != statusOK {
			t.Errorf("read at %s: %s, %v s stale, want 200 OK, because that node hears all others", here, status, stale)
		}
	})

	// The node refuses this read after a further second, by which time it has noticed that the
	// propagation bound is exceeded.
	readAt(t, isolated, time.Second)
	t.Run("only the region raises the alarm", func(t *testing.T) { testPropagationAlarm(t, c) })

	must(t, "chaos", "heal", "--admin", c.URL())
	wantFreshRead(t, "after the healing", isolated)
	s := clusterSeenBy(t, c, "eu-west-1")
	if !harness.NodeIn(s, "us-east-1").Member {
		t.Errorf("after the healing, eu-west-1 does not list us-east-1 as a member: %+v", s)
	}
	if !harness.NodeIn(s, "eu-west-1").Self {
		t.Errorf("after the healing, eu-west-1 does not list itself: %+v", s)
	}
}

func testGrowingStaleness(t *testing.T, isolated string) {
	// Reads succeed until the last message that has arrived is older than maxStaleness.
	var status string
	var first float64
	if !harness.AwaitTrue(func() bool {
		status, first = readAt(t, isolated, noWait)
		return status != statusOK
	}) {
		t.Fatal("the region that is cut off keeps serving reads")
	}
	wantText(t, status, "503 The node may be missing writes from the last 2", "Hearsay-Max-Staleness allows 2s")

	const wait = 500 * time.Millisecond
	if status, stale := readAt(t, isolated, wait); stale < first+wait.Seconds() {
		t.Errorf("after a wait of %v: %s, %v s stale, want at least %v", wait, status, stale, first+wait.Seconds())
	}
}

func testPropagationAlarm(t *testing.T, c *cluster) {
	bound := harness.PropagationBound.Seconds()
	inside := clusterSeenBy(t, c, "eu-west-1")
	if inside.ExceededSince.IsZero() {
		t.Errorf("eu-west-1 does not report that the bound is exceeded: %+v", inside)
	}
	if want := bound + 0.5; *inside.Staleness < want {
		t.Errorf("eu-west-1 is %v s stale, want at least %v", *inside.Staleness, want)
	}
	wantText(t, must(t, "cluster", "status", "--admin", c.URL()+"/nodes/eu-west-1"), "writes exceed the bound of 2 s since 20")
	_, metrics := harness.Get(t, c.URL()+"/nodes/eu-west-1/metrics")
	wantText(t, metrics,
		"\nhearsay_propagation_bound_exceeded 1\n",
		"\nhearsay_staleness_seconds ",
		"\nhearsay_region_staleness_seconds ",
		`hearsay_events_total{event="propagation_bound_exceeded"} 1`)

	outside := clusterSeenBy(t, c, "us-east-1")
	if !outside.ExceededSince.IsZero() {
		t.Errorf("us-east-1 reports that the bound is exceeded: %+v", outside)
	}
	if stale := *harness.NodeIn(outside, "eu-west-1").Staleness; stale < bound {
		t.Errorf("us-east-1 says that eu-west-1 is %v s stale, want at least %v", stale, bound)
	}
	if len(outside.Nodes) != 3 {
		t.Errorf("us-east-1 lists %d nodes, want 3", len(outside.Nodes))
	}
}

// The region staleness stays low while one node of a region is partitioned, because the others have
// every write that the region has acknowledged. The partitioned node may still have writes at level
// local. Readers must see that, and so must an operator before forgetting it.
func TestStalenessCountsLocalWrites(t *testing.T) {
	t.Parallel()
	nodes := newProcesses(t, "a-1", "a-2", "a-3")
	for _, proc := range nodes {
		proc.flags = append(proc.flags, "--chaos")
	}
	initProcesses(t, nodes...)
	nodes[0].awaitStatus(t, "three grantors", func(s client.Status) bool { return len(s.Freshness.Grantors) == 3 })
	nodes[2].kv(t, "put", "everywhere", "v", "--write", "all")
	must(t, "chaos", "net.isolate", "a-3", "--for", "1h", "--admin", adminsOf(nodes...))
	nodes[2].kv(t, "put", "only-here", "v", "--write", "local")
	wrote := time.Now()

	var since time.Duration
	s := nodes[0].awaitStatus(t, "reads that are fresher than the write", func(s client.Status) bool {
		fresh := s.Freshness.RegionStaleness != nil && *s.Freshness.RegionStaleness < since.Seconds()
		if !fresh {
			since = time.Since(wrote)
		}
		return fresh
	})
	merged := diagnosis.MergeStatus([]client.Status{s})
	if age := harness.NodeIn(merged, "a-3").CompleteAge; age == nil || *age < since.Seconds() {
		t.Errorf("the status is\n%+v\nbut a-1 lacks a write that a-3 made at least %v ago", merged, since)
	}
	for _, name := range []string{"a-1", "a-2"} {
		if stale := harness.NodeIn(merged, name).Staleness; stale != nil && *stale < since.Seconds() {
			t.Errorf("%s has a staleness of %v s, but lacks a write that a-3 made at least %v ago", name, *stale, since)
		}
	}

	reader := client.New(nodes[0].API)
	reader.MaxStaleness = since
	reader.ReadWait = time.Millisecond
	if e, err := reader.Get(t.Context(), "load", "everywhere"); !errors.Is(err, client.ErrUnavailable) {
		t.Errorf("a read with a limit of %v: %+v, %v, want %v", since, e, err, client.ErrUnavailable)
	}
	reader.StalenessOfRegion = true
	reader.ReadWait = longWait
	if e, err := reader.Get(t.Context(), "load", "everywhere"); err != nil || e.Staleness > since+time.Millisecond {
		t.Errorf("a read with a limit of %v on the region staleness: %+v, %v", since, e, err)
	}
}

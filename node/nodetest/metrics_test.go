package nodetest_test

import (
	"io"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/nodetest"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// unbounded is an upper bound that no metric reaches.
const unbounded = 1e9

// awaitMetric waits until a node has a series that begins with the regular expression series, and
// whose value is from least to most.
func awaitMetric(t *testing.T, c *nodetest.Cluster, node, series string, least, most float64) {
	t.Helper()
	pattern := regexp.MustCompile(`(?m)^hearsay_` + series + `\S* (\S+)$`)
	tick := time.Tick(20 * time.Millisecond)
	deadline := time.After(time.Minute)
	for {
		response, err := http.Get(c.URL() + client.NodesPath + node + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil {
			t.Fatal(err)
		}
		found := pattern.FindSubmatch(text)
		if found != nil {
			if value, err := strconv.ParseFloat(string(found[1]), 64); err == nil && least <= value && value <= most {
				return
			}
		}
		select {
		case <-tick:
		case <-deadline:
			t.Fatalf("%s has %q for %s, want a value from %v to %v", node, found, series, least, most)
		}
	}
}

// inject starts a fault that lasts until the cluster is healed or closed.
func inject(t *testing.T, c *nodetest.Cluster, spec fault.Spec, on string) {
	t.Helper()
	if err := c.Inject(fault.Fault{Spec: spec, On: []string{on}, For: time.Hour}); err != nil {
		t.Fatal(err)
	}
}

// The subtests share a cluster, and must run in this order, because the first one counts all
// requests.
func TestMetricsFollowTheCluster(t *testing.T) {
	c := nodetest.NewCluster(t, nodetest.Regions(3), nodetest.NodesPerRegion(1))
	t.Run("writes", func(t *testing.T) { testMetricsOfWrites(t, c) })
	t.Run("stalled disk", func(t *testing.T) { testMetricsOfStalledDisk(t, c) })
	t.Run("wrong clock", func(t *testing.T) {
		inject(t, c, fault.ClockStep{By: -time.Hour}, "eu-west-1")
		awaitMetric(t, c, "eu-west-1", `clock_offset_seconds`, -3601, -3540)
		awaitMetric(t, c, "eu-west-1", `clock_skewed`, 1, 1)
		awaitMetric(t, c, "us-east-1", `clock_offset_seconds`, 0, 0)
	})
	t.Run("crashed peer", func(t *testing.T) {
		inject(t, c, fault.ProcCrash{}, "eu-west-1")
		awaitMetric(t, c, "us-east-1", `member_unreachable_seconds{peer="eu-west-1"`, 0, unbounded)
	})
}

func testMetricsOfWrites(t *testing.T, c *nodetest.Cluster) {
	writer := c.Client("us-east")
	writer.Level = client.All
	for _, key := range []string{"a", "b", "a"} {
		if _, err := writer.Put(t.Context(), "notes", key, []byte("v")); err != nil {
			t.Fatal(err)
		}
	}
	awaitMetric(t, c, "us-east-1", `writes_total{level="all"}`, 3, 3)
	awaitMetric(t, c, "eu-west-1", `writes_total{level="all"}`, 0, 0)
	awaitMetric(t, c, "eu-west-1", `write_visibility_seconds_count{source_region="us-east"}`, 4, 4) // with the namespace
	awaitMetric(t, c, "eu-west-1", `store_entries`, 3, 3)
	awaitMetric(t, c, "eu-west-1", `fsync_seconds_count`, 3, unbounded)
	awaitMetric(t, c, "eu-west-1", `peer_behind_writes{peer="us-east-1",peer_id="\w+",peer_region="us-east"}`, 0, 0)
	awaitMetric(t, c, "us-east-1", `link_window_bytes{peer_region="eu-west"}`, 4<<10, 6<<20)
	awaitMetric(t, c, "us-east-1", `link_backlog_writes{peer_region="eu-west"}`, 0, 0)

	// The status has the total of the same histogram.
	awaitMetric(t, c, "us-east-1", `http_request_duration_seconds_count`, 3, 3)
	for node, want := range map[string]client.Traffic{"us-east-1": {Requests: 3}, "eu-west-1": {}} {
		status, err := c.Admin(node).Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if got := status.Traffic.Requests; got != want.Requests {
			t.Errorf("%s has served %d requests, want %d", node, got, want.Requests)
		}
	}
}

// Scrapes still work while the node is stuck in a commit.
func testMetricsOfStalledDisk(t *testing.T, c *nodetest.Cluster) {
	inject(t, c, fault.DiskStall{}, "us-east-1")
	written := make(chan error)
	go func() {
		_, err := c.Client("us-east").Put(t.Context(), "notes", "c", []byte("v"))
		written <- err
	}()
	awaitMetric(t, c, "us-east-1", `step_running_seconds`, 0.2, unbounded)
	awaitMetric(t, c, "us-east-1", `faults_active{fault="disk.stall"}`, 1, 1)
	c.Heal()
	if err := <-written; err != nil {
		t.Fatal(err)
	}
	awaitMetric(t, c, "us-east-1", `fsync_seconds_sum`, 0.1, unbounded)
}

func TestSaturatedLinkIsReported(t *testing.T) {
	testenv.LongOnly(t, "a link counts as saturated only after 8 s")
	const (
		rate   = 50_000  // bytes per second
		size   = 2 << 20 // of a value, which takes 42 s at that rate
		chunks = size / store.ChunkBytes
	)
	c := nodetest.NewCluster(t, nodetest.Regions(2), nodetest.NodesPerRegion(1))
	inject(t, c, fault.NetBandwidth{Rate: rate}, "us-east")
	writer := c.Client("us-east")
	writer.Level = client.Local
	put := func(key string) {
		if _, err := writer.Put(t.Context(), "notes", key, make([]byte, size)); err != nil {
			t.Fatal(err)
		}
	}
	const to = `{peer_region="eu-west"}`
	put("first")
	awaitMetric(t, c, "us-east-1", "link_saturated_seconds"+to, 8, 60)
	put("second")
	awaitMetric(t, c, "us-east-1", "link_backlog_chunks"+to, chunks+1, 2*chunks)

	status, err := c.Admin("us-east-1").Status(t.Context())
	if err != nil || len(status.Links) != 1 {
		t.Fatalf("the status has the links %+v, %v; want one", status.Links, err)
	}
	link := status.Links[0]
	if got := link.DeliveryRate; got < rate/2 || got > rate*1.3 {
		t.Errorf("the link delivers %.0f bytes per second, want about %d", got, rate)
	}
	// The rate is that of one value in about 8 s.
	if got := link.WriteRate; got < size/12 || got > size/7 {
		t.Errorf("clients write %.0f bytes per second, want about %d", got, size/8)
	}
}

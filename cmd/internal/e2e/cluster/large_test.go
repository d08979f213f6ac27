package cluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/testsupport/testenv"
)

var largePuts = flag.Int("large", 6, "number of values of 25 MiB in TestLargeValues")

const (
	smallKeys  = 100
	smallBytes = 256
	// largeMemory is how much resident memory the nodes and their clients may take beyond what they
	// take when idle.
	largeMemory = 512 << 20
	// largeWithin is the time allowed for each large value, on a busy machine.
	largeWithin = 10 * time.Second
)

// largeValue returns a value of the largest size, whose random bytes depend only on i.
func largeValue(i int) io.Reader {
	return io.LimitReader(rand.NewChaCha8([32]byte{byte(i), byte(i >> 8)}), node.MaxValue)
}

// TestLargeValues puts values of the largest size at once, while clients read small ones. Memory
// must not grow with the values.
func TestLargeValues(t *testing.T) {
	testenv.LongOnly(t, "replicates values of 25 MiB")
	c := startDev(t, 3, 1)
	nodes := c.Nodes()
	if _, err := nodetest.EnsureNamespace(t.Context(), nodes[0], "load"); err != nil {
		t.Fatal(err)
	}
	for i := range smallKeys {
		value := strings.NewReader(strings.Repeat("x", smallBytes))
		if err := putBody(t.Context(), nodes[0], fmt.Sprint("small-", i), value, smallBytes); err != nil {
			t.Fatal(err)
		}
	}
	c.awaitVector(t, c.vector())

	alone := readsDuring(t, nodes, func() { <-time.After(2 * time.Second) })
	idle := resident(t)
	var peak atomic.Int64
	took := readsDuring(t, nodes, func() { c.putLarge(t, &peak) })

	above := peak.Load() - idle
	if above > largeMemory {
		t.Errorf("%d MiB resident above %d MiB idle, want at most %d", above>>20, idle>>20, largeMemory>>20)
	}
	t.Logf("%d MiB resident above %d MiB idle. %d small reads meanwhile: p50 %v p99 %v; alone: p50 %v p99 %v",
		above>>20, idle>>20, len(took.all), took.at(50), took.at(99), alone.at(50), alone.at(99))

	for i := range *largePuts {
		want := sha256.New()
		if _, err := io.Copy(want, largeValue(i)); err != nil {
			t.Fatal(err)
		}
		for _, srv := range nodes {
			got := sha256.New()
			n, err := getBody(t.Context(), srv, fmt.Sprint("large-", i), got)
			if err != nil || !slices.Equal(got.Sum(nil), want.Sum(nil)) {
				t.Errorf("large-%d at %s: %d bytes (%v), want those that were put", i, srv.Identity().Name, n, err)
			}
		}
	}
}

// putLarge puts the large values and waits until all nodes have them. It records the peak memory in
// peak.
func (c *cluster) putLarge(t *testing.T, peak *atomic.Int64) {
	ctx, stop := context.WithTimeout(t.Context(), time.Duration(*largePuts)*largeWithin)
	defer stop()
	watched := make(chan struct{})
	watch, stopWatching := context.WithCancel(ctx)
	go func() {
		defer close(watched)
		watchResident(watch, t, peak)
	}()
	defer func() {
		stopWatching()
		<-watched
	}()

	nodes := c.Nodes()
	start := time.Now()
	var puts sync.WaitGroup
	for i := range *largePuts {
		puts.Go(func() {
			if err := putBody(ctx, nodes[i%len(nodes)], fmt.Sprint("large-", i), largeValue(i), node.MaxValue); err != nil {
				t.Errorf("put of large-%d: %v", i, err)
			}
		})
	}
	puts.Wait()
	acked := time.Since(start)
	all := c.vector()
	err := harness.Await(ctx, func() error {
		for _, srv := range nodes {
			if !vectorOf(srv).Covers(all) {
				return fmt.Errorf("%s does not hold all values", srv.Identity().Name)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	allNodes := time.Since(start)
	mib := float64(*largePuts) * (node.MaxValue >> 20)
	t.Logf("%d puts of 25 MiB at 3 nodes: acknowledged after %v (%.0f MiB/s), everywhere after %v (%.0f MiB/s)",
		*largePuts, acked.Round(time.Millisecond), mib/acked.Seconds(), allNodes.Round(time.Millisecond), mib/allNodes.Seconds())
}

// readsDuring reads small values at every node while f runs, and returns their latencies.
func readsDuring(t *testing.T, nodes []*server.Server, f func()) *latencies {
	ctx, stop := context.WithCancel(t.Context())
	var took latencies
	var readers sync.WaitGroup
	for _, srv := range nodes {
		readers.Go(func() { took.read(ctx, t, srv) })
	}
	f()
	stop()
	readers.Wait()
	return &took
}

func largeRequest(ctx context.Context, method string, srv *server.Server, key string, body io.Reader) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+srv.APIAddr()+"/"+key, body)
	if err == nil {
		req.Header.Set("X-KV-Namespace", "load")
	}
	return req, err
}

func putBody(ctx context.Context, srv *server.Server, key string, body io.Reader, size int64) error {
	req, err := largeRequest(ctx, http.MethodPut, srv, key, body)
	if err != nil {
		return err
	}
	req.ContentLength = size
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return errors.New(res.Status)
	}
	return nil
}

func getBody(ctx context.Context, srv *server.Server, key string, to io.Writer) (int64, error) {
	req, err := largeRequest(ctx, http.MethodGet, srv, key, nil)
	if err != nil {
		return 0, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return 0, errors.New(res.Status)
	}
	return io.Copy(to, res.Body)
}

type latencies struct {
	mu  sync.Mutex
	all []time.Duration
}

func (l *latencies) read(ctx context.Context, t *testing.T, srv *server.Server) {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		start := time.Now()
		n, err := getBody(t.Context(), srv, fmt.Sprint("small-", i%smallKeys), io.Discard)
		if err != nil || n != smallBytes {
			t.Errorf("read at %s: %d bytes, %v", srv.Identity().Name, n, err)
			return
		}
		l.mu.Lock()
		l.all = append(l.all, time.Since(start))
		l.mu.Unlock()
	}
}

func (l *latencies) at(percent int) time.Duration {
	slices.Sort(l.all)
	if len(l.all) == 0 {
		return 0
	}
	return l.all[min(len(l.all)*percent/100, len(l.all)-1)].Round(10 * time.Microsecond)
}

func watchResident(ctx context.Context, t *testing.T, peak *atomic.Int64) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if n := residentNow(t); n > peak.Load() {
			peak.Store(n)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// resident returns the memory after a garbage collection.
func resident(t *testing.T) int64 {
	debug.FreeOSMemory()
	return residentNow(t)
}

func residentNow(t *testing.T) int64 {
	text, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatalf("read the memory of the process: %v", err)
	}
	_, rest, _ := strings.Cut(string(text), "VmRSS:")
	kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
	if err != nil {
		t.Fatalf("VmRSS: %v", err)
	}
	return kib << 10
}

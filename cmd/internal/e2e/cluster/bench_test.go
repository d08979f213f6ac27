package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/cmd/internal/daemon"
	"hearsay/node"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/wan"
	"hearsay/store"
)

func TestBenchSaysWhatItDidNotMeasure(t *testing.T) {
	t.Parallel()
	proc := newProcess(t, "c", "r", "one")
	proc.start(t)
	must(t, "kv", "namespace", "create", "notes", "--api", proc.API)
	for _, tt := range []struct {
		name, want string
		code       int
		flags      []string
	}{
		{"no namespace", "no such namespace", exitNotFound, []string{"--namespace", "other"}},
		{"no node", "the node is down", exitNoAnswer, []string{"--api", "127.0.0.1:1"}},
		{"no keys", "get: 10 of 10 found no key", exitOK, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			args := []string{"bench", "--api", proc.API, "--namespace", "notes", "--rate", "10", "--for", "1s", "--puts", "0"}
			r := hearsay(t, append(args, tt.flags...)...)
			wantExit(t, r, tt.code)
			wantText(t, r.stdout, tt.want)
		})
	}
}

// benchCluster starts a cluster with the namespace bench. The caller must stop it.
func benchCluster(b *testing.B, m wan.Matrix, regions, nodesPerRegion int) *cluster {
	b.Helper()
	cfg := nodetest.DefaultConfig(nodetest.Regions(regions), nodetest.NodesPerRegion(nodesPerRegion), nodetest.Latency(m))
	cfg.Dir = b.TempDir()
	c, err := startCluster(b.Context(), cfg)
	if err != nil {
		b.Fatal(err)
	}
	if _, err := nodetest.EnsureNamespace(b.Context(), c.Nodes()[0], "bench"); err != nil {
		b.Fatal(err)
	}
	return c
}

func stopCluster(b *testing.B, c *cluster) {
	b.Helper()
	if err := c.Close(); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkReady times the start of ten nodes in five regions on empty disks.
func BenchmarkReady(b *testing.B) {
	for range b.N {
		c := benchCluster(b, wan.AWS(), 5, 2)
		b.StopTimer()
		stopCluster(b, c)
		b.StartTimer()
	}
}

// BenchmarkVisibleAtAllNodes times a put until its reply, and until the last of six nodes on
// loopback shows it. One writer puts 256 bytes, synced.
func BenchmarkVisibleAtAllNodes(b *testing.B) {
	const nodeCount = 6
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0)) // undoes TuneRuntime
	daemon.TuneRuntime(nodeCount)
	c := benchCluster(b, wan.Matrix{}, 1, nodeCount)
	defer stopCluster(b, c)
	nodes := c.Nodes()
	ns := benchNamespace(b, nodes[0])
	var acked, allNodes []time.Duration
	value := make([]byte, 256)
	b.ResetTimer()
	for i := range b.N {
		key := store.Key{Namespace: ns, Name: fmt.Sprint("visible-", i)}
		start := time.Now()
		done := make(chan error, 1)
		go func() {
			_, err := nodes[i%nodeCount].Write(b.Context(), []node.Write{{Key: key, Value: value}})
			acked = append(acked, time.Since(start))
			done <- err
		}()
		for _, srv := range nodes {
			for !nodetest.Stores(srv, key, store.Version{}) {
				<-time.After(20 * time.Microsecond) // a busy loop would take a core from the nodes
			}
		}
		allNodes = append(allNodes, time.Since(start))
		if err := <-done; err != nil {
			b.Fatal(err)
		}
	}
	b.StopTimer()
	percentiles(b, "ack", acked)
	percentiles(b, "everywhere", allNodes)
}

func benchNamespace(b *testing.B, srv *server.Server) string {
	b.Helper()
	v := srv.View()
	defer v.Close()
	ns, err := v.ByTitle("bench")
	if err != nil {
		b.Fatal(err)
	}
	return ns.ID
}

// percentiles reports two percentiles of ds in milliseconds.
func percentiles(b *testing.B, what string, ds []time.Duration) {
	slices.Sort(ds)
	for _, p := range []int{50, 99} {
		at := ds[min(len(ds)*p/100, len(ds)-1)]
		b.ReportMetric(float64(at)/float64(time.Millisecond), fmt.Sprintf("%s-p%d-ms", what, p))
	}
}

// BenchmarkReadHTTP compares reads of 256-byte values from a node with 10,000 keys and from a bare
// handler. The two alternate, so that their ratio holds on a noisy machine.
func BenchmarkReadHTTP(b *testing.B) {
	c := benchCluster(b, wan.Matrix{}, 1, 1)
	defer stopCluster(b, c)
	srv := c.Nodes()[0]
	ns := benchNamespace(b, srv)
	const keys = 10_000
	value := bytes.Repeat([]byte("v"), 256)
	var ws []node.Write
	for i := range keys {
		ws = append(ws, node.Write{Key: store.Key{Namespace: ns, Name: fmt.Sprintf("key-%05d", i)}, Value: value})
	}
	if _, err := srv.Write(b.Context(), ws); err != nil {
		b.Fatal(err)
	}
	path := "/client/v4/accounts/bench/storage/kv/namespaces/" + ns + "/values/key-"

	bare := bareServer(b, headerOf(b, "http://"+srv.APIAddr()+path+"00000"), value)
	var nodeTime, bareTime time.Duration
	const readsInTurn = 2000
	b.ResetTimer()
	for range b.N {
		nodeTime += readAll(b, "http://"+srv.APIAddr()+path, readsInTurn, keys)
		bareTime += readAll(b, bare+path, readsInTurn, keys)
	}
	b.StopTimer()

	reads := float64(b.N) * readsInTurn
	b.ReportMetric(reads/nodeTime.Seconds(), "reads/s")
	b.ReportMetric(reads/bareTime.Seconds(), "bare-reads/s")
	b.ReportMetric(bareTime.Seconds()/nodeTime.Seconds(), "of-bare")
}

// bareServer responds with the headers of a real response.
func bareServer(b *testing.B, header http.Header, value []byte) (base string) {
	b.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	header.Del("Date")
	httpServer := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, values := range header {
			w.Header()[name] = values
		}
		if _, err := w.Write(value); err != nil {
			b.Error(err)
		}
	})}
	served := make(chan error, 1)
	go func() { served <- httpServer.Serve(l) }()
	b.Cleanup(func() {
		httpServer.Close()
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			b.Error(err)
		}
	})
	return "http://" + l.Addr().String()
}

// readAll reads n random keys over several connections, and returns how long that took.
func readAll(b *testing.B, prefix string, n, keys int) time.Duration {
	b.Helper()
	const readers = 16
	start := time.Now()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: readers}}
	defer client.CloseIdleConnections()
	var left atomic.Int64
	left.Store(int64(n))
	failed := make(chan error, readers)
	for range readers {
		go func() {
			for left.Add(-1) >= 0 {
				resp, err := client.Get(fmt.Sprintf("%s%05d", prefix, rand.IntN(keys)))
				if err == nil {
					_, err = io.Copy(io.Discard, resp.Body)
					resp.Body.Close()
				}
				if err == nil && resp.StatusCode != http.StatusOK {
					err = errors.New(resp.Status)
				}
				if err != nil {
					failed <- fmt.Errorf("read: %w", err)
					return
				}
			}
			failed <- nil
		}()
	}
	for range readers {
		if err := <-failed; err != nil {
			b.Fatal(err)
		}
	}
	return time.Since(start)
}

func headerOf(b *testing.B, url string) http.Header {
	b.Helper()
	resp, err := http.Get(url)
	if err != nil {
		b.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		b.Fatalf("GET %s: %s", url, resp.Status)
	}
	return resp.Header
}

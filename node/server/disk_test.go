package server

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/store"
)

func TestDiskSpaceAtItsBounds(t *testing.T) {
	free := uint64(0)
	s := &diskSpace{reserve: 800, readFree: func() (uint64, error) { return free, nil }}
	for i, step := range []struct {
		free uint64
		full bool
	}{
		{800, false},
		{799, true},
		{800, true}, // recovery takes an eighth more, to avoid flapping
		{899, true},
		{900, false},
		{800, false},
		{0, true},
	} {
		free = step.free
		if got := s.check(clock.Reading{Mono: time.Duration(i) * diskCheckInterval}); got != step.full {
			t.Errorf("step %d: with %d bytes free, %d to be kept, full = %v, want %v", i, step.free, s.reserve, got, step.full)
		}
	}
	free = 1 << 30
	if !s.check(clock.Reading{Mono: s.due - 1}) {
		t.Error("the free space was measured before it was due")
	}
	s.readFree = func() (uint64, error) { return 0, errors.New("unknown") }
	if !s.check(clock.Reading{Mono: s.due}) {
		t.Error("an unknown free space counts as enough, want the last known state")
	}
}

// On a full disk the node reports that everywhere, rejects data and serves
// reads. It recovers by itself when there is space.
func TestServerOnAFullDisk(t *testing.T) {
	disk := vfs.NewMem()
	setFree := func(free uint64) { disk.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: free, TotalBytes: 1 << 40}) }
	setFree(1 << 30)
	cfg := loneConfig(t)
	cfg.CreateNamespaces = true
	cfg.Store.FS = disk
	s := openReady(t, cfg)
	client := httptest.NewServer(s.ClientHandler())
	admin := httptest.NewServer(s.AdminHandler())
	defer client.Close()
	defer admin.Close()
	ask := func(method, url, body string) (int, string, http.Header) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-KV-Namespace", "notes")
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		text, err := io.ReadAll(res.Body)
		if err != nil {
			t.Fatal(err)
		}
		return res.StatusCode, res.Status + string(text), res.Header
	}

	if code, text, _ := ask("PUT", client.URL+"/k", "kept"); code != 200 {
		t.Fatalf("put with free space: %s", text)
	}

	setFree(1 << 20)
	eventually(t, "an unready node", func() bool { return s.Ready() != nil })
	for _, size := range []int{10, 1 << 20} {
		code, text, header := ask("PUT", client.URL+"/k", strings.Repeat("x", size))
		if code != 503 || header.Get("Retry-After") == "" || !strings.Contains(text, "disk is full") {
			t.Errorf("put of %d bytes on a full disk: %.200s, Retry-After %q; want 503 that says so", size, text, header.Get("Retry-After"))
		}
	}
	if code, text, _ := ask("GET", client.URL+"/k", ""); code != 200 || !strings.HasSuffix(text, "kept") {
		t.Errorf("get on a full disk: %s, want what was put", text)
	}
	probes := httptest.NewServer(s.MonitorHandler())
	defer probes.Close()
	for path, want := range map[string]int{"/readyz": 200, "/readyz?write": 503} {
		if code, text, _ := ask("GET", probes.URL+path, ""); code != want || !strings.Contains(text, "disk is full") {
			t.Errorf("%s on a full disk: %s, want %d that names the problem", path, text, want)
		}
	}
	if code, text, _ := ask("GET", probes.URL+"/healthz", ""); code != 200 {
		t.Errorf("/healthz on a full disk: %s, want 200: a restart would not help", text)
	}
	_, text, _ := ask("GET", admin.URL+"/admin/v1/status", "")
	for _, want := range []string{fmt.Sprintf(`"free_bytes": %d`, 1<<20), `"full": true`, `"disk_full": 1`} {
		if !strings.Contains(text, want) {
			t.Errorf("status of a full disk lacks %s", want)
		}
	}
	_, text, _ = ask("GET", probes.URL+"/metrics", "")
	for _, want := range []string{"\nhearsay_disk_full 1", "\nhearsay_ready 1", "\nhearsay_writable 0"} {
		if !strings.Contains(text, want) {
			t.Errorf("the metrics of a full disk lack %q", want)
		}
	}

	setFree(1 << 30)
	eventually(t, "a ready node", func() bool { return s.Ready() == nil })
	if code, text, _ := ask("PUT", client.URL+"/k", "more"); code != 200 {
		t.Errorf("put with free space again: %s", text)
	}
}

// After a fatal disk failure the node stops and reports the cause. Leave does
// not wait for the store.
func TestServerOnAFailedDisk(t *testing.T) {
	var broken atomic.Bool
	cfg := loneConfig(t)
	cfg.StopWait = time.Second
	cfg.Store.MemTableBytes = 256 << 10
	cfg.Store.FS = errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if broken.Load() && op.Kind == errorfs.OpFileWrite && strings.Contains(op.Path, "MANIFEST") {
			return syscall.ENOSPC
		}
		return nil
	}))
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "a ready node", func() bool { return s.Ready() == nil })
	served := make(chan error, 1)
	go func() { served <- s.Serve(t.Context()) }()
	broken.Store(true)
	go func() {
		for i := 0; ; i++ {
			w := node.Write{Key: store.Key{Namespace: "ns", Name: fmt.Sprint(i)}, Value: make([]byte, 32<<10), Ack: node.AckLocal}
			if _, err := s.Write(t.Context(), []node.Write{w}); err != nil {
				return
			}
		}
	}()
	select {
	case err := <-served:
		if !errors.Is(err, syscall.ENOSPC) || !errors.Is(err, api.ErrStopped) {
			t.Errorf("Serve = %v, want ErrStopped because of ENOSPC", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("Serve has not returned after a minute")
	}
	if err := s.Alive(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Alive = %v, want ENOSPC", err)
	}
	if err := s.Leave(t.Context()); err != nil {
		t.Errorf("Leave = %v", err)
	}
}

// BenchmarkLocalWrites compares synced writes with delayed syncs. It measures writes of 256 bytes with
// level local and 64 writers, on two nodes in alternating slices.
func BenchmarkLocalWrites(b *testing.B) {
	var servers [2]*Server
	for i, interval := range []time.Duration{0, 100 * time.Millisecond} {
		cfg := loneConfig(b)
		cfg.Node.SyncInterval = interval
		servers[i] = openReady(b, cfg)
	}
	const writers, slice = 64, 2048
	var took [2]time.Duration
	value := make([]byte, 256)
	b.ResetTimer()
	for n := range b.N {
		for side, s := range servers {
			start := time.Now()
			var all sync.WaitGroup
			for i := range writers {
				all.Go(func() {
					for j := range slice / writers {
						key := store.Key{Namespace: "ns", Name: fmt.Sprintf("%d/%d/%d", n, i, j)}
						if _, err := s.Write(b.Context(), []node.Write{{Key: key, Value: value, Ack: node.AckLocal}}); err != nil {
							b.Error(err)
						}
					}
				})
			}
			all.Wait()
			took[side] += time.Since(start)
		}
	}
	b.ReportMetric(0, "ns/op")
	perSecond := func(d time.Duration) float64 { return float64(b.N*slice) / d.Seconds() }
	b.ReportMetric(perSecond(took[0]), "always/s")
	b.ReportMetric(perSecond(took[1]), "interval/s")
	b.ReportMetric(took[0].Seconds()/took[1].Seconds(), "ratio")
}

package server

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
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

// On a full disk the node reports that everywhere, rejects data and serves reads. It recovers by
// itself when there is space.
func TestServerOnAFullDisk(t *testing.T) {
	const plenty, scarce = 1 << 30, 1 << 20 // free bytes, above and below the default reserve
	disk := vfs.NewMem()
	setFree := func(free uint64) { disk.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: free, TotalBytes: 1 << 40}) }
	setFree(plenty)
	cfg := loneConfig(t)
	cfg.CreateNamespaces = true
	cfg.Store.FS = disk
	s := openReady(t, cfg)
	client := httptest.NewServer(s.ClientHandler())
	defer client.Close()
	admin := httptest.NewServer(s.AdminHandler())
	defer admin.Close()
	probes := httptest.NewServer(s.MonitorHandler())
	defer probes.Close()
	wantResponse(t, "PUT", client.URL+"/k", "kept", 200)

	setFree(scarce)
	await(t, "an unready node", func() bool { return s.Ready() != nil })
	t.Run("rejects writes", func(t *testing.T) {
		for _, size := range []int{10, 1 << 20} {
			header := wantResponse(t, "PUT", client.URL+"/k", strings.Repeat("x", size), 503, "disk is full")
			if header.Get("Retry-After") == "" {
				t.Errorf("the refusal of %d bytes has no Retry-After", size)
			}
		}
	})
	t.Run("serves reads", func(t *testing.T) {
		header := wantResponse(t, "GET", client.URL+"/k", "", 200, "kept")
		if length := header.Get("Content-Length"); length != "4" {
			t.Errorf("the value has %s bytes, want only the 4 that were accepted", length)
		}
	})
	t.Run("reports the problem", func(t *testing.T) {
		wantResponse(t, "GET", probes.URL+"/readyz", "", 200, "disk is full")
		wantResponse(t, "GET", probes.URL+"/readyz?write", "", 503, "disk is full")
		wantResponse(t, "GET", probes.URL+"/healthz", "", 200) // a restart would not help
		wantResponse(t, "GET", probes.URL+"/metrics", "", 200, "\nhearsay_disk_full 1", "\nhearsay_ready 1", "\nhearsay_writable 0")
		wantResponse(t, "GET", admin.URL+"/admin/v1/status", "", 200,
			fmt.Sprintf(`"free_bytes": %d`, scarce), `"full": true`, `"disk_full": 1`)
	})

	setFree(plenty)
	await(t, "a ready node", func() bool { return s.Ready() == nil })
	wantResponse(t, "PUT", client.URL+"/k", "more", 200)
}

// wantResponse sends a request for the namespace "notes", and returns the header of the response.
// It checks the status, and that the body contains each of texts.
func wantResponse(t *testing.T, method, url, body string, status int, texts ...string) http.Header {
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
	got, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	if res.StatusCode != status {
		t.Fatalf("%s %s = %s %.200s, want %d", method, url, res.Status, got, status)
	}
	for _, text := range texts {
		if !strings.Contains(string(got), text) {
			t.Errorf("%s %s = %.200s, want %q in it", method, url, got, text)
		}
	}
	return res.Header
}

// After a fatal disk failure the node stops and reports the cause. Leave does not wait for the
// store.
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
	await(t, "a ready node", func() bool { return s.Ready() == nil })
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
		if !errors.Is(err, syscall.ENOSPC) || !errors.Is(err, node.ErrStopping) {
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

func TestServerStopsWhenItsDirectoryIsGone(t *testing.T) {
	for name, remove := range map[string]func(dir string) error{
		"deleted": os.RemoveAll,
		"moved":   func(dir string) error { return os.Rename(dir, dir+"-moved") },
	} {
		t.Run(name, func(t *testing.T) {
			cfg := loneConfig(t)
			cfg.Dir = filepath.Join(t.TempDir(), "data")
			cfg.Store.FS = vfs.Default
			s, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			served := make(chan error, 1)
			go func() { served <- s.Serve(t.Context()) }()
			await(t, "a ready node", func() bool { return s.Ready() == nil })
			// A cleaner of empty directories does no harm.
			if err := os.Remove(filepath.Join(cfg.Dir, "store", "staging")); err != nil {
				t.Fatal(err)
			}
			if _, err := s.diskSpace.readFree(); err != nil {
				t.Errorf("without the directory for uploads, the free space is unknown: %v", err)
			}
			if err := remove(cfg.Dir); err != nil {
				t.Fatal(err)
			}
			await(t, "a stopped node", func() bool { return s.Alive() != nil })
			if err := <-served; err == nil || !strings.Contains(err.Error(), "was deleted, moved or unmounted") {
				t.Errorf("Serve = %v, want an error that names the cause", err)
			}
		})
	}
}

func TestStalledDiskAcceptsNoWrites(t *testing.T) {
	var stall atomic.Bool
	release := make(chan struct{})
	cfg := loneConfig(t)
	cfg.Store.FS = errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if stall.Load() && op.Kind == errorfs.OpFileSyncData {
			<-release
		}
		return nil
	}))
	s := openReady(t, cfg)
	s.status.stallLimit = 200 * time.Millisecond
	stall.Store(true)
	written := make(chan error, 1)
	go func() {
		_, err := s.Write(t.Context(), []node.Write{{Key: store.Key{Namespace: "ns", Name: "k"}}})
		written <- err
	}()
	await(t, "the status to name the stall", func() bool { return strings.Contains(s.Status().NotReady, "its disk may be stalled") })
	if err := s.ReadyForReads(); err != nil {
		t.Errorf("ReadyForReads = %v, want nil, because reads do not wait for the disk", err)
	}
	close(release)
	if err := <-written; err != nil {
		t.Error(err)
	}
	await(t, "a ready node", func() bool { return s.Ready() == nil })
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// The sender's window opens only if the receiver reads chunks and echoes marks during a sync.
func TestLargeValueCrossesDuringOneSync(t *testing.T) {
	const size = 16 * store.ChunkBytes
	writer := openReady(t, loneConfig(t))
	var written atomic.Int64 // chunks
	resume := make(chan struct{})
	cfg := loneConfig(t)
	cfg.Region = "elsewhere"
	cfg.Node.Bootstrap = false
	cfg.Transport.Seeds = []string{writer.PeerAddr()}
	cfg.Store.FS = errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch {
		case !strings.Contains(op.Path, "staging/"):
		case op.Kind == errorfs.OpFileWriteAt:
			written.Add(1)
		case op.Kind == errorfs.OpFileSync:
			<-resume
		}
		return nil
	}))
	receiver := openReady(t, cfg)
	endSyncs := sync.OnceFunc(func() { close(resume) })
	defer endSyncs()

	key := store.Key{Namespace: "ns", Name: "k"}
	if _, err := writer.Write(t.Context(), []node.Write{{Key: key, Value: make([]byte, size), Ack: node.AckLocal}}); err != nil {
		t.Fatal(err)
	}
	await(t, "all chunks to be written", func() bool { return written.Load() >= size/store.ChunkBytes })
	endSyncs()
	await(t, "the value", func() bool {
		v := receiver.View()
		defer v.Close()
		_, err := v.Get(key.Namespace, key.Name)
		return err == nil
	})
}

// BenchmarkLocalWrites compares synced writes with delayed syncs. It measures writes of 256 bytes
// with level local and 64 writers, on two nodes in alternating slices.
func BenchmarkLocalWrites(b *testing.B) {
	const writers, writesPerSlice = 64, 2048
	open := func(syncInterval time.Duration) *Server {
		cfg := loneConfig(b)
		cfg.Node.SyncInterval = syncInterval
		return openReady(b, cfg)
	}
	synced, delayed := open(0), open(100*time.Millisecond)
	value := make([]byte, 256)
	writeSlice := func(s *Server, slice int) time.Duration {
		start := time.Now()
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				for j := range writesPerSlice / writers {
					key := store.Key{Namespace: "ns", Name: fmt.Sprintf("%d/%d/%d", slice, i, j)}
					if _, err := s.Write(b.Context(), []node.Write{{Key: key, Value: value, Ack: node.AckLocal}}); err != nil {
						b.Error(err)
					}
				}
			})
		}
		all.Wait()
		return time.Since(start)
	}

	var syncedTime, delayedTime time.Duration
	b.ResetTimer()
	for slice := range b.N {
		syncedTime += writeSlice(synced, slice)
		delayedTime += writeSlice(delayed, slice)
	}
	b.ReportMetric(0, "ns/op")
	perSecond := func(d time.Duration) float64 { return float64(b.N*writesPerSlice) / d.Seconds() }
	b.ReportMetric(perSecond(syncedTime), "always/s")
	b.ReportMetric(perSecond(delayedTime), "interval/s")
	b.ReportMetric(syncedTime.Seconds()/delayedTime.Seconds(), "ratio")
}

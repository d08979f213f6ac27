package server_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/node"
	"hearsay/node/server"
	"hearsay/node/server/internal/budget"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// smallConfig returns the config of a node that has about a hundred calls.
func smallConfig(t *testing.T) server.Config {
	cfg := config(t.TempDir())
	cfg.MemoryLimit = 256 << 20
	cfg.SetCacheSize(64 << 20)
	cfg.CreateNamespaces = true
	return cfg
}

// openElsewhere adds a member in another region to the cluster of first.
func openElsewhere(t *testing.T, first *server.Server) *server.Server {
	t.Helper()
	cfg := config(t.TempDir(), first.PeerAddr())
	cfg.Region = "elsewhere"
	second := open(t, cfg)
	awaitReady(t, second)
	awaitReady(t, first)
	return second
}

// A keyRequest is a request for one key, whose client is willing to wait for a minute.
type keyRequest struct{ method, body, header string }

func (q keyRequest) send(ctx context.Context, s *server.Server) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(ctx, q.method, "http://localhost/k", strings.NewReader(q.body))
	r.Header.Set("X-KV-Namespace", "notes")
	r.Header.Set("Hearsay-Wait", "60")
	if name, value, ok := strings.Cut(q.header, ": "); ok {
		r.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	s.ClientHandler().ServeHTTP(w, r)
	return w
}

func (q keyRequest) wantOK(t *testing.T, s *server.Server) {
	t.Helper()
	if w := q.send(t.Context(), s); w.Code != http.StatusOK {
		t.Errorf("%s: %d %s, want 200", q.method, w.Code, w.Body)
	}
}

// wantBurstOK sends q twice as often as s has calls, all at once.
func (q keyRequest) wantBurstOK(t *testing.T, s *server.Server) {
	t.Helper()
	var all sync.WaitGroup
	for range 2 * s.Budget().MaxCalls() {
		all.Go(func() { q.wantOK(t, s) })
	}
	all.Wait()
}

// crowd sends q twice as often as s has calls, and returns when half of these requests have failed.
// The others may wait until the test ends.
func (q keyRequest) crowd(t *testing.T, s *server.Server) {
	t.Helper()
	calls := s.Budget().MaxCalls()
	responses := make(chan *httptest.ResponseRecorder, 2*calls)
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	for range 2 * calls {
		all.Go(func() { responses <- q.send(t.Context(), s) })
	}
	for range calls {
		if w := <-responses; w.Code != http.StatusServiceUnavailable && w.Code != http.StatusGatewayTimeout {
			t.Fatalf("a request that cannot succeed got %d %s, want 503 or 504", w.Code, w.Body)
		}
	}
}

func TestWaitsForALostMemberLeaveRoomForLocalRequests(t *testing.T) {
	s := open(t, smallConfig(t))
	lost := openElsewhere(t, s)
	writeAll := keyRequest{method: "PUT", header: "Hearsay-Write: all"}
	t.Run("all writes of a burst succeed while the member is up", func(t *testing.T) { writeAll.wantBurstOK(t, s) })

	if err := lost.Close(); err != nil {
		t.Fatal(err)
	}
	for _, waiter := range []keyRequest{writeAll, {method: "GET", header: "Hearsay-Max-Staleness: 0.5"}} {
		t.Run(waiter.header, func(t *testing.T) {
			waiter.crowd(t, s)
			keyRequest{method: "GET"}.wantOK(t, s)
			keyRequest{method: "PUT"}.wantOK(t, s)
			keyRequest{method: "PUT", header: "Hearsay-Write: region"}.wantOK(t, s)
		})
	}
}

// One silent member is enough to make reads with a limit on staleness wait in vain.
func TestWaitsForASilentNeighborLeaveRoomForPlainReads(t *testing.T) {
	testenv.LongOnly(t, "waits until a region has three grantors, and one has been lost for three seconds")
	s := open(t, smallConfig(t))
	awaitReady(t, open(t, config(t.TempDir(), s.PeerAddr())))
	lost := open(t, config(t.TempDir(), s.PeerAddr()))
	awaitReady(t, lost)
	await(t, "three grantors", func() bool { return len(s.Status().Freshness.Grantors) == 3 })
	keyRequest{method: "PUT"}.wantOK(t, s)
	if err := lost.Close(); err != nil {
		t.Fatal(err)
	}
	await(t, "only the member to count as stuck", func() bool { return s.MemberIsSilent() && !s.WaitIsStuck(false) })

	keyRequest{method: "GET", header: "Hearsay-Max-Staleness: 1"}.crowd(t, s)
	keyRequest{method: "GET"}.wantOK(t, s)
	if n := s.Budget().Stats().Shed[budget.Cause{Token: budget.Everyone, Reason: budget.Refused}]; n > 0 {
		t.Errorf("%d requests found no room, want the reads to yield before that", n)
	}
}

// The progress of a peer that batches is normally many seconds old, even on a node that does not
// batch itself.
func TestWaitForAPeerThatBatchesIsNotStuck(t *testing.T) {
	testenv.LongOnly(t, "waits until a batch is five seconds old")
	s := open(t, config(t.TempDir()))
	cfg := config(t.TempDir(), s.PeerAddr())
	cfg.Region = "elsewhere"
	cfg.Node.Propagation = node.Batched
	awaitReady(t, open(t, cfg))
	await(t, "a staleness of five seconds", func() bool {
		staleness := s.Status().Freshness.Staleness
		return staleness != nil && *staleness > 5
	})
	if s.WaitIsStuck(false) {
		t.Error("a wait counts as stuck in a healthy cluster")
	}
}

func TestWritesOnAStalledDiskLeaveRoomForReads(t *testing.T) {
	for name, size := range map[string]int{"small values": 1, "large values": store.MaxInline + 1} {
		t.Run(name, func(t *testing.T) {
			var stall atomic.Bool
			cfg := smallConfig(t)
			cfg.Store.FS = errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if stall.Load() && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
					<-t.Context().Done()
				}
				return nil
			}))
			s := open(t, cfg)
			awaitReady(t, s)
			put := keyRequest{method: "PUT", body: strings.Repeat("v", size)}
			put.wantOK(t, s)

			s.SetStallLimit(200 * time.Millisecond)
			stall.Store(true)
			put.crowd(t, s)
			keyRequest{method: "GET"}.wantOK(t, s)
		})
	}
}

// Only the syncs of large values are slow here, so the disk never counts as stalled.
func TestUploadsOnASlowDiskLeaveRoomForReads(t *testing.T) {
	var slow atomic.Bool
	cfg := smallConfig(t)
	cfg.Store.FS = errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if slow.Load() && op.Kind == errorfs.OpFileSync && strings.Contains(op.Path, "staging") {
			<-t.Context().Done()
		}
		return nil
	}))
	s := open(t, cfg)
	awaitReady(t, s)
	put := keyRequest{method: "PUT", body: strings.Repeat("v", store.MaxInline+1)}
	t.Run("all uploads of a burst succeed while the disk is fast", func(t *testing.T) { put.wantBurstOK(t, s) })

	slow.Store(true)
	put.crowd(t, s)
	keyRequest{method: "GET"}.wantOK(t, s)
	keyRequest{method: "PUT"}.wantOK(t, s)
	if n := s.Budget().Stats().Shed[budget.Cause{Token: budget.Everyone, Reason: budget.Refused}]; n > 0 {
		t.Errorf("%d requests found no room, want the uploads to yield before that", n)
	}
}

// While a region is lost, waits for it count as stuck. Requests that need only their own region
// must not be taken for such waits.
func TestBurstsWithinARegionSucceedWhileAnotherIsLost(t *testing.T) {
	testenv.LongOnly(t, "waits until a region has three grantors, and another has been lost for three seconds")
	s := open(t, smallConfig(t))
	neighbor := open(t, config(t.TempDir(), s.PeerAddr()))
	awaitReady(t, neighbor)
	awaitReady(t, open(t, config(t.TempDir(), s.PeerAddr())))
	lost := openElsewhere(t, s)
	await(t, "three grantors", func() bool { return len(s.Status().Freshness.Grantors) == 3 })
	writeRegion := keyRequest{method: "PUT", header: "Hearsay-Write: region"}
	writeRegion.wantOK(t, s) // creates the namespace
	if err := lost.Close(); err != nil {
		t.Fatal(err)
	}
	await(t, "waits to count as stuck", func() bool { return s.WaitIsStuck(false) })

	written := writeRegion.send(t.Context(), neighbor)
	if written.Code != http.StatusOK {
		t.Fatalf("PUT at another node of the region: %d %s, want 200", written.Code, written.Body)
	}
	bookmark := "Hearsay-Bookmark: " + written.Header().Get("Hearsay-Bookmark")
	for name, request := range map[string]keyRequest{
		"writes at the default level":     {method: "PUT"},
		"writes at level local":           {method: "PUT", header: "Hearsay-Write: local"},
		"writes at level region":          writeRegion,
		"writes with a bookmark":          {method: "PUT", header: bookmark},
		"reads with a bookmark":           {method: "GET", header: bookmark},
		"reads that refuse to be stale":   {method: "GET", header: "Hearsay-On-Stale: refuse"},
		"reads with a limit on staleness": {method: "GET", header: "Hearsay-Max-Staleness: 3600"},
	} {
		t.Run(name, func(t *testing.T) { request.wantBurstOK(t, s) })
	}
}

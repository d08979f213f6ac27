package server_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

// A node loses an entry together with its digest, so that only its peer can notice.
func TestMismatchIsReportedUntilItsCauseIsGone(t *testing.T) {
	comparing := func(name string, seeds ...string) server.Config {
		cfg := namedConfig(t, name, seeds...)
		cfg.Node.Gossip.CompareInterval = 100 * time.Millisecond
		return cfg
	}
	n1 := open(t, comparing("n1"))
	cfg := comparing("n2", n1.PeerAddr())
	n2 := open(t, cfg)
	awaitReady(t, n1)
	awaitReady(t, n2)
	key := store.Key{Namespace: "ns", Name: "k"}
	write := func() {
		noError(n1.Write(t.Context(), []node.Write{{Key: key, Value: []byte("v"), Ack: node.AckAll}}))(t)
	}
	write()
	if err := n2.Close(); err != nil {
		t.Fatal(err)
	}
	st := noError(pebblestore.Open(filepath.Join(cfg.Dir, "store"), pebblestore.DefaultOptions()))(t)
	b := st.NewBatch()
	if err := errors.Join(b.Remove(key), b.Commit(true), b.Close(), st.Close()); err != nil {
		t.Fatal(err)
	}
	n2 = open(t, cfg)
	for _, s := range []*server.Server{n1, n2} {
		awaitPath(t, s, "/metrics", 200, "\nhearsay_replica_mismatches 1\n")
		awaitPath(t, s, "/readyz?write", 200, "")
	}
	got := n1.Status().Mismatches
	if len(got) != 1 {
		t.Fatalf("n1 reports %+v, want one mismatch", got)
	}
	if m := got[0]; m.Name != "n2" || m.EntriesHere != m.EntriesThere+1 {
		t.Errorf("n1 reports %+v, want that n2 has one entry less", m)
	}
	write()
	awaitPath(t, n1, "/metrics", 200, "\nhearsay_replica_mismatches 0\n")
	awaitPath(t, n2, "/metrics", 200, "\nhearsay_replica_mismatches 0\n")
}

// One of two members loses its disk, and starts again under its name.
func TestReadinessWithoutAMajority(t *testing.T) {
	n1 := open(t, namedConfig(t, "n1"))
	n2 := open(t, namedConfig(t, "n2", n1.PeerAddr()))
	awaitReady(t, n2)
	awaitPath(t, n1, "/metrics", 200, "\nhearsay_majority_reachable 1\n")
	if err := n2.Close(); err != nil {
		t.Fatal(err)
	}
	replacement := open(t, namedConfig(t, "n2", n1.PeerAddr()))

	for _, path := range []string{"/readyz", "/readyz?write"} {
		awaitPath(t, n1, path, 200, "has not reached n2 for about")
		awaitPath(t, n1, path, 200, "reaches 1 of 2 members, which is not a majority")
		awaitPath(t, replacement, path, 503, "it cannot join, because no majority of the members is reachable")
	}
	awaitPath(t, n1, "/metrics", 200, "\nhearsay_majority_reachable 0\n")
	awaitPath(t, n1, "/metrics", 200, "\nhearsay_unreachable_members 1\n")
}

func TestMemberKeepsItsRegionAndName(t *testing.T) {
	cfg := namedConfig(t, "n1")
	s := open(t, cfg)
	awaitReady(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	moved, renamed := cfg, cfg
	moved.Region = "elsewhere"
	renamed.Name = "n2" // as with two swapped volumes
	for _, changed := range []server.Config{moved, renamed} {
		s, err := server.Open(changed)
		if err == nil {
			err = s.Close()
		}
		if err == nil || !strings.Contains(err.Error(), `belongs to node "n1" in region`) {
			t.Errorf("Open as %s in %s = %v, want a refusal that names the member", changed.Name, changed.Region, err)
		}
	}
	awaitReady(t, open(t, cfg))
}

// One of five members is down, and another loses its disk.
func TestReplacementNamesTheMemberThatItWaitsFor(t *testing.T) {
	first := open(t, namedConfig(t, "n1"))
	var others []*server.Server
	for _, name := range []string{"n2", "n3", "n4", "n5"} {
		others = append(others, open(t, namedConfig(t, name, first.PeerAddr())))
	}
	for _, s := range others {
		awaitReady(t, s)
	}
	for _, s := range others[2:] {
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	replacement := open(t, namedConfig(t, "n4", first.PeerAddr()))
	awaitPath(t, replacement, "/readyz", 503, "it waits for n5, because")
	awaitPath(t, replacement, "/readyz", 503, "another --name")
}

// A full disk does not make a node unready for reads, but it must not mask the fact that the node
// has no data.
func TestEmptyNodeWithAFullDiskIsNotReady(t *testing.T) {
	disk := vfs.NewMem()
	disk.TestingSetDiskUsage(vfs.DiskUsage{TotalBytes: 1 << 40})
	cfg := config(t.TempDir(), deadAddress)
	cfg.Store.FS = disk
	cfg.StartWait = 0
	awaitPath(t, open(t, cfg), "/readyz", 503, "disk is full")
}

func TestStoppedNodeDoesNotLookHealthy(t *testing.T) {
	srv := open(t, config(t.TempDir()))
	if err := srv.Close(); err != nil {
		t.Fatal(err)
	}
	if got := getPath(srv, "/admin/v1/conflicts"); !strings.HasPrefix(got, "503") {
		t.Errorf("the conflicts of a stopped node are %s, want 503 instead of an empty list", got)
	}
	if s := srv.Status(); s.State != "stopped" || s.NotReady == "" {
		t.Errorf("a stopped node has the state %q and the reason %q, want stopped and a reason", s.State, s.NotReady)
	}
}

func TestStoppedPeerKeepsItsName(t *testing.T) {
	core, logs := observer.New(zap.InfoLevel)
	cfg := namedConfig(t, "n1")
	cfg.Log = zap.New(core)
	cfg.CreateNamespaces = true
	n1 := open(t, cfg)
	cfg2 := namedConfig(t, "n2", n1.PeerAddr())
	cfg2.CreateNamespaces = true
	n2 := open(t, cfg2)
	awaitReady(t, n2)
	put := httptest.NewRequest(http.MethodPut, "http://localhost/hello", strings.NewReader("world"))
	put.Header.Set("X-KV-Namespace", "notes")
	n2.ClientHandler().ServeHTTP(httptest.NewRecorder(), put)
	const why = "/admin/v1/why?namespace=notes&key=hello"
	awaitPath(t, n1, why, 200, "world")
	if err := n2.Close(); err != nil {
		t.Fatal(err)
	}
	await(t, "n2 to be declared dead", func() bool { return len(n1.Status().Peers) == 0 })

	wantName := func(s *server.Server) {
		t.Helper()
		p, err := s.Provenance(func(v *kv.View) (string, error) { return v.Resolve("notes") }, "hello")
		if err != nil {
			t.Fatal(err)
		}
		if w := p.Entry.Write; w.Name != "n2" || w.Region != "here" {
			t.Errorf("the writer is %q in %q, want n2 in here", w.Name, w.Region)
		}
		if from := p.Entry.From; from != "" && from != "n2" {
			t.Errorf("the write came from %q, want n2, or no sender after a restart", from)
		}
	}
	wantName(n1)
	lines := logs.Filter(func(e observer.LoggedEntry) bool { return e.ContextMap()["peer"] != nil }).All()
	for _, line := range lines {
		if peer := line.ContextMap()["peer"]; peer != "n2" {
			t.Errorf("the log line %q names the peer %v, want n2", line.Message, peer)
		}
	}
	if len(lines) == 0 {
		t.Error("no log line names the peer")
	}
	if err := n1.Close(); err != nil {
		t.Fatal(err)
	}
	wantName(open(t, cfg)) // from the membership on disk
}

// A fastClock is ahead of the machine's clock, in both wall time and monotonic time.
type fastClock struct {
	server.SystemClock
	by atomic.Int64 // nanoseconds
}

func (c *fastClock) Read() clock.Reading {
	now := c.SystemClock.Read()
	now.Mono += time.Duration(c.by.Load())
	now.Wall += c.by.Load()
	return now
}

func TestReady(t *testing.T) {
	t.Run("without seeds", func(t *testing.T) {
		s := open(t, config(t.TempDir()))
		if err := s.Ready(); err != nil {
			t.Errorf("Ready = %v, want nil at once", err)
		}
	})
	t.Run("with a seed reached", func(t *testing.T) {
		first := open(t, config(t.TempDir()))
		cfg := config(t.TempDir(), first.PeerAddr())
		cfg.StartWait = time.Hour
		s := open(t, cfg)
		await(t, "a peer", func() bool { return s.Ready() == nil })
		if err := first.Close(); err != nil {
			t.Fatal(err)
		}
		await(t, "the peer to be down", func() bool { return s.Status().Events["peer_down"] > 0 })
		if err := s.Ready(); err != nil {
			t.Errorf("Ready = %v after the peer stopped, want nil", err)
		}
	})
	t.Run("with a lease, also after a restart", func(t *testing.T) {
		first := open(t, config(t.TempDir()))
		cfg := config(t.TempDir(), first.PeerAddr())
		cfg.StartWait = time.Hour
		for _, start := range []string{"first start", "restart"} {
			s := open(t, cfg)
			cfg.Transport.Bind = s.PeerAddr() // a peer needs seconds to accept a new address
			await(t, "the node to be ready", func() bool { return s.ReadyForReads() == nil })
			v := s.View()
			leased := v.ReadView.LeaseValid(v.Now)
			v.Close()
			if err := s.Close(); err != nil || !leased {
				t.Fatalf("after its %s, the ready node has a lease: %t; Close = %v", start, leased, err)
			}
		}
	})
	t.Run("a new node that no member admits", func(t *testing.T) {
		fast := &fastClock{SystemClock: server.NewSystemClock()}
		cfg := config(t.TempDir(), deadAddress)
		cfg.Clock = fast
		s := open(t, cfg)
		for _, wait := range []time.Duration{0, time.Hour} {
			fast.by.Store(int64(wait))
			if err := s.Ready(); !errors.Is(err, node.ErrNotReady) {
				t.Errorf("Ready = %v after %v, want ErrNotReady", err, wait)
			}
		}
	})
	t.Run("a member that is cut off from its start", func(t *testing.T) {
		first := open(t, config(t.TempDir()))
		dir := t.TempDir()
		second := open(t, config(dir, first.PeerAddr()))
		await(t, "both to be members", func() bool { return second.Ready() == nil })
		for _, s := range []*server.Server{first, second} {
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
		fast := &fastClock{SystemClock: server.NewSystemClock()}
		cfg := config(dir, first.PeerAddr())
		cfg.StartWait = time.Hour
		cfg.Clock = fast
		fast.by.Store(int64(time.Minute)) // makes its view stale
		s := open(t, cfg)
		await(t, "the start to be over", func() bool {
			v := s.View()
			defer v.Close()
			return v.ReadView.NotReady == nil
		})
		if err := s.Ready(); err == nil || !strings.Contains(err.Error(), "reaches no other member") {
			t.Errorf("Ready = %v, want it waiting for other members", err)
		}
		fast.by.Store(int64(2 * time.Hour))
		if err := s.Ready(); err != nil {
			t.Errorf("Ready = %v when the wait is over, want nil", err)
		}
	})
}

// An isolated member must report that itself, because others cannot.
func TestIsolatedMemberSaysSo(t *testing.T) {
	first := open(t, config(t.TempDir()))
	fast := &fastClock{SystemClock: server.NewSystemClock()}
	cfg := config(t.TempDir(), first.PeerAddr())
	cfg.Clock = fast
	s := open(t, cfg)
	awaitReady(t, s)
	awaitPath(t, s, "/metrics", 200, "\nhearsay_isolated 0\n")

	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	await(t, "the other member to be down", func() bool { return s.Status().Events["peer_down"] > 0 })
	await(t, "hearsay_isolated to be 1", func() bool {
		fast.by.Add(int64(time.Second)) // the node allows its peer some time to restart
		got := getPath(s, "/metrics")
		return strings.HasPrefix(got, "200") && strings.Contains(got, "\nhearsay_isolated 1\n")
	})
	awaitPath(t, s, "/readyz", 200, "has reached no other member for ")
}

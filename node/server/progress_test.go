package server

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
)

func TestCatchUpLastsWhileTheBacklogShrinks(t *testing.T) {
	c := newCatchUp(0)
	for i, step := range []struct {
		lag  gossip.PeerLag
		want time.Duration
	}{
		{gossip.PeerLag{}, 0}, // no peer has reported yet
		{gossip.PeerLag{Known: true, MissingHere: 900}, 1},
		{gossip.PeerLag{Known: true, MissingHere: 500}, 2},
		{gossip.PeerLag{Known: true, MissingHere: 500}, 2}, // a node that is stuck does not wait forever
		{gossip.PeerLag{Known: true}, 2},
		{gossip.PeerLag{Known: true, MissingHere: 3}, 2}, // new writes are not a backlog
	} {
		c.observe(time.Duration(i), []gossip.PeerLag{step.lag})
		if c.advancedAt != step.want {
			t.Errorf("after step %d the wait counts from step %d, want %d", i, c.advancedAt, step.want)
		}
	}
}

// eventually waits until ok returns true.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for end, tick := time.Now().Add(2*time.Minute), time.Tick(2*time.Millisecond); !ok(); <-tick {
		if time.Now().After(end) {
			t.Fatalf("waited 2m for %s", what)
		}
	}
}

// loneConfig returns the config of the only node of a cluster.
func loneConfig(t testing.TB) Config {
	t.Helper()
	cfg := DefaultConfig()
	cfg.Dir = t.TempDir()
	cfg.Cluster = "test"
	cfg.Region = "here"
	cfg.Node.Bootstrap = true
	return cfg
}

// openReady runs a node until the test ends, and waits until it is ready.
func openReady(t testing.TB, cfg Config) *Server {
	t.Helper()
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	eventually(t, "a ready node", func() bool { return s.Ready() == nil })
	return s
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
	eventually(t, "the status to name the stall", func() bool { return strings.Contains(s.Status().NotReady, "its disk may be stalled") })
	if err := s.ReadyForReads(); err != nil {
		t.Errorf("ReadyForReads = %v, want nil, because reads do not wait for the disk", err)
	}
	close(release)
	if err := <-written; err != nil {
		t.Error(err)
	}
	eventually(t, "a ready node", func() bool { return s.Ready() == nil })
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

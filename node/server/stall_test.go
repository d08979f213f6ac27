package server

import (
	"encoding/json"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
)

// A skippingClock is the system clock with some time skipped.
type skippingClock struct {
	SystemClock
	skipped atomic.Int64
}

func (c *skippingClock) Read() clock.Reading {
	now, skipped := c.SystemClock.Read(), c.skipped.Load()
	return clock.Reading{Wall: now.Wall + skipped, Mono: now.Mono + time.Duration(skipped)}
}

// The node runs for an hour on a stalled disk, is killed, and restarts another hour later. Only the second
// hour is a downtime.
func TestStalledDiskIsNoDowntime(t *testing.T) {
	var stall atomic.Bool
	blocked, release := make(chan struct{}, 1), make(chan struct{})
	disk, now := vfs.NewCrashableMem(), &skippingClock{SystemClock: NewSystemClock()}
	cfg := loneConfig(t)
	cfg.Clock = now
	cfg.Store.FS = errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileSyncData && stall.CompareAndSwap(true, false) {
			blocked <- struct{}{}
			<-release
		}
		return nil
	}))
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	resume := sync.OnceFunc(func() { close(release) })
	defer resume()
	eventually(t, "a ready node", func() bool { return s.Ready() == nil })
	stall.Store(true)
	go s.Write(t.Context(), []node.Write{{Key: store.Key{Namespace: "ns", Name: "k"}}}) //nolint:errcheck // it only makes the node commit
	<-blocked
	now.skipped.Store(int64(time.Hour))
	killedAt := now.Read().Wall
	eventually(t, "a note of the stall", func() bool {
		note, wall, err := openStallNote(cfg.Dir)
		return err == nil && note.file.Close() == nil && wall > killedAt
	})

	// A killed process leaves the store and the note as they are now.
	cfg.Store.FS = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
	resume()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	now.skipped.Store(int64(2 * time.Hour))
	again, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	var downtimes []membership.Downtime
	text, err := again.store.Meta("downtimes")
	if err == nil {
		err = json.Unmarshal(text, &downtimes)
	}
	if err != nil || len(downtimes) != 1 || downtimes[0].From < killedAt {
		t.Errorf("the downtimes are %v, %v; want one that begins after %d", downtimes, err, killedAt)
	}
}

package server

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/node"
	"hearsay/store"
)

const testBallast = ballastChunk + 1

// A fillableDisk is a disk that another program can fill, apart from the space of the ballast.
type fillableDisk struct {
	vfs.FS
	ballast string
	filled  atomic.Bool
}

func newFillableDisk(dir string) *fillableDisk {
	d := &fillableDisk{ballast: filepath.Join(dir, ballastFile)}
	d.FS = errorfs.Wrap(vfs.Default, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && d.free() == 0 {
			return syscall.ENOSPC
		}
		return nil
	}))
	return d
}

func (d *fillableDisk) ballastSize() uint64 {
	info, err := os.Stat(d.ballast)
	if err != nil {
		return 0
	}
	return uint64(info.Size())
}

func (d *fillableDisk) free() uint64 {
	if d.filled.Load() {
		return testBallast - d.ballastSize()
	}
	return 1 << 40
}

func (d *fillableDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: d.free()}, nil
}

func TestNodeStartsOnAFullDisk(t *testing.T) {
	cfg := loneConfig(t)
	disk := newFillableDisk(cfg.Dir)
	cfg.Store.FS = disk
	cfg.Ballast = testBallast
	s := openReady(t, cfg)
	await(t, "the ballast", func() bool { return disk.ballastSize() == testBallast })
	if _, err := s.Write(t.Context(), []node.Write{{Key: store.Key{Namespace: "ns", Name: "k"}, Value: []byte("kept")}}); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	disk.filled.Store(true)
	s, err := Open(cfg)
	if err != nil {
		t.Fatalf("on a full disk: %v", err)
	}
	defer s.Close()
	await(t, "a node that is ready for reads", func() bool { return s.ReadyForReads() == nil })
	v := s.View()
	defer v.Close()
	if e, err := v.Get("ns", "k"); err != nil || string(e.Value) != "kept" {
		t.Errorf("Get = %v, %v, want the value from before the restart", e, err)
	}
	if s.Ready() == nil {
		t.Error("Ready = nil, want a read-only node")
	}
	if size := disk.ballastSize(); size != 0 {
		t.Errorf("the ballast has %d bytes, want it deleted", size)
	}
}

func TestBallastReturnsWhenThereIsRoom(t *testing.T) {
	dir := t.TempDir()
	disk := newFillableDisk(dir)
	disk.filled.Store(true)
	freeSpaceOnWarning := zap.Hooks(func(zapcore.Entry) error {
		disk.filled.Store(false)
		return nil
	})
	core, logs := observer.New(zap.WarnLevel)
	b := ballast{fs: disk, dir: dir, size: testBallast, log: zap.New(core, freeSpaceOnWarning)}
	b.keep(t.Context(), time.Millisecond)
	if logs.Len() != 1 {
		t.Errorf("%d warnings, want one for the first attempt", logs.Len())
	}
	sizeAfterRestart := func() uint64 {
		t.Helper()
		if err := b.releaseIfNeeded(); err != nil {
			t.Fatal(err)
		}
		return disk.ballastSize()
	}
	if got := sizeAfterRestart(); got != testBallast {
		t.Errorf("the ballast has %d bytes, want %d", got, testBallast)
	}
	b.size = 0
	if got := sizeAfterRestart(); got != 0 {
		t.Errorf("a ballast that is no longer wanted has %d bytes, want none", got)
	}
}

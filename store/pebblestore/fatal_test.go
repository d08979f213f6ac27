package pebblestore_test

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/store/pebblestore"
)

// When a disk fails, a commit returns the error, or the owner gets it through
// Options.Fatal. Acknowledged writes are there afterwards.
func TestFailingDisk(t *testing.T) {
	in := func(file string, kinds ...errorfs.OpKind) func(errorfs.Op) bool {
		return func(op errorfs.Op) bool { return slices.Contains(kinds, op.Kind) && strings.Contains(op.Path, file) }
	}
	writes := []errorfs.OpKind{errorfs.OpFileWrite, errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo}
	creates := []errorfs.OpKind{errorfs.OpCreate, errorfs.OpReuseForWrite}
	tests := []struct {
		name    string
		fails   func(errorfs.Op) bool
		mayPass bool // Pebble may not need the operation during the test
	}{
		{name: "a log cannot be created", fails: in(".log", creates...)},
		{name: "a log cannot be written", fails: in(".log", writes...)},
		{name: "the manifest cannot be written", fails: in("MANIFEST", writes...)},
		{name: "a manifest cannot be created", fails: in("MANIFEST", creates...), mayPass: true},
		{name: "nothing can be written", fails: in("", append(writes, creates...)...)},
	}
	for _, tt := range tests {
		for _, sync := range []bool{true, false} {
			disk := vfs.NewCrashableMem()
			var broken atomic.Bool
			fs := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if broken.Load() && tt.fails(op) {
					return syscall.ENOSPC
				}
				return nil
			}))
			reported := make(chan error, 100)
			opt := pebblestore.DefaultOptions()
			opt.MemTableBytes = 256 << 10
			opt.CacheBytes = 1 << 20
			opt.FS = fs
			opt.Fatal = func(err error) {
				reported <- err
				select {} // as Options.Fatal requires
			}
			s, err := pebblestore.Open("data", opt)
			if err != nil {
				t.Fatal(err)
			}

			var acknowledged atomic.Uint64
			go func() {
				for i := uint64(1); i < 5000; i++ {
					b := s.NewBatch()
					err := errors.Join(b.Put(numbered(i)), b.Log(fra, row(i)), b.SetSeq(fra, i))
					if err == nil {
						err = b.Commit(sync)
					}
					if err != nil {
						reported <- err
						return
					}
					if sync {
						acknowledged.Store(i)
					}
					if i == 100 {
						broken.Store(true)
					}
				}
				reported <- nil
			}()
			select {
			case err := <-reported:
				if !errors.Is(err, syscall.ENOSPC) && !(err == nil && tt.mayPass) {
					t.Errorf("%s, synced %v: Fatal got %v, want a full disk", tt.name, sync, err)
				}
			case <-time.After(time.Minute):
				t.Fatalf("%s, synced %v: Fatal was not called", tt.name, sync)
			}

			after := acknowledged.Load()
			left := openSmall(t, disk.CrashClone(vfs.CrashCloneCfg{}))
			vector, err := left.VersionVector()
			if err != nil || vector.At(fra) < after {
				t.Errorf("%s: %d of %d acknowledged commits are left (%v)", tt.name, vector.At(fra), after, err)
			}
			if err := left.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// Open on a full disk returns the cause.
func TestOpenOnAFullDisk(t *testing.T) {
	disk := vfs.NewCrashableMem()
	s := open(t, disk)
	defer s.Close()
	write(t, s, 1, true) // Open replays this write from the log and flushes it
	for name, fails := range map[string]func(errorfs.Op) bool{
		"create":      func(op errorfs.Op) bool { return op.Kind == errorfs.OpCreate },
		"write":       func(op errorfs.Op) bool { return op.Kind == errorfs.OpFileWrite },
		"write table": func(op errorfs.Op) bool { return op.Kind == errorfs.OpFileWrite && strings.HasSuffix(op.Path, ".sst") },
		"sync":        func(op errorfs.Op) bool { return op.Kind == errorfs.OpFileSync },
	} {
		opt := pebblestore.DefaultOptions()
		opt.FS = errorfs.Wrap(disk.CrashClone(vfs.CrashCloneCfg{}), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if fails(op) && !strings.Contains(op.Path, "LOCK") {
				return syscall.ENOSPC
			}
			return nil
		}))
		opt.Fatal = func(err error) { t.Errorf("Fatal got %v for a store that is not open", err) }
		if s, err := pebblestore.Open("data", opt); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("Open where %s fails = %v, want %v", name, err, syscall.ENOSPC)
			if err == nil {
				s.Close()
			}
		}
	}
}

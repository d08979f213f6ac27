package pebblestore_test

import (
	"errors"
	"fmt"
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

// When a disk fails, a commit returns the error, or the caller gets it through Options.Fatal. The
// acknowledged writes survive.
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
			t.Run(fmt.Sprintf("%s/sync=%v", tt.name, sync), func(t *testing.T) {
				loss, err := writeUntilFailure(t, tt.fails, sync)
				unaffected := tt.mayPass && err == nil
				if !unaffected && !errors.Is(err, syscall.ENOSPC) {
					t.Errorf("the store reported %v, want a full disk", err)
				}

				restarted := openSmall(t, loss.fs)
				vector, err := restarted.VersionVector()
				if err := errors.Join(err, restarted.Close()); err != nil {
					t.Fatal(err)
				}
				if got := vector.At(fra); got < uint64(loss.acknowledged) {
					t.Errorf("%d of %d acknowledged commits are left", got, loss.acknowledged)
				}
			})
		}
	}
}

// writeUntilFailure commits writes to a new store. After the first hundred, the disk is full for
// the operations that fails selects. It returns the state after a crash at the first failure, and
// the error that the store reported, which is nil if no failure occurred.
func writeUntilFailure(t *testing.T, fails func(errorfs.Op) bool, sync bool) (powerLoss, error) {
	const healthyCommits, maxCommits = 100, 5000
	disk := vfs.NewCrashableMem()
	var broken atomic.Bool
	fs := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if broken.Load() && fails(op) {
			return syscall.ENOSPC
		}
		return nil
	}))
	reported := make(chan error, 100) // several of Pebble's goroutines may fail
	opt := smallOptions()
	opt.Fatal = func(err error) {
		reported <- err
		select {} // as Options.Fatal requires
	}
	s := openWith(t, fs, opt)

	// A commit may never return after Options.Fatal, so the writer needs its own goroutine.
	var acknowledged atomic.Uint64
	go func() {
		for seq := uint64(1); seq < maxCommits; seq++ {
			if err := commitWrite(s, numbered(seq), sync); err != nil {
				reported <- err
				return
			}
			if sync {
				acknowledged.Store(seq)
			}
			if seq == healthyCommits {
				broken.Store(true)
			}
		}
		reported <- nil
	}()

	var err error
	select {
	case err = <-reported:
	case <-time.After(time.Minute):
		t.Fatal("a commit hangs, and Options.Fatal was not called")
	}
	beforeCrash := int(acknowledged.Load())
	return powerLoss{fs: disk.CrashClone(vfs.CrashCloneCfg{}), acknowledged: beforeCrash}, err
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

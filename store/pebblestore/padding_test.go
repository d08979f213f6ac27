package pebblestore_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/store/pebblestore"
)

// commitNumbered commits and syncs the writes (after, through] of fra one by one.
func commitNumbered(t *testing.T, s *pebblestore.Store, after, through uint64) {
	t.Helper()
	for i := after + 1; i <= through; i++ {
		if err := commitWrite(s, numbered(i), true); err != nil {
			t.Fatalf("commit %d: %v", i, err)
		}
	}
}

// padding returns the number of zeros at the end of the newest WAL.
func padding(t *testing.T, fs vfs.FS) int {
	t.Helper()
	names, err := fs.List("data")
	if err != nil {
		t.Fatal(err)
	}
	logs := slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".log") })
	f, err := fs.Open(fs.PathJoin("data", slices.Max(logs)))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	content, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	return len(content) - len(bytes.TrimRight(content, "\x00"))
}

// Pebble accepts an unclean end only in the newest WAL, so a padded log must also survive a second
// crash, which follows the recovery at once.
func TestPaddedLogSurvivesRepeatedCrashes(t *testing.T) {
	disk := vfs.NewCrashableMem()
	var through uint64
	for _, commits := range []uint64{10, 0, 20, 0, 10} {
		s := openSmall(t, disk)
		commitNumbered(t, s, through, through+commits)
		through += commits
		disk = disk.CrashClone(vfs.CrashCloneCfg{})
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if got := padding(t, disk); commits > 0 && got < 4<<10 {
			t.Fatalf("the log ends with %d zeros after %d commits, want it padded", got, commits)
		}
		second := powerLoss{fs: disk.CrashClone(vfs.CrashCloneCfg{}), acknowledged: int(through)}
		if err := second.check(t); err != nil {
			t.Fatalf("after %d commits: %v", through, err)
		}
	}
}

func TestPaddingIsBounded(t *testing.T) {
	disk := vfs.NewMem()
	s := open(t, disk)
	defer s.Close()
	const commits = 300 // the newest log then is much longer than the padding
	for i := range uint64(commits) {
		b := s.NewBatch()
		if err := errors.Join(b.Put(numbered(i+1)), b.Commit(i == commits-1), b.Close()); err != nil {
			t.Fatal(err)
		}
	}
	const want = 256 << 10
	if got := padding(t, disk); got < want || got > want+64 { // a record may end with a few zeros of its own
		t.Errorf("the log ends with %d zeros, want %d", got, want)
	}
}

func TestCommitsDoNotNeedRoomForPadding(t *testing.T) {
	disk := vfs.NewCrashableMem()
	var refused atomic.Bool
	s := openSmall(t, errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpFileWriteAt {
			return nil
		}
		refused.Store(true)
		return syscall.ENOSPC
	})))
	defer s.Close()
	const commits = 20
	commitNumbered(t, s, 0, commits)
	if !refused.Load() {
		t.Fatal("the store did not try to pad its log")
	}
	loss := powerLoss{fs: disk.CrashClone(vfs.CrashCloneCfg{}), acknowledged: commits}
	if err := loss.check(t); err != nil {
		t.Error(err)
	}
}

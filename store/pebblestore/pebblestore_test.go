package pebblestore_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/clock"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

func TestReopen(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "made", "by open")
	s, err := pebblestore.Open(dir, pebblestore.DefaultOptions())
	if err != nil {
		t.Fatalf("Open: %v", err)
	}
	write(t, s, 1, true)
	write(t, s, 2, false)
	if err := s.Close(); err != nil {
		t.Fatalf("Close: %v", err)
	}

	s, err = pebblestore.Open(dir, pebblestore.DefaultOptions())
	if err != nil {
		t.Fatalf("second Open: %v", err)
	}
	defer s.Close()
	if e, err := s.Get(row(2).Key); err != nil || e.Seq != 2 {
		t.Errorf("Get(%v) = %v, %v, want write 2", row(2).Key, e, err)
	}
	if rows, err := s.Rows(fra, 0, 10); err != nil || !slices.Equal(rows, []store.Row{row(1), row(2)}) {
		t.Errorf("Rows = %v, %v, want two", rows, err)
	}
	if vector, err := s.VersionVector(); err != nil || vector.At(fra) != 2 {
		t.Errorf("VersionVector = %v, %v, want 2", vector, err)
	}
	if newest, err := s.Newest(); err != nil || newest != (clock.Timestamp{Wall: 2}) {
		t.Errorf("Newest = %v, %v, want 2", newest, err)
	}
}

func TestDirectoryIsLocked(t *testing.T) {
	for name, fs := range map[string]vfs.FS{"disk": vfs.Default, "memory": vfs.NewMem()} {
		t.Run(name, func(t *testing.T) {
			opt := pebblestore.DefaultOptions()
			opt.FS = fs
			dir := t.TempDir()
			s, err := pebblestore.Open(dir, opt)
			if err != nil {
				t.Fatalf("Open: %v", err)
			}
			if _, err := pebblestore.Open(dir, opt); !errors.Is(err, pebblestore.ErrLocked) || !strings.Contains(err.Error(), dir) {
				t.Errorf("second Open = %v, want ErrLocked and the directory's name", err)
			}
			if err := s.Close(); err != nil {
				t.Fatalf("Close: %v", err)
			}
			s, err = pebblestore.Open(dir, opt)
			if err != nil {
				t.Fatalf("Open after Close: %v", err)
			}
			s.Close()
		})
	}
}

func TestOpenUnusableDirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := pebblestore.Open(file, pebblestore.DefaultOptions())
	var path *fs.PathError
	if !errors.As(err, &path) || errors.Is(err, pebblestore.ErrLocked) {
		t.Errorf("Open of a file = %v, want a path error", err)
	}
}

func TestOptions(t *testing.T) {
	tests := []struct {
		name  string
		spoil func(o *pebblestore.Options)
	}{
		{"CacheBytes", func(o *pebblestore.Options) { o.CacheBytes = -1 }},
		{"MemTableBytes", func(o *pebblestore.Options) { o.MemTableBytes = 256<<10 - 1 }},
		{"Compactions", func(o *pebblestore.Options) { o.Compactions = 0 }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			opt := pebblestore.DefaultOptions()
			if err := opt.Validate(); err != nil {
				t.Fatalf("DefaultOptions().Validate() = %v", err)
			}
			opt.FS = vfs.NewMem()
			tt.spoil(&opt)
			if _, err := pebblestore.Open("data", opt); err == nil || !strings.Contains(err.Error(), tt.name) {
				t.Errorf("Open = %v, want an error that names %s", err, tt.name)
			}
		})
	}
}

func TestCloseRefusesWhileSnapshotsAreOpen(t *testing.T) {
	s := open(t, vfs.NewMem())
	write(t, s, 1, true)
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatalf("Snapshot: %v", err)
	}
	if err := s.Close(); err == nil || !strings.Contains(err.Error(), "1 snapshots") {
		t.Errorf("Close with an open snapshot = %v, want an error that counts it", err)
	}
	if e, err := snap.Get(row(1).Key); err != nil || e.Seq != 1 {
		t.Errorf("Get after the refused Close = %v, %v, want write 1", e, err)
	}
	write(t, s, 2, true)
	if err := snap.Close(); err != nil {
		t.Fatalf("Close of the snapshot: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Errorf("Close = %v", err)
	}
}

// The test makes the same concurrent calls as a node: one writer, readers of snapshots, reads of
// the store itself, and finally Close.
func TestReadersRunConcurrentlyWithOneWriter(t *testing.T) {
	s := open(t, vfs.NewMem())
	var readers sync.WaitGroup
	for seq := uint64(1); seq <= 100; seq++ {
		write(t, s, seq, seq%2 == 0)
		snap, err := s.Snapshot()
		if err != nil {
			t.Fatalf("Snapshot: %v", err)
		}
		readers.Go(func() {
			if e, err := snap.Get(row(seq).Key); err != nil || e.Seq != seq {
				t.Errorf("Get(%v) = %v, %v, want write %d", row(seq).Key, e, err, seq)
			}
			if _, err := snap.Scan(store.Key{}, store.Key{}, 10); err != nil {
				t.Errorf("Scan: %v", err)
			}
			if err := snap.Close(); err != nil {
				t.Errorf("Close of a snapshot: %v", err)
			}
		})
		readers.Go(func() {
			vector, err := s.VersionVector()
			if err != nil || vector.At(fra) < seq {
				t.Errorf("VersionVector = %v, %v, want at least %d", vector, err, seq)
			}
			if rows, err := s.Rows(fra, seq-1, 1); err != nil || len(rows) != 1 {
				t.Errorf("Rows = %v, %v, want row %d", rows, err, seq)
			}
		})
	}
	readers.Wait()
	if err := s.Close(); err != nil {
		t.Errorf("Close = %v", err)
	}
}

func TestFailedCommitFailsEveryLaterCall(t *testing.T) {
	errDisk := errors.New("the disk is gone")
	tests := []struct {
		name    string
		kind    errorfs.OpKind
		earlier bool // an earlier, unsynced commit breaks the disk
	}{
		{"a log that cannot be synced", errorfs.OpFileSyncData, false},
		{"a log that cannot be written", errorfs.OpFileWrite, false},
		{"a log that an earlier commit found broken", errorfs.OpFileWrite, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			broken := &errorfs.Toggle{Injector: errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind == tt.kind && strings.HasSuffix(op.Path, ".log") {
					return errDisk
				}
				return nil
			})}
			s := open(t, errorfs.Wrap(vfs.NewMem(), broken))
			write(t, s, 1, true)
			broken.On()
			if tt.earlier {
				write(t, s, 2, false)
			}
			b := s.NewBatch()
			if err := b.Put(numbered(2)); err != nil {
				t.Fatalf("Put: %v", err)
			}
			if err := b.Commit(true); !errors.Is(err, errDisk) {
				t.Fatalf("Commit = %v, want %v", err, errDisk)
			}
			broken.Off()

			if _, err := s.Get(row(1).Key); !errors.Is(err, errDisk) {
				t.Errorf("Get = %v, want %v", err, errDisk)
			}
			if _, err := s.Snapshot(); !errors.Is(err, errDisk) {
				t.Errorf("Snapshot = %v, want %v", err, errDisk)
			}
			next := s.NewBatch()
			if err := next.Put(numbered(3)); !errors.Is(err, errDisk) {
				t.Errorf("Put = %v, want %v", err, errDisk)
			}
			if err := next.Commit(true); !errors.Is(err, errDisk) {
				t.Errorf("second Commit = %v, want %v", err, errDisk)
			}
			if err := errors.Join(b.Close(), next.Close()); err != nil {
				t.Errorf("Close of the batches: %v", err)
			}
			if err := s.Close(); !errors.Is(err, errDisk) {
				t.Errorf("Close = %v, want %v", err, errDisk)
			}
			if err := s.Close(); !errors.Is(err, store.ErrClosed) {
				t.Errorf("second Close = %v, want ErrClosed", err)
			}
		})
	}
}

func TestCorruptionIsAnError(t *testing.T) {
	disk := vfs.NewMem()
	s := open(t, disk)
	write(t, s, 1, true)
	if err := s.Close(); err != nil {
		t.Fatalf("Close: %v", err)
	}

	// Add an entry and a row with unreadable records, and an entry with an invalid key.
	db, err := pebble.Open("data", &pebble.Options{
		FS: disk, Logger: discardLogger{}, FormatMajorVersion: pebble.FormatNewest, Merger: pebblestore.SumMerger,
	})
	if err != nil {
		t.Fatal(err)
	}
	// keys.go describes the layout of these keys.
	const (
		endOfText  = "\x00\x01"
		one64      = "\x00\x00\x00\x00\x00\x00\x00\x01"
		zero32     = "\x00\x00\x00\x00"
		cutEntry   = "e" + "ns" + endOfText + "cut"
		invalidKey = "e" + "\x00\x02" + "bad"                                  // a zero byte that neither is escaped nor ends the namespace
		firstRow   = "l" + "fra" + endOfText + one64 + zero32 + zero32 + one64 // wall time, logical time, nonce and seq
	)
	unreadable := []byte{1, 0} // a record in a format that the store does not read
	for _, k := range []string{cutEntry, invalidKey, firstRow} {
		if err := db.Set([]byte(k), unreadable, pebble.Sync); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}

	s = open(t, disk)
	defer s.Close()
	if e, err := s.Get(row(1).Key); err != nil || e.Seq != 1 {
		t.Errorf("Get of a whole entry = %v, %v", e, err)
	}
	cut := store.Key{Namespace: "ns", Name: "cut"}
	if e, err := s.Get(cut); !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), cut.String()) {
		t.Errorf("Get of a corrupt entry = %v, %v, want an error that names the key", e, err)
	}
	if _, err := s.Scan(cut, store.Key{}, 10); err == nil {
		t.Error("Scan over a corrupt entry = nil, want an error")
	}
	if _, err := s.Scan(store.Key{}, store.Key{Namespace: "a"}, 10); err == nil {
		t.Error("Scan over a corrupt key = nil, want an error")
	}
	if rows, err := s.Rows(fra, 0, 10); err == nil {
		t.Errorf("Rows over a corrupt row = %v, want an error", rows)
	}
}

// discardLogger is for a database that a test opens itself.
type discardLogger struct{}

func (discardLogger) Infof(string, ...any)      {}
func (discardLogger) Errorf(string, ...any)     {}
func (discardLogger) Fatalf(f string, v ...any) { panic(f) }

// commitWrite commits e, a result of numbered, together with its row and the new version vector.
func commitWrite(s store.Store, e *store.Entry, sync bool) error {
	b := s.NewBatch()
	if err := errors.Join(b.Put(e), b.Log(fra, row(e.Seq)), b.SetSeq(fra, e.Seq)); err != nil {
		return errors.Join(err, b.Close())
	}
	return errors.Join(b.Commit(sync), b.Close())
}

// write commits write number seq of fra, with a short value.
func write(t *testing.T, s store.Store, seq uint64, sync bool) {
	t.Helper()
	e := numbered(seq)
	e.Value = e.Value[:100]
	if err := commitWrite(s, e, sync); err != nil {
		t.Fatalf("write %d: %v", seq, err)
	}
}

func open(t testing.TB, fs vfs.FS) *pebblestore.Store {
	t.Helper()
	return openWith(t, fs, pebblestore.DefaultOptions())
}

// smallOptions are the options of a store that flushes and compacts early.
func smallOptions() pebblestore.Options {
	opt := pebblestore.DefaultOptions()
	opt.MemTableBytes = 256 << 10
	opt.CacheBytes = 1 << 20
	return opt
}

func openSmall(t testing.TB, fs vfs.FS) *pebblestore.Store {
	t.Helper()
	return openWith(t, fs, smallOptions())
}

func openWith(t testing.TB, fs vfs.FS, opt pebblestore.Options) *pebblestore.Store {
	t.Helper()
	opt.FS = fs
	s, err := pebblestore.Open("data", opt)
	if err != nil {
		t.Fatalf("Open: %v", err)
	}
	return s
}

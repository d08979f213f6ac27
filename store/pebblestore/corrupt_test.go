package pebblestore

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"hearsay/store"
)

const testDir = "data"

// A disk is a file system with a store in testDir.
type disk struct {
	*vfs.MemFS
	t *testing.T
}

func newDisk(t *testing.T) disk { return disk{MemFS: vfs.NewCrashableMem(), t: t} }

// afterCrash returns a copy of d that has only the synced data.
func (d disk) afterCrash() disk { return disk{MemFS: d.CrashClone(vfs.CrashCloneCfg{}), t: d.t} }

func (d disk) must(errs ...error) {
	d.t.Helper()
	if err := errors.Join(errs...); err != nil {
		d.t.Fatal(err)
	}
}

func (d disk) options() Options {
	opt := DefaultOptions()
	opt.FS = d.MemFS
	opt.CacheBytes = 0
	opt.MemTableBytes = 256 << 10
	return opt
}

func (d disk) open() *Store {
	d.t.Helper()
	s, err := Open(testDir, d.options())
	d.must(err)
	return s
}

func (d disk) put(s *Store, e *store.Entry) {
	d.t.Helper()
	b := s.NewBatch()
	d.must(b.Put(e), b.Commit(true), b.Close())
}

// largeValue stands in for a large value. The store treats any value with a manifest as large.
const largeValue = "a large value"

// putLarge writes largeValue, and returns its entry.
func (d disk) putLarge(s *Store, number uint64) *store.Entry {
	d.t.Helper()
	value := []byte(largeValue)
	m := &store.Manifest{
		Upload: store.Upload{Boot: 1, Number: number}, Size: int64(len(value)), ChunkBytes: int64(len(value)),
		Hashes: []store.Hash{sha256.Sum256(value)},
	}
	e := &store.Entry{Key: store.Key{Namespace: "large", Name: fmt.Sprint(number)}, Manifest: m}
	d.must(s.Stage(m.Upload, 0, value), s.SyncStaged(m.Upload))
	d.put(s, e)
	return e
}

// files returns the contents of Pebble's files by their paths.
func (d disk) files() map[string]string {
	names, err := d.List(testDir)
	d.must(err)
	all := map[string]string{}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return name == stagingDir }) {
		f, err := d.Open(d.PathJoin(testDir, name))
		d.must(err)
		content, err := io.ReadAll(f)
		d.must(err, f.Close())
		all[d.PathJoin(testDir, name)] = string(content)
	}
	return all
}

// newest returns the path and the content of the last file whose name contains part.
func (d disk) newest(part string) (path, content string) {
	files := d.files()
	for p := range files {
		if strings.Contains(p, part) {
			path = max(path, p)
		}
	}
	return path, files[path]
}

func (d disk) write(path, content string) {
	f, err := d.Create(path, vfs.WriteCategoryUnspecified)
	d.must(err)
	_, err = f.Write([]byte(content))
	d.must(err, f.Close())
}

// wantRefusal checks that Open reports the store as corrupt for the given reason, and changes no
// file.
func (d disk) wantRefusal(opt Options, reason string) {
	d.t.Helper()
	before := d.files()
	s, err := Open(testDir, opt)
	if err == nil {
		d.must(s.Close())
	}
	if !errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), reason) {
		d.t.Errorf("Open = %v, want ErrCorrupt with %q", err, reason)
	}
	if !maps.Equal(d.files(), before) {
		d.t.Error("Open changed the files")
	}
}

// small returns an entry with a short random value.
func small(name string) *store.Entry {
	return &store.Entry{Key: store.Key{Namespace: "ns", Name: name}, Value: []byte(rand.Text())}
}

// The MANIFEST loses the record of a table. Later commits have rewritten the digest of every bucket
// that the table touched, as they do in a busy store, so the digests cannot reveal the loss.
func TestLostTableIsFoundAlthoughItsBucketsWereRewritten(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	_, withoutTable := d.newest("/MANIFEST")
	lost, neighbor := small("lost"), small("0")
	for i := 1; neighbor.Key.Bucket() != lost.Key.Bucket(); i++ {
		neighbor.Key.Name = fmt.Sprint(i)
	}
	d.put(s, lost)
	log, _ := d.newest(".log")
	d.must(s.db.Flush())
	d.put(s, neighbor)
	d.must(s.Close(), d.RemoveAll(log), d.Remove(d.PathJoin(testDir, syncedFile)))
	current, _ := d.newest("/MANIFEST")
	d.write(current, withoutTable)
	d.wantRefusal(d.options(), "only 1 of its 2 commits")
}

func TestLostEndOfTheLogIsFound(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	d.put(s, small("first"))
	log, withoutLast := d.newest(".log")
	d.put(s, small("last"))
	d.must(s.Close())
	d.write(log, withoutLast)
	d.wantRefusal(d.options(), "only 1 of its 2 commits")

	// This is the limit that DESIGN.md states: without syncedFile, the loss looks like a crash.
	d.must(d.Remove(d.PathJoin(testDir, syncedFile)))
	d.must(d.open().Close())
}

// Some programs that copy directories skip empty files and empty directories.
func TestLossOfEmptyFilesIsFound(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	d.put(s, small("k"))
	d.must(s.db.Flush(), s.Close(), d.Remove(s.staging))
	for path, content := range d.files() {
		if content == "" && !strings.HasSuffix(path, "LOCK") {
			d.must(d.Remove(path))
		}
	}
	d.wantRefusal(d.options(), "marker.manifest")
}

// The power may fail at any moment of the first start.
func TestInterruptedCreationIsNotDamage(t *testing.T) {
	d := newDisk(t)
	crashes := make(chan *vfs.MemFS, 1000)
	opt := d.options()
	opt.FS = errorfs.Wrap(d.MemFS, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpMkdirAll {
			crashes <- d.CrashClone(vfs.CrashCloneCfg{})
			crashes <- d.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: mathrand.New(mathrand.NewPCG(1, 1))})
		}
		return nil
	}))
	s, err := Open(testDir, opt)
	d.must(err)
	d.must(s.Close())
	close(crashes)
	for crashed := range crashes {
		d.must(disk{MemFS: crashed, t: t}.open().Close())
	}
}

func TestRefusalByTheOperatingSystemIsNotDamage(t *testing.T) {
	d := newDisk(t)
	d.must(d.open().Close())
	const needsCleaning = syscall.Errno(117) // EUCLEAN, with which ext4 and XFS report corruption
	isDamage := map[syscall.Errno]bool{syscall.EACCES: false, syscall.EMFILE: false, syscall.EIO: true, needsCleaning: true}
	for errno, damage := range isDamage {
		opt := d.options()
		opt.FS = errorfs.Wrap(d.MemFS, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if strings.Contains(op.Path, "MANIFEST") {
				return errno
			}
			return nil
		}))
		_, err := Open(testDir, opt)
		if !errors.Is(err, errno) {
			t.Errorf("Open after %v = %v, want that cause", errno, err)
		}
		if got := errors.Is(err, store.ErrCorrupt); got != damage {
			t.Errorf("Open after %v reports corruption: %v, want %v", errno, got, damage)
		}
	}
}

// Damage beyond Options.VerifyBytes is found when it is read.
func TestVerificationIsBounded(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	first, second := d.putLarge(s, 1), d.putLarge(s, 2)
	d.must(s.Close())
	const damaged = "another value" // as long as largeValue
	secondFile := s.path(second.Manifest.Upload)
	d.write(secondFile, damaged)

	// With budget left after the first value, Open reads the second one too.
	opt := d.options()
	opt.VerifyBytes = first.Manifest.Size + 1
	d.wantRefusal(opt, "wrong checksum")

	// Without it, Open succeeds, and the first read finds the damage.
	var reported error
	opt.VerifyBytes = first.Manifest.Size
	opt.Corrupt = func(err error) { reported = err }
	s, err := Open(testDir, opt)
	d.must(err)
	err = store.ReadLarge(s, second.Manifest, func([]byte) error { return nil })
	if !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("ReadLarge = %v, want ErrCorrupt", err)
	}
	if !errors.Is(reported, store.ErrCorrupt) {
		t.Errorf("Options.Corrupt got %v, want ErrCorrupt", reported)
	}
	d.must(s.Close())

	// From now on the store is checked in full.
	d.wantRefusal(opt, "wrong checksum")

	// Once it has passed that check, the limit applies again.
	for _, content := range []string{largeValue, damaged} {
		d.write(secondFile, content)
		s, err = Open(testDir, opt)
		d.must(err)
		d.must(s.Close())
	}
}

// Without the directory, a node could never again receive a large value, nor any write that follows
// one.
func TestLostStagingDirectoryIsDamage(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	defer s.Close()
	d.must(d.Remove(s.staging))
	if err := s.Stage(store.Upload{Boot: 1, Number: 1}, 0, []byte("v")); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("Stage = %v, want ErrCorrupt", err)
	}
}

// A reader with an old snapshot may ask for a value that is gone.
func TestDroppedValueIsNotDamage(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	defer s.Close()
	e := d.putLarge(s, 1)
	b := s.NewBatch()
	d.must(b.Put(&store.Entry{Key: e.Key, Tombstone: true}), b.Release(e.Manifest.Upload), b.Commit(true), b.Close())
	d.must(s.Drop(e.Manifest.Upload))
	if err := store.ReadLarge(s, e.Manifest, func([]byte) error { return nil }); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("ReadLarge = %v, want ErrNotFound", err)
	}
}

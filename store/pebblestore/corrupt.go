package pebblestore

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/store"
)

// refusals are the errors of the operating system that say nothing about the data.
var refusals = []syscall.Errno{
	syscall.EACCES, syscall.EPERM, syscall.EROFS, syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM, syscall.ENOSPC, syscall.EDQUOT,
	syscall.EAGAIN, syscall.EINTR, syscall.EBUSY, syscall.ETIMEDOUT,
}

// IsDamage reports whether err, the failure to read a file that must exist, means that the file is
// damaged. Pebble marks only some kinds of damage as corruption, and each file system has its own
// codes for it. So every error counts, except for refusals such as a lack of permissions or of file
// descriptors.
func IsDamage(err error) bool {
	errno, _ := errors.AsType[syscall.Errno](err)
	refused := errors.Is(err, fs.ErrPermission) || slices.Contains(refusals, errno)
	return err != nil && !refused
}

// corrupt wraps store.ErrCorrupt around an error from reading the store's files, if it means
// damage.
func corrupt(err error) error {
	if err == nil || errors.Is(err, store.ErrCorrupt) {
		return err
	}
	if info := pebble.ExtractDataCorruptionInfo(err); info != nil {
		return corruptFile(*info)
	}
	if !IsDamage(err) {
		return err
	}
	return fmt.Errorf("%w: %w", store.ErrCorrupt, err)
}

func corruptFile(info pebble.DataCorruptionInfo) error {
	return fmt.Errorf("%w: %s: %w", store.ErrCorrupt, info.Path, info.Details)
}

// watchCorruption passes on the corruption that Pebble finds. Without a handler, Pebble would exit.
func watchCorruption(events *pebble.EventListener, report func(error)) {
	events.DataCorruption = func(info pebble.DataCorruptionInfo) { report(corruptFile(info)) }
	onBackgroundError := events.BackgroundError
	events.BackgroundError = func(err error) {
		onBackgroundError(err)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // a compaction has met a truncated table
			report(corrupt(err))
		}
	}
}

// suspectFile exists if damage was found while the store was open. The next Open then ignores the
// limit Options.VerifyBytes. Otherwise a supervisor would restart the node each time that it reads
// the damaged file.
const suspectFile = "suspect"

// reportCorruption creates suspectFile and passes err to Options.Corrupt, if err wraps
// store.ErrCorrupt and the store is open.
func (s *Store) reportCorruption(err error) {
	if !errors.Is(err, store.ErrCorrupt) || !s.fatal.opened.Load() {
		return
	}
	// If the disk refuses even this, the damage is found again when it is read.
	if f, err := s.fs.Create(s.fs.PathJoin(s.dir, suspectFile), vfs.WriteCategoryUnspecified); err == nil {
		_ = f.Close()
	}
	if s.onCorrupt != nil {
		s.onCorrupt(err)
	}
}

// verify checks the store in dir, and changes no file unless the store is intact. It must precede a
// normal open, in which Pebble deletes every file that the MANIFEST does not mention. If abandoned
// is true, Pebble may still be running, so the caller must not release the lock.
func verify(dir string, lock *pebble.Lock, opt Options) (abandoned bool, err error) {
	fatal := newFatalHandler(nil)
	pebbleOpt := opt.pebble(fatal, func(error) {})
	pebbleOpt.Lock = lock
	pebbleOpt.ReadOnly = true
	db, abandoned, err := fatal.openPebble(dir, pebbleOpt)
	if errors.Is(err, pebble.ErrDBDoesNotExist) {
		return false, verifyUnused(dir, opt)
	}
	if err != nil {
		return abandoned, corrupt(err)
	}

	v := verifier{db: db, fs: opt.FS, dir: dir, budget: opt.VerifyBytes}
	suspect := opt.FS.PathJoin(dir, suspectFile)
	_, err = opt.FS.Stat(suspect)
	isSuspect := err == nil && opt.VerifyBytes > 0 // 0 turns verification off even for a suspect store
	if isSuspect {
		v.budget = math.MaxInt64
	}

	err = checkCommits(db, opt.FS, dir)
	if err == nil {
		err = checkOwner(db, opt.Owner)
	}
	if err == nil {
		err = v.tables(pebbleOpt)
	}
	if err == nil {
		err = v.uploads()
	}
	err = errors.Join(corrupt(err), db.Close())
	if err == nil && isSuspect {
		err = opt.FS.Remove(suspect)
	}
	return false, err
}

// checkOwner returns an error if the database belongs to a node other than owner. An empty owner
// matches any node.
func checkOwner(db *pebble.DB, owner store.NodeID) error {
	return eachOfKind(db, kindOwner, func(_, found []byte) (bool, error) {
		if owner != "" && store.NodeID(found) != owner {
			return false, fmt.Errorf("it belongs to node %s and not to node %s, so the files of two nodes have been mixed", found, owner)
		}
		return true, nil
	})
}

// setOwner records the node to which the store belongs, unless owner is empty. The next sync makes
// that durable.
func (s *Store) setOwner(owner store.NodeID) error {
	if owner == "" {
		return nil
	}
	return s.db.Set([]byte{kindOwner}, []byte(owner), pebble.NoSync)
}

// verifyUnused checks that dir, in which Pebble finds no database, has never had one. Pebble
// creates the marker of its MANIFEST before any of the files that verifyUnused looks for.
func verifyUnused(dir string, opt Options) error {
	names, err := opt.FS.List(dir)
	if err != nil {
		return err
	}
	used := slices.ContainsFunc(names, func(name string) bool {
		return name == stagingDir || name == syncedFile || strings.HasSuffix(name, ".sst") || strings.HasSuffix(name, ".log")
	})
	if used || opt.MustExist {
		return fmt.Errorf("%w: the file marker.manifest.* is missing", store.ErrCorrupt)
	}
	return nil
}

// A verifier reads the files of a store, and checks their checksums.
type verifier struct {
	db     *pebble.DB
	fs     vfs.FS
	dir    string
	budget int64 // the bytes that may still be read; a file that was begun is read to its end
}

func (v *verifier) tables(pebbleOpt *pebble.Options) error {
	levels, err := v.db.SSTables()
	if err != nil {
		return err
	}
	pebbleOpt.EnsureDefaults()
	for _, table := range slices.Concat(levels...) {
		if v.budget <= 0 {
			break
		}
		v.budget -= int64(table.Size)
		name := table.BackingSSTNum.String() + ".sst"
		if err := v.table(name, pebbleOpt.MakeReaderOptions()); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (v *verifier) table(name string, opt sstable.ReaderOptions) error {
	f, err := v.fs.Open(v.fs.PathJoin(v.dir, name), vfs.SequentialReadsOption)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	r, err := sstable.NewReader(context.Background(), readable, opt)
	if err != nil {
		return errors.Join(err, readable.Close())
	}
	return errors.Join(r.ValidateBlockChecksums(), r.Close())
}

func (v *verifier) uploads() error {
	return eachOfKind(v.db, kindUpload, func(k, _ []byte) (bool, error) {
		if v.budget <= 0 {
			return false, nil
		}
		m, err := manifestOf(v.db, k)
		if err != nil || m == nil {
			return true, err
		}
		v.budget -= m.Size
		return true, verifyValue(v.fs, v.fs.PathJoin(v.dir, stagingDir, m.Upload.String()), m)
	})
}

// manifestOf returns the manifest of the retained upload whose Pebble key is k, or nil if no entry
// refers to that upload.
func manifestOf(r pebble.Reader, k []byte) (*store.Manifest, error) {
	value, closer, err := r.Get(k)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, corrupt(err)
	}
	defer closer.Close()
	var key store.Key
	if err := parse(value, func(r *record) { r.key(&key) }); err != nil {
		return nil, corrupt(err)
	}
	e, err := get(r, key)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	if err != nil || e.Manifest == nil || !slices.Equal(uploadKey(e.Manifest.Upload), k) {
		return nil, err
	}
	return e.Manifest, nil
}

// verifyValue checks that the file at path has the value that m describes.
func verifyValue(fsys vfs.FS, path string, m *store.Manifest) error {
	f, err := fsys.Open(path)
	if err != nil {
		return corrupt(err)
	}
	defer f.Close()
	buf := make([]byte, m.ChunkBytes)
	for i, want := range m.Hashes {
		_, size := m.Chunk(i)
		if _, err := io.ReadFull(f, buf[:size]); err != nil {
			return corrupt(fmt.Errorf("%s: read chunk %d: %w", path, i, err))
		}
		if sha256.Sum256(buf[:size]) != want {
			return fmt.Errorf("%w: %s: chunk %d has a wrong checksum", store.ErrCorrupt, path, i)
		}
	}
	return nil
}

// Verify implements store.Verifier.
func (s *Store) Verify(u store.Upload) error {
	return s.whileOpen(func() error {
		m, err := manifestOf(s.db, uploadKey(u))
		if err != nil || m == nil {
			return err
		}
		damage := verifyValue(s.fs, s.path(u), m)
		// The value may have been overwritten and dropped in the meantime.
		if m, err := manifestOf(s.db, uploadKey(u)); err != nil || m == nil {
			return err
		}
		return damage
	})
}

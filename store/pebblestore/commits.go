package pebblestore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Pebble mistakes a damaged or truncated MANIFEST or WAL for one that a crash has cut short, and
// opens without the commits that it has lost. To notice that, the store counts its commits in three
// ways:
//
//   - Each commit sets the key kindLastCommit to its number.
//   - Each commit adds 1 to the key kindCommits with a merge. If older commits are lost, this sum
//     is less than the number of the last commit.
//   - After each sync, the number goes to syncedFile. If the newest commits are lost, this file is
//     ahead of the last commit. The file itself is never synced, so it may be behind or unreadable
//     after a power failure, and then it proves nothing.

const syncedFile = "synced"

// countBytes is the length of an encoded count.
const countBytes = 8

func encodeCount(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// A sum is a pebble.ValueMerger that adds counts.
type sum uint64

var sumMerger = &pebble.Merger{
	Name: "hearsay.sum",
	Merge: func(_, value []byte) (pebble.ValueMerger, error) {
		s := new(sum)
		return s, s.MergeNewer(value)
	},
}

func (s *sum) MergeNewer(value []byte) error {
	if len(value) != countBytes {
		return fmt.Errorf("a count has %d bytes", len(value))
	}
	*s += sum(binary.BigEndian.Uint64(value))
	return nil
}

func (s *sum) MergeOlder(value []byte) error { return s.MergeNewer(value) }

func (s *sum) Finish(bool) ([]byte, io.Closer, error) { return encodeCount(uint64(*s)), nil, nil }

// countCommit makes b the store's next commit.
func (b *batch) countCommit() {
	b.store.commits++
	b.set([]byte{kindLastCommit}, encodeCount(b.store.commits))
	_ = b.writes.Merge([]byte{kindCommits}, encodeCount(1), nil)
}

// noteSynced records that all commits so far are durable.
func (s *Store) noteSynced() {
	count := encodeCount(s.commits)
	content := binary.BigEndian.AppendUint32(count, crc32.ChecksumIEEE(count))
	// If this write fails, the file is behind, which is safe.
	_, _ = s.syncedFile.WriteAt(content, 0)
}

// readSynced returns the number that noteSynced wrote to the file at path, or 0 if it is not there.
func readSynced(fsys vfs.FS, path string) (uint64, error) {
	f, err := fsys.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer f.Close()

	var content [countBytes + crc32.Size]byte
	_, err = io.ReadFull(f, content[:])
	count, checksum := content[:countBytes], content[countBytes:]
	if err != nil || crc32.ChecksumIEEE(count) != binary.BigEndian.Uint32(checksum) {
		return 0, nil //nolint:nilerr // a power failure can leave the file in any state
	}
	return binary.BigEndian.Uint64(count), nil
}

// readCount returns the count in the key of the given kind, or 0 if there is none.
func readCount(r pebble.Reader, kind byte) (uint64, error) {
	var s sum
	err := eachOfKind(r, kind, func(_, value []byte) (bool, error) { return true, s.MergeNewer(value) })
	return uint64(s), err
}

// checkCommits returns an error if commits are missing from the database in dir.
func checkCommits(db *pebble.DB, fsys vfs.FS, dir string) error {
	last, lastErr := readCount(db, kindLastCommit)
	found, foundErr := readCount(db, kindCommits)
	synced, syncedErr := readSynced(fsys, fsys.PathJoin(dir, syncedFile))
	if err := errors.Join(lastErr, foundErr, syncedErr); err != nil {
		return err
	}
	if found != last || found < synced {
		return fmt.Errorf("it has only %d of its %d commits, so its MANIFEST or a log file is damaged or missing", found, max(last, synced))
	}
	return nil
}

package pebblestore

import "github.com/cockroachdb/pebble/v2/vfs"

// Syncing a file that has grown is slower than syncing one that was overwritten, because the file
// system must also persist the new size and extents. Pebble avoids that by recycling its WAL files,
// but a store has no files of full size to recycle until it has flushed several memtables, which
// takes days on a node with few writes. The store therefore writes zeros ahead of the log, as
// PostgreSQL does.
//
// Recovery is unaffected. Pebble ends a closed log with a trailer, and ends the newest log at the
// first chunk that is not valid, exactly as if the zeros were the old content of a recycled file.

const (
	// unpadded is the size up to which a log is not padded, so that an unused store stays small.
	unpadded = 32 << 10
	// maxPadding is the most that one sync pads. A larger value would delay that sync's commit
	// more.
	maxPadding = 256 << 10
)

var zeros [maxPadding]byte

// A paddedFile is a WAL file that keeps zeros after the end of the log. Pebble writes and syncs a
// log from one goroutine at a time.
type paddedFile struct {
	vfs.File
	written int64 // the end of the log
	size    int64 // the end of the zeros, or of the old content of a recycled file
}

func newPaddedFile(file vfs.File) *paddedFile {
	f := &paddedFile{File: file, size: unpadded}
	if info, err := file.Stat(); err == nil { // otherwise the zeros needlessly overwrite old content
		f.size = max(f.size, info.Size())
	}
	return f
}

func (f *paddedFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.written += int64(n)
	return n, err
}

// SyncData adds zeros if the log has outgrown the previous ones. This sync has to persist a new
// size anyway.
func (f *paddedFile) SyncData() error {
	if f.written > f.size {
		// The log does not depend on the zeros, so a disk that has no room for them is not an
		// error.
		n, _ := f.WriteAt(zeros[:min(f.written, maxPadding)], f.written)
		f.size = f.written + int64(n)
	}
	return f.File.SyncData()
}

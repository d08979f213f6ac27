package pebblestore

import (
	"bytes"
	"fmt"
	"runtime"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/store"
)

// Options tunes a Store. Start from DefaultOptions.
type Options struct {
	// CacheBytes is the size of Pebble's block cache. Pebble counts the memtables against it. The
	// default is 64 MiB.
	CacheBytes int64
	// SharedCache, if not nil, is a block cache that several stores use. CacheBytes is then
	// ignored.
	SharedCache *pebble.Cache
	// EntryCacheBytes is the size of the cache of decoded entries, which serves repeated reads, and
	// the lookups that precede and follow a write. The default is 16 MiB.
	EntryCacheBytes int64
	// MemTableBytes is the size of one memtable. Commits stall when four memtables are waiting to
	// be flushed, and a restart may have to replay that much of the WAL. It must be between 256 KiB
	// and 1 GiB. The default is 16 MiB.
	MemTableBytes int
	// Compactions is the maximum number of concurrent compactions, from 1 to 64. The default is the
	// number of cores, but at most 4.
	Compactions int
	// MaxOpenFiles is the approximate limit on the files that Pebble keeps open. The default is
	// 1,000.
	MaxOpenFiles int
	// VerifyBytes limits how much Open reads to verify the checksums of tables and large values. It
	// begins no further file after that many bytes, so that a large store still opens quickly,
	// unless damage was found while the store was last open. The default is 1 GiB.
	VerifyBytes int64
	// MustExist makes Open report a missing store as corrupt instead of creating it.
	MustExist bool
	// Owner, if not empty, is the node that opens the store. Open reports the store of another node
	// as corrupt.
	Owner store.NodeID
	// FS is the file system. If it is nil, the store uses the operating system's.
	FS vfs.FS
	// Events receives Pebble's events, except for DataCorruption, and may be nil. Pebble's own log
	// output is discarded.
	Events *pebble.EventListener
	// Fatal is called after a disk failure from which Pebble can neither continue nor return an
	// error. It must end the process or block forever, and pending calls to the store never return.
	// Synced writes are safe. If Fatal is nil, the process crashes.
	Fatal func(error)
	// Corrupt, if not nil, is called whenever a read or a compaction of the open store finds
	// damage, with an error that wraps store.ErrCorrupt. It must not call the store.
	Corrupt func(error)
	// Synced, if not nil, is called with the duration of each commit that syncs.
	Synced func(took time.Duration)
}

// DefaultOptions returns settings for a node on its own machine.
func DefaultOptions() Options {
	return Options{
		CacheBytes:      64 << 20,
		EntryCacheBytes: 16 << 20,
		MemTableBytes:   16 << 20,
		Compactions:     min(4, runtime.GOMAXPROCS(0)),
		MaxOpenFiles:    1000,
		VerifyBytes:     1 << 30,
	}
}

// Validate returns an error that names the first field out of range.
func (o Options) Validate() error {
	for _, n := range []struct {
		name     string
		value    int64
		min, max int64
	}{
		{"CacheBytes", o.CacheBytes, 0, 1 << 40},
		{"MemTableBytes", int64(o.MemTableBytes), 256 << 10, 1 << 30},
		{"Compactions", int64(o.Compactions), 1, 64},
	} {
		if n.value < n.min || n.value > n.max {
			return fmt.Errorf("pebblestore: %s is %d, must be %d to %d", n.name, n.value, n.min, n.max)
		}
	}
	return nil
}

// format is the version of Pebble's on-disk format. It is pinned because an upgrade cannot be
// undone, and an older release cannot open an upgraded directory.
const format = pebble.FormatValueSeparation

func (o Options) pebble(fatal *fatalHandler, onCorrupt func(error)) *pebble.Options {
	events := pebble.EventListener{}
	if o.Events != nil {
		events = *o.Events
	}
	if events.BackgroundError == nil {
		events.BackgroundError = func(error) {}
	}
	watchCorruption(&events, onCorrupt)
	fatal.watchEvents(&events)

	p := &pebble.Options{
		FormatMajorVersion: format,
		Merger:             sumMerger,
		FS:                 walFS{FS: o.FS, fatal: fatal},
		Cache:              o.SharedCache,
		CacheSize:          o.CacheBytes,
		MaxOpenFiles:       o.MaxOpenFiles,
		MemTableSize:       uint64(o.MemTableBytes),
		// Absorb bursts of writes during a slow flush.
		MemTableStopWritesThreshold: 4,
		CompactionConcurrencyRange:  func() (lower, upper int) { return 1, o.Compactions },
		L0StopWritesThreshold:       20,
		Logger:                      fatal,
		EventListener:               &events,
	}

	// Bloom filters speed up the lookup that precedes each write, especially for new keys.
	const bitsPerKey = 10
	for i := range p.Levels {
		p.Levels[i].FilterPolicy = bloom.FilterPolicy(bitsPerKey)
	}

	// Entries get tables of their own. Every commit also writes keys on both sides of them, so a
	// shared table would overlap all older entries even if the new ones ascend, and its compaction
	// would rewrite them.
	entries := pebble.KeyRange{Start: []byte{kindEntry}, End: []byte{kindEntry + 1}}
	p.Experimental.SpanPolicyFunc = pebble.MakeStaticSpanPolicyFunc(bytes.Compare, entries, pebble.SpanPolicy{})
	return p
}

package pebblestore

import (
	"fmt"
	"runtime"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Options tunes a Store. Start from DefaultOptions.
type Options struct {
	// CacheBytes bounds the block cache.
	CacheBytes int64
	// MemTableBytes bounds one memtable. Four may wait before commits do, and a
	// start replays as much.
	MemTableBytes int
	// Compactions bounds concurrent compactions.
	Compactions int
	FS          vfs.FS // nil is the machine's
	// Events may be nil. Pebble writes to no log.
	Events *pebble.EventListener
	// Fatal receives a disk failure after which Pebble can neither continue nor
	// return. It must not return while the process lives: pending calls never
	// do. Synced writes are safe. If nil, the process ends at once.
	Fatal func(error)
}

// DefaultOptions returns settings for a node on its own machine.
func DefaultOptions() Options {
	return Options{
		CacheBytes:    64 << 20,
		MemTableBytes: 16 << 20,
		Compactions:   min(4, runtime.GOMAXPROCS(0)),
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

// format only moves forward, and an older release cannot open a directory that
// moved. So it is pinned.
const format = pebble.FormatValueSeparation

func (o Options) pebble(e *fatalHandler) *pebble.Options {
	events := pebble.EventListener{}
	if o.Events != nil {
		events = *o.Events
	}
	// Otherwise Pebble would log, and end the process at a corrupt block. Here
	// the read returns the error.
	if events.BackgroundError == nil {
		events.BackgroundError = func(error) {}
	}
	if events.DataCorruption == nil {
		events.DataCorruption = func(pebble.DataCorruptionInfo) {}
	}
	e.watchEvents(&events)
	p := &pebble.Options{
		FormatMajorVersion: format,
		FS:                 logFS{o.FS, e},
		CacheSize:          o.CacheBytes,
		MemTableSize:       uint64(o.MemTableBytes),
		// for bursts during a slow flush
		MemTableStopWritesThreshold: 4,
		CompactionConcurrencyRange:  func() (lower, upper int) { return 1, o.Compactions },
		// Reads look into each sublevel, so compact early.
		L0CompactionThreshold: 2,
		L0StopWritesThreshold: 20,
		Logger:                e,
		EventListener:         &events,
	}
	// Each write looks up its key, and new keys are on no level. Get ignores
	// the last level's filters.
	for i := range p.Levels {
		p.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	p.Levels[len(p.Levels)-1].FilterPolicy = pebble.NoFilterPolicy
	return p
}

package server

import (
	"errors"
	"fmt"
	"io/fs"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"hearsay/clock"
	"hearsay/node/client"
	"hearsay/store/pebblestore"
)

// The store needs space for its write-ahead log, its compactions and the node's metadata, so the
// node starts rejecting data before the disk is completely full.

// A diskSpace tracks the free disk space. The loop updates it, and any goroutine may read free and
// full.
type diskSpace struct {
	reserve  uint64
	readFree func() (uint64, error)
	gone     func()        // is called if the store's directory no longer exists
	due      time.Duration // monotonic time of the next check; used only by the loop

	free atomic.Uint64
	full atomic.Bool
}

// diskCheckInterval is how often the free space is measured. It is short so that little data can be
// written between two checks.
const diskCheckInterval = 100 * time.Millisecond

func newDiskSpace(s *pebblestore.Store, reserve int64, gone func(), log *zap.Logger) *diskSpace {
	space := &diskSpace{reserve: uint64(reserve), readFree: s.FreeSpace, gone: gone}
	if _, err := space.readFree(); err != nil {
		log.Warn("cannot read the free disk space, so the disk reserve is not enforced", zap.Error(err))
		space.readFree = nil
	}
	return space
}

// check measures the free space if a check is due, and reports whether the disk is full. To avoid
// flapping, a full disk counts as recovered only when the free space exceeds the reserve by an
// eighth.
func (s *diskSpace) check(now clock.Reading) (full bool) {
	if s.readFree == nil || now.Mono < s.due {
		return s.full.Load()
	}
	s.due = now.Mono + diskCheckInterval
	free, err := s.readFree()
	if errors.Is(err, fs.ErrNotExist) {
		s.gone()
	}
	if err != nil {
		return s.full.Load() // keep the last state
	}
	enough := s.reserve
	if s.full.Load() {
		enough += s.reserve / 8
	}
	s.free.Store(free)
	full = free < enough
	s.full.Store(full)
	return full
}

// directoryGone stops the node when its data directory has vanished. Writes to the files that are
// still open would succeed, and be lost at the next start.
func (s *Server) directoryGone() {
	s.storeCorrupt(fmt.Errorf("the data directory %s was deleted, moved or unmounted. Put it back, and start again. "+
		"An empty directory will do only if other members still have the data", s.cfg.Dir))
}

func (s *Server) diskStatus() client.Disk {
	space := s.diskSpace
	d := client.Disk{
		Reserve:      space.reserve,
		Full:         space.full.Load(),
		SyncInterval: s.cfg.Node.SyncInterval.Seconds(),
		Damaged:      s.status.progress.Load().Damaged,
	}
	if space.readFree != nil {
		d.Free = new(space.free.Load())
	}
	return d
}

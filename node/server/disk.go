package server

import (
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"hearsay/clock"
	"hearsay/node/client"
	"hearsay/store/pebblestore"
)

// The store needs space for its log, compactions and the node's state. So the
// node rejects data before the disk is full.

// A diskSpace is measured by the loop and read by any goroutine.
type diskSpace struct {
	reserve  uint64
	readFree func() (uint64, error)
	due      time.Duration // Reading.Mono; loop only

	free atomic.Uint64
	full atomic.Bool
}

// diskCheckInterval is short, so that little data arrive in that time.
const diskCheckInterval = 100 * time.Millisecond

func newDiskSpace(s *pebblestore.Store, reserve int64, log *zap.Logger) *diskSpace {
	sp := &diskSpace{reserve: uint64(reserve), readFree: s.FreeSpace}
	if _, err := sp.readFree(); err != nil {
		log.Warn("cannot read the free disk space: no reserve is kept", zap.Error(err))
		sp.readFree = nil
	}
	return sp
}

// check measures the free space if that is due, and reports whether the disk is
// full. It recovers only with an eighth more than the reserve, to avoid
// alternating.
func (s *diskSpace) check(now clock.Reading) (full bool) {
	if s.readFree == nil || now.Mono < s.due {
		return s.full.Load()
	}
	s.due = now.Mono + diskCheckInterval
	free, err := s.readFree()
	if err != nil {
		return s.full.Load() // keep the last state
	}
	enough := s.reserve
	if s.full.Load() {
		enough += s.reserve / 8
	}
	s.free.Store(free)
	s.full.Store(free < enough)
	return free < enough
}

func (s *Server) diskStatus() client.Disk {
	space := s.diskSpace
	d := client.Disk{Reserve: space.reserve, Full: space.full.Load(), SyncInterval: s.cfg.Node.SyncInterval.Seconds()}
	if space.readFree != nil {
		d.Free = new(space.free.Load())
	}
	return d
}

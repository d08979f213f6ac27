package transport

import (
	"bufio"
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/wire"
	"hearsay/node/wan"
)

const (
	maxWrite     = 256 << 10   // one write, with one deadline
	writeBuffer  = 16 << 10    // for small messages
	maxKeptItems = 1024        // longest queue whose memory is reused
	closeTimeout = time.Second // for the peer to read a drained stream
	smallWrite   = 1200        // fits in a packet on every path
)

// A stream is an outbound connection with its queue. A new one starts empty,
// because the engine starts over after PeerDown.
type stream struct {
	peer              gossip.Peer
	boot              bootcheck.Boot // of the peer
	conn              net.Conn
	heartbeats        *wire.Reader // of conn
	path              *path
	ctx               context.Context // ends with the cause, and closes conn
	fail              context.CancelCauseFunc
	limit             int           // of queued
	timeout           time.Duration // of a write
	heartbeatInterval time.Duration // after which to send one
	wake              chan struct{} // one slot
	sent              *atomic.Uint64

	opened    time.Time
	lastHeard time.Time // last answer of the peer; readHeartbeats only
	lastLarge time.Time // last write above smallWrite; write only
	// lossy: earlier streams lost large messages. It is reset once this one has
	// lasted longer than they could.
	lossy atomic.Bool

	mu        sync.Mutex
	items     []item
	queued    int  // bytes not yet written
	finishing bool // close when all is written
}

// An item is an encoded message, which several streams may share.
type item struct {
	frame   []byte
	arrival wan.Arrival // earliest, by the emulated network
}

// run returns why the stream broke.
func (s *stream) run() error {
	ended := s.readHeartbeats()
	s.fail(s.write())
	<-ended
	return context.Cause(s.ctx)
}

func (s *stream) readHeartbeats() (ended <-chan struct{}) {
	over := make(chan struct{})
	go func() {
		defer close(over)
		for {
			if _, err := s.heartbeats.Next(); err != nil {
				s.fail(err)
				return
			}
			if s.lastHeard = time.Now(); s.lastHeard.Sub(s.opened) > 3*s.heartbeatInterval {
				s.lossy.Store(false)
			}
		}
	}()
	return over
}

// lostLargeWrite reports whether the peer has been silent since a large write.
// Call it after run.
func (s *stream) lostLargeWrite() bool {
	// An answer to earlier messages may arrive after the write.
	return time.Since(s.lastHeard) > s.heartbeatInterval*3/2 && s.lastLarge.After(s.lastHeard.Add(-s.heartbeatInterval))
}

// push reports false if the queue is full. A frame of any size fits an empty
// queue.
func (s *stream) push(frame []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queued > 0 && s.queued+len(frame) > s.limit {
		return false
	}
	s.items = append(s.items, item{frame, s.path.send(len(frame))})
	s.queued += len(frame)
	signal(s.wake)
	return true
}

func (s *stream) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finishing = true
	signal(s.wake)
}

// take returns all items and reuses buf.
func (s *stream) take(buf []item) (items []item, finishing bool) {
	if cap(buf) > maxKeptItems {
		buf = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	items, s.items = s.items, buf[:0]
	return items, s.finishing
}

func (s *stream) write() error {
	out := bufio.NewWriterSize(s, writeBuffer)
	idle := time.NewTimer(s.heartbeatInterval)
	defer idle.Stop()
	var items []item
	var finishing bool
	for {
		items, finishing = s.take(items)
		for i, it := range items {
			if s.path.blocks(it.arrival) {
				if err := cmp.Or(out.Flush(), s.path.await(s.ctx, it.arrival)); err != nil {
					return err
				}
			}
			if _, err := out.Write(it.frame); err != nil {
				return err
			}
			items[i] = item{}
		}
		if err := out.Flush(); err != nil {
			return err
		}
		if len(items) > 0 {
			continue
		}
		if finishing {
			return cmp.Or(s.closeGracefully(), errLeaving)
		}
		idle.Reset(s.heartbeatInterval)
		select {
		case <-s.wake:
		case <-idle.C:
			s.push(heartbeat)
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
}

// Write implements io.Writer. Each piece has its own deadline.
func (s *stream) Write(frames []byte) (written int, err error) {
	for piece := range slices.Chunk(frames, maxWrite) {
		if err := s.conn.SetWriteDeadline(time.Now().Add(s.timeout)); err != nil {
			return written, err
		}
		n, err := s.conn.Write(piece)
		written += n
		s.sent.Add(uint64(n))
		if len(piece) > smallWrite {
			s.lastLarge = time.Now()
		}
		s.mu.Lock()
		s.queued -= len(piece)
		s.mu.Unlock()
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// closeGracefully waits until the peer closes too. An immediate close could
// lose unread data.
func (s *stream) closeGracefully() error {
	if err := s.conn.(*net.TCPConn).CloseWrite(); err != nil {
		return err
	}
	select {
	case <-s.ctx.Done():
	case <-time.After(closeTimeout):
	}
	return nil
}

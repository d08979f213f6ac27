package transport

import (
	"bufio"
	"cmp"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/wire"
	"hearsay/node/wan"
)

const (
	writeBuffer  = 16 << 10    // coalesces small messages
	maxKeptItems = 1024        // take reuses the memory of a queue only up to this capacity
	closeTimeout = time.Second // time for the peer to read the rest of a stream when this node leaves
	smallWrite   = 1200        // a write of up to this many bytes fits in one packet on any network
)

// A stream is an outbound connection and its send queue. The queue is not carried over to the next
// stream, because the engine resynchronizes after PeerDown.
type stream struct {
	peer              gossip.Peer
	boot              clonecheck.Boot // identifies the start of the peer process that accepted the stream
	compresses        bool            // see Config.NoCompression
	conn              net.Conn
	heartbeats        *wire.Reader // reads from conn
	path              *path
	ctx               context.Context // canceled with the cause of the failure, which closes conn
	fail              context.CancelCauseFunc
	limit             int           // maximum value of the field queued, in bytes
	heartbeatInterval time.Duration // idle time after which a heartbeat is sent
	wake              chan struct{} // buffered; signals new items
	sent              *atomic.Uint64

	opened    time.Time
	lastHeard time.Time // time of the peer's last heartbeat; set only by readHeartbeats
	lastLarge time.Time // time of the last write above smallWrite; set only by Write
	// lossy is set if earlier streams to this peer lost large messages. It is cleared once this
	// stream has stayed up for so long that the same problem would have broken it.
	lossy atomic.Bool

	mu        sync.Mutex
	items     []item
	queued    int  // bytes not yet written
	finishing bool // see finish
}

// An item is an encoded message, which several streams may share.
type item struct {
	frame   []byte
	arrival wan.Arrival // earliest arrival allowed by the emulated network
	canWait bool        // see gossip.CanWait
}

// run sends queued messages until the stream breaks, and returns the cause.
func (s *stream) run() error {
	ended := s.readHeartbeats()
	s.fail(s.write())
	<-ended
	return context.Cause(s.ctx)
}

// readHeartbeats reads the peer's heartbeats in the background, and fails the stream when they
// stop.
func (s *stream) readHeartbeats() (ended <-chan struct{}) {
	over := make(chan struct{})
	go func() {
		defer close(over)
		for {
			if _, err := s.heartbeats.Next(); err != nil {
				s.fail(err)
				return
			}
			s.lastHeard = time.Now()
			if s.lastHeard.Sub(s.opened) > 3*s.heartbeatInterval {
				s.lossy.Store(false)
			}
		}
	}()
	return over
}

// lostLargeWrite reports whether the peer stopped responding after a large write. It must be called
// after run has returned.
func (s *stream) lostLargeWrite() bool {
	// Subtract one interval from lastHeard, because the peer may have sent its last heartbeat
	// before the large write, even though the heartbeat arrived afterwards.
	wroteLarge := s.lastLarge.After(s.lastHeard.Add(-s.heartbeatInterval))
	missedHeartbeat := time.Since(s.lastHeard) > s.heartbeatInterval*3/2
	return wroteLarge && missedHeartbeat
}

// pack returns frame in the form in which s sends it.
func (s *stream) pack(frame []byte) []byte {
	if s.compresses {
		return compress(frame)
	}
	return frame
}

// push queues frame, or returns false if the queue is full. An empty queue accepts a frame of any
// size.
func (s *stream) push(frame []byte, canWait bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queued > 0 && s.queued+len(frame) > s.limit {
		return false
	}
	s.items = append(s.items, item{frame: frame, arrival: s.path.send(len(frame)), canWait: canWait})
	s.queued += len(frame)
	signal(s.wake)
	return true
}

// finish closes the stream once the items that are queued now have been written. Later items may be
// lost. The node keeps sending, so on a long or busy link the queue might never be empty.
func (s *stream) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finishing = true
	signal(s.wake)
}

// take removes and returns all queued items. The memory of buf is reused for the new queue.
func (s *stream) take(buf []item) (items []item, finishing bool) {
	if cap(buf) > maxKeptItems {
		buf = nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	items = s.items
	s.items = buf[:0]
	return items, s.finishing
}

// write sends the queued items and heartbeats until the stream fails or has finished.
func (s *stream) write() error {
	out := bufio.NewWriterSize(s, writeBuffer)
	idle := time.NewTimer(s.heartbeatInterval)
	defer idle.Stop()
	var items []item
	var finishing bool
	for {
		items, finishing = s.take(items)
		if err := s.writeItems(out, items); err != nil {
			return err
		}
		if finishing {
			ctx, cancel := context.WithTimeout(s.ctx, closeTimeout)
			defer cancel()
			return cmp.Or(s.closeGracefully(ctx), errLeaving)
		}
		if len(items) > 0 {
			continue
		}
		idle.Reset(s.heartbeatInterval)
		select {
		case <-s.wake:
		case <-idle.C:
			s.push(heartbeat, true)
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
}

// writeItems writes each item once the emulated network delivers it, and then flushes out.
func (s *stream) writeItems(out *bufio.Writer, items []item) error {
	for i, it := range items {
		if s.path.blocks(it.arrival) {
			err := out.Flush()
			if err != nil {
				return err
			}
			if it.frame, err = s.trickle(it.frame, it.arrival); err != nil {
				return err
			}
			if err := s.awaitFirst(items[i:]); err != nil {
				return err
			}
		}
		if _, err := out.Write(it.frame); err != nil {
			return err
		}
		items[i] = item{}
	}
	return out.Flush()
}

// trickle writes the beginning of a frame that the emulated network takes more than a second to
// transmit, at the pace of that network, and returns the rest. The peer would otherwise see a
// silent connection.
func (s *stream) trickle(frame []byte, arrival wan.Arrival) (rest []byte, err error) {
	for arrival.Rate > 0 && int64(len(frame)) > arrival.Rate {
		piece := frame[:arrival.Rate]
		frame = frame[arrival.Rate:]
		if err := s.path.await(s.ctx, arrival.Before(len(frame))); err != nil {
			return nil, err
		}
		if _, err := s.Write(piece); err != nil {
			return nil, err
		}
	}
	return frame, nil
}

// Write implements io.Writer. It has no deadline, because a sender cannot see progress: the kernel
// wakes it only when much of the send buffer is free. If the peer stops reading, its heartbeats
// stop, and readHeartbeats breaks the stream.
func (s *stream) Write(frames []byte) (int, error) {
	n, err := s.conn.Write(frames)
	s.sent.Add(uint64(n))
	if len(frames) > smallWrite {
		s.lastLarge = time.Now()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queued -= len(frames)
	return n, err
}

// closeGracefully closes the write side, and waits until the stream ends or ctx, which must derive
// from s.ctx, is done. After an immediate close, the peer's next heartbeat would reset the
// connection and discard the data in the send buffer.
func (s *stream) closeGracefully(ctx context.Context) error {
	if err := s.conn.(halfCloser).CloseWrite(); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

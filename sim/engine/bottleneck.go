package engine

import (
	"math"
	"slices"
	"time"

	"hearsay/gossip"
)

// These limits of a send buffer are the same as in a real node's transport.
const (
	maxBufferedBytes  = 8 << 20
	maxBufferedChunks = 4 * gossip.MaxPieces
)

// segmentBytes is the payload of one TCP segment.
const segmentBytes = 1448

// turnsPerQueue is how many turns of the waiting streams fill an empty queue.
const turnsPerQueue = 64

// A bottleneck carries all messages from one region to another at a limited rate. It consists of a
// first-in, first-out queue, like that of a router, and the send buffers of the streams that wait
// for room in that queue.
type bottleneck struct {
	rate      int64         // in bytes per second
	queue     int64         // the capacity of the queue in bytes, or 0 for no limit
	busyUntil time.Duration // when the queue will be empty
	waiting   []*sendBuffer // the buffers that are not empty, in the order of their turns
	scheduled bool          // a LinkReady event is pending
}

// A connection identifies a stream. As between real nodes, chunks have a connection of their own.
type connection struct {
	link
	chunks bool
}

// A sendBuffer holds the messages of one connection that have not completely entered the queue.
type sendBuffer struct {
	connection
	messages []outgoing
	bytes    int // the total size of the messages
	entered  int // how many bytes of the first message have entered the queue
}

// isFullFor reports whether s has no room for o.
func (s *sendBuffer) isFullFor(o outgoing) bool {
	if s.chunks {
		return len(s.messages) >= maxBufferedChunks
	}
	return s.bytes+o.packet.size > maxBufferedBytes
}

// transferTime returns how long the bottleneck takes to carry that many bytes.
func (b *bottleneck) transferTime(bytes int64) time.Duration {
	return time.Duration(bytes * int64(time.Second) / b.rate)
}

// roomAt returns the time from which the queue has room for that many bytes. An empty queue has
// room for any number.
func (b *bottleneck) roomAt(bytes int) time.Duration {
	if b.queue == 0 {
		return 0
	}
	return b.busyUntil - b.transferTime(max(b.queue-int64(bytes), 0))
}

// enqueue adds bytes to the queue, and returns how long it takes until the last of them has left.
func (b *bottleneck) enqueue(now time.Duration, bytes int) time.Duration {
	b.busyUntil = max(b.busyUntil, now) + b.transferTime(int64(bytes))
	return b.busyUntil - now
}

// buffer adds o to the send buffer of its connection, or reports false if that buffer is full. An
// empty buffer accepts a message of any size.
func (b *bottleneck) buffer(o outgoing) bool {
	c := connection{link: o.link, chunks: gossip.IsBulk(o.message)}
	i := slices.IndexFunc(b.waiting, func(s *sendBuffer) bool { return s.connection == c })
	switch {
	case i < 0:
		i = len(b.waiting)
		b.waiting = append(b.waiting, &sendBuffer{connection: c})
	case b.waiting[i].isFullFor(o):
		return false
	}
	s := b.waiting[i]
	s.messages = append(s.messages, o)
	s.bytes += o.packet.size
	return true
}

// turnBytes returns how many bytes a connection may add to the queue in one turn. That is a small
// part of the queue, so that waiting for a turn adds little to the delay of the queue itself.
func (b *bottleneck) turnBytes() int {
	if b.queue == 0 {
		return math.MaxInt
	}
	return int(min(max(b.queue/turnsPerQueue, segmentBytes), b.queue))
}

// fill moves bytes from the send buffers to the queue, in turns, until the queue is full. It calls
// entered for each message whose last byte has entered, with the time that this byte spends in the
// queue. If a buffer is still waiting afterwards, fill returns the time at which to call it again.
func (b *bottleneck) fill(now time.Duration, entered func(o outgoing, queued time.Duration)) (again time.Duration, waiting bool) {
	for len(b.waiting) > 0 {
		s := b.waiting[0]
		turn := min(s.bytes-s.entered, b.turnBytes())
		if at := b.roomAt(turn); at > now {
			return at, true
		}
		for turn > 0 {
			o := s.messages[0]
			part := min(o.packet.size-s.entered, turn)
			queued := b.enqueue(now, part)
			turn -= part
			s.entered += part
			if s.entered == o.packet.size {
				s.messages[0] = outgoing{}
				s.messages = s.messages[1:]
				s.bytes -= o.packet.size
				s.entered = 0
				entered(o, queued)
			}
		}
		b.waiting = slices.Delete(b.waiting, 0, 1)
		if len(s.messages) > 0 {
			b.waiting = append(b.waiting, s)
		}
	}
	return 0, false
}

// discard empties the send buffers of l, and returns their messages.
func (b *bottleneck) discard(l link) (lost []outgoing) {
	b.waiting = slices.DeleteFunc(b.waiting, func(s *sendBuffer) bool {
		if s.link == l {
			lost = append(lost, s.messages...)
		}
		return s.link == l
	})
	return lost
}

// setScheduled records whether a LinkReady event is pending.
func (b *bottleneck) setScheduled(pending bool) { b.scheduled = pending }

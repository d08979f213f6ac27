package transport

import (
	"context"
	"net"
	"time"

	"go.uber.org/zap"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	"hearsay/node/wan"
)

// Chunks of large values use a separate connection, the bulk stream, so that small messages do not
// queue behind them. The bulk stream is closed when it is idle. Each chunk is read from disk just
// before it is sent. Delivery is best effort, because the receiver requests missing chunks again.

const (
	maxBulk  = 4 * gossip.MaxPieces // maximum number of chunks and marks queued for one peer
	bulkIdle = 3 * time.Second      // time without chunks after which a bulk stream is closed
)

type chunkItem struct {
	message gossip.Message // a chunk, or the mark that follows chunks
	arrival wan.Arrival    // earliest arrival allowed by the emulated network
}

// queueBulk queues a message for the bulk stream. It drops the message if the peer is not connected
// or its queue is full.
func (t *Transport) queueBulk(e gossip.Envelope) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[e.To]
	if p == nil || !p.connected() {
		t.stats.Undelivered.Add(1)
		return
	}
	size := 0
	if c, ok := e.Message.(*gossip.Chunk); ok {
		size = int(c.Size)
	}
	select {
	case p.chunks <- chunkItem{message: e.Message, arrival: p.outbound.path.send(size)}:
	default:
		t.stats.Undelivered.Add(1)
	}
}

// runBulk sends the chunks that are queued for p until ctx is done.
func (t *Transport) runBulk(ctx context.Context, p *peer) {
	for {
		select {
		case first := <-p.chunks:
			if err := t.sendBulk(ctx, p, first); err != nil && ctx.Err() == nil {
				t.mu.Lock()
				name := p.member.Name
				t.mu.Unlock()
				t.log.Info("failed to send chunks to peer", append(peerFields(p.id, name), zap.Error(err))...)
				for len(p.chunks) > 0 {
					<-p.chunks
				}
			}
		case <-ctx.Done():
			return
		}
	}
}

// sendBulk opens a bulk stream to p, and sends item and further chunks until the queue has been
// empty for bulkIdle.
func (t *Transport) sendBulk(ctx context.Context, p *peer, item chunkItem) error {
	t.mu.Lock()
	m := p.member
	t.mu.Unlock()
	s, err := t.dial(ctx, m, true)
	if err != nil {
		return err
	}
	ended := s.readHeartbeats()
	defer func() { <-ended }()
	defer s.fail(net.ErrClosed)

	encoder := wire.NewEncoder()
	var frame []byte
	for {
		if err := s.path.await(s.ctx, item.arrival); err != nil {
			return err
		}
		if c, ok := item.message.(*gossip.Chunk); ok {
			item.message = t.cfg.LoadChunk(c)
		}
		if frame, err = encoder.Append(frame[:0], item.message); err != nil {
			return err
		}
		if _, err := s.Write(s.pack(frame)); err != nil {
			return err
		}
		select {
		case item = <-p.chunks:
		case <-time.After(bulkIdle):
			return s.closeGracefully(s.ctx)
		case <-s.ctx.Done():
			return context.Cause(s.ctx)
		}
	}
}

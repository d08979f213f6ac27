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

// Chunks of large values use a separate connection, the bulk stream, so that
// small messages do not queue behind them. The bulk stream is closed when it is
// idle. Each chunk is read from disk just before it is sent. Delivery is best
// effort, because the receiver requests missing chunks again.

const (
	maxBulk  = 256 // maximum number of chunks queued for one peer
	bulkIdle = 3 * time.Second
)

type chunkItem struct {
	chunk   *gossip.Chunk
	arrival wan.Arrival // earliest arrival allowed by the emulated network
}

// sendChunk queues c for its peer. It drops c if the peer is not connected or
// its queue is full.
func (t *Transport) sendChunk(e gossip.Envelope, c *gossip.Chunk) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[e.To]
	if p == nil || !p.connected() {
		t.count.Undelivered.Add(1)
		return
	}
	select {
	case p.chunks <- chunkItem{c, p.outbound.path.send(int(c.Size))}:
	default:
		t.count.Undelivered.Add(1)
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

// sendBulk opens a bulk stream to p, and sends item and further chunks until
// the queue has been empty for bulkIdle.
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
		if frame, err = encoder.Append(frame[:0], t.cfg.LoadChunk(item.chunk)); err != nil {
			return err
		}
		if _, err := s.Write(frame); err != nil {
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

package transport

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"go.uber.org/zap"

	"hearsay/store"
)

// A peer exists while memberlist shows the member or the stream is up.
type peer struct {
	id     store.NodeID
	wake   chan struct{}  // one slot; ends the pause before a dial
	chunks chan chunkItem // to send

	// Guarded by Transport.mu:
	member    Member
	alive     bool                    // shown by memberlist
	outbound  *stream                 // nil if down
	dialError string                  // of the last dial, empty after a success
	cancel    context.CancelCauseFunc // ends the stream, or the dialing
}

// The caller holds Transport.mu.
func (p *peer) connected() bool { return p.outbound != nil && p.outbound.ctx.Err() == nil }

func (p *peer) nudge() { signal(p.wake) }

// nudge dials id at once, because it was just heard.
func (t *Transport) nudge(id store.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[id]; p != nil {
		p.nudge()
	}
}

// maintain keeps a stream to p up while memberlist shows p.
func (t *Transport) maintain(p *peer) {
	bulk, stop := context.WithCancel(t.ctx)
	defer stop()
	t.work.Go(func() { t.runBulk(bulk, p) })
	wait := t.cfg.BackoffMin
	lostLarge := 0 // consecutive streams that fell silent after a large message
	for {
		ctx, cancel := context.WithCancelCause(t.ctx)
		m, ok := t.target(p, cancel)
		if !ok {
			cancel(nil)
			return
		}
		log := t.log.With(peerFields(m.ID, m.Name)...)
		begun := time.Now()
		s, err := t.dial(ctx, m, false)
		lostBefore := lostLarge
		lostLarge = 0
		if err == nil {
			t.setDialError(p, "")
			log.Info("stream to peer is up", zap.String("region", s.peer.Region), zap.String("addr", m.Addr))
			// A partition breaks only one stream. A peer that hangs accepts no
			// second one.
			s.lossy.Store(lostBefore > 1)
			if lostBefore == 2 {
				log.Warn("large messages to a peer are lost, small ones arrive: check the MTU of the path", zap.String("addr", m.Addr))
			}
			log.Info("stream to peer is down", zap.Error(t.runStream(p, s)))
			if s.lostLargeWrite() {
				lostLarge = lostBefore + 1
			}
		} else if ctx.Err() == nil && t.setDialError(p, err.Error()) {
			// Once, not at each attempt.
			log.Warn("cannot connect to peer, retrying", zap.String("addr", m.Addr), zap.Error(err))
		}
		cancel(nil)
		// A long attempt or stream was pause enough.
		if time.Since(begun) > t.cfg.BackoffMax {
			wait = t.cfg.BackoffMin
		}
		t.pause(p, wait)
		wait = min(2*wait, t.cfg.BackoffMax)
	}
}

// setDialError reports whether the error changed.
func (t *Transport) setDialError(p *peer, dialError string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := p.dialError != dialError
	p.dialError = dialError
	return changed
}

// target returns the address of p, or removes p if memberlist no longer shows
// it. Cancel is called if p moves.
func (t *Transport) target(p *peer, cancel context.CancelCauseFunc) (Member, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closing || !p.alive {
		delete(t.peers, p.id)
		return Member{}, false
	}
	p.cancel = cancel
	return p.member, true
}

// pause ends early if p is nudged.
func (t *Transport) pause(p *peer, d time.Duration) {
	select {
	case <-time.After(addJitter(d)):
	case <-p.wake:
	case <-t.ctx.Done():
	}
}

func addJitter(d time.Duration) time.Duration { return d/2 + rand.N(d/2) }

// dial opens a stream to m, with bulk one for chunks. It ends with ctx.
func (t *Transport) dial(ctx context.Context, m Member, bulk bool) (*stream, error) {
	if m.Addr == t.Addr() {
		return nil, errors.New("the peer's last address is now this node's")
	}
	hello, p := t.hello(bulk), t.pathTo(m.Region, m.Name)
	conn, err := connect(ctx, m.Addr, p, t.cfg.DialTimeout)
	if err != nil {
		return nil, err
	}
	s := &stream{
		conn: conn, path: p,
		limit: t.cfg.QueueBytes, timeout: t.cfg.WriteTimeout, heartbeatInterval: t.cfg.IdleTimeout / 3,
		wake: make(chan struct{}, 1), sent: &t.count.BytesOut,
		opened: time.Now(), lastHeard: time.Now(),
	}
	s.ctx, s.fail = context.WithCancelCause(ctx)
	context.AfterFunc(s.ctx, func() { conn.Close() })
	if err := t.handshake(s, m.ID, hello); err != nil {
		s.fail(err)
		return nil, fmt.Errorf("handshake with %s: %w", m.Addr, err)
	}
	return s, nil
}

func (t *Transport) runStream(p *peer, s *stream) error {
	if err := t.streamUp(p, s); err != nil {
		s.fail(err)
		return err
	}
	t.inbox.PeerUp(s.peer)
	err := s.run()
	t.mu.Lock()
	p.outbound = nil
	t.mu.Unlock()
	t.inbox.PeerDown(p.id)
	return err
}

func (t *Transport) streamUp(p *peer, s *stream) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closing {
		return net.ErrClosed
	}
	if in := t.inbound[inboundKey{node: p.id}]; in != nil && in.boot != s.boot {
		return &duplicateError{node: p.id}
	}
	p.outbound = s
	t.count.Streams.Add(1)
	return nil
}

var (
	errQueueFull       = errors.New("the peer's queue is full")
	errPeerReaddressed = errors.New("the peer's address changed")
	errLeaving         = errors.New("this node is leaving")
)

package server

import (
	"bytes"
	"container/list"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"

	"hearsay/node/internal/transport"
)

// A limitListener bounds its open connections. A further one replaces the
// longest idle one, or waits.
type limitListener struct {
	net.Listener
	limit int
	log   *zap.Logger

	mu      sync.Mutex
	changed sync.Cond                  // a connection is idle or closed, or the port is closed
	open    map[net.Conn]*list.Element // element of idle, nil during a request
	idle    list.List                  // of net.Conn, longest idle first
	dropped uint64
	closed  bool
}

func newLimitListener(l net.Listener, limit int, log *zap.Logger) *limitListener {
	p := &limitListener{Listener: l, limit: limit, log: transport.Sampled(log, 1), open: make(map[net.Conn]*list.Element)}
	p.changed.L = &p.mu
	return p
}

// Accept implements net.Listener.
func (p *limitListener) Accept() (net.Conn, error) {
	accepted, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	conn := &headerConn{Conn: accepted}
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.open) >= p.limit && !p.closed {
		p.closeIdle()
	}
	if p.closed {
		conn.Close()
		return nil, net.ErrClosed
	}
	p.open[conn] = p.idle.PushBack(conn)
	return conn, nil
}

// The caller holds mu.
func (p *limitListener) closeIdle() {
	longest := p.idle.Front()
	if longest == nil {
		p.log.Warn("connection limit reached, none is idle: new connections wait",
			zap.Stringer("addr", p.Addr()), zap.Int("connections", p.limit))
		p.changed.Wait()
		return
	}
	p.dropped++
	p.log.Warn("connection limit reached: closing the longest idle connections",
		zap.Stringer("addr", p.Addr()), zap.Int("connections", p.limit), zap.Uint64("closed_since_start", p.dropped))
	conn := p.idle.Remove(longest).(net.Conn)
	delete(p.open, conn)
	conn.Close()
}

// trackState is the http.Server's ConnState.
func (p *limitListener) trackState(conn net.Conn, state http.ConnState) {
	conn.(*headerConn).setState(state)
	p.mu.Lock()
	defer p.mu.Unlock()
	e, ours := p.open[conn]
	if !ours {
		return // closed by closeIdle
	}
	if e != nil {
		p.idle.Remove(e)
	}
	switch state {
	case http.StateNew, http.StateIdle:
		p.open[conn] = p.idle.PushBack(conn)
	case http.StateActive:
		p.open[conn] = nil
	case http.StateClosed, http.StateHijacked: // the handler closes it at once
		delete(p.open, conn)
	}
	p.changed.Signal()
}

// Close implements net.Listener.
func (p *limitListener) Close() error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.changed.Broadcast()
	return p.Listener.Close()
}

// A headerConn fails a request whose header goes on after maxHeaderLines. net/http
// bounds only the bytes of a header, but a short line takes many times its size in
// memory.
type headerConn struct {
	net.Conn
	active atomic.Bool  // the header of the present request has been read
	lines  atomic.Int64 // read since the connection became idle
}

var errHeaderLines = errors.New("the request header has too many lines")

func (c *headerConn) setState(state http.ConnState) {
	c.active.Store(state == http.StateActive)
	c.lines.Store(0)
}

// Read checks the limit only before it reads, because the read that completes a
// header may also return lines of the body.
func (c *headerConn) Read(p []byte) (int, error) {
	if c.active.Load() {
		return c.Conn.Read(p)
	}
	if c.lines.Load() > maxHeaderLines {
		return 0, errHeaderLines
	}
	n, err := c.Conn.Read(p)
	c.lines.Add(int64(bytes.Count(p[:n], []byte("\n"))))
	return n, err
}

// CloseWrite lets net/http deliver a response before it closes a connection with
// unread input.
func (c *headerConn) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		return tcp.CloseWrite()
	}
	return nil
}

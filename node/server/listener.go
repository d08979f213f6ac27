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

// A limitListener limits the number of open connections. At the limit, a new
// connection evicts the one that has been idle longest, or waits if none is
// idle.
type limitListener struct {
	net.Listener
	limit int
	log   *zap.Logger

	mu      sync.Mutex
	changed sync.Cond                  // signaled when a connection changes state or the listener closes
	open    map[net.Conn]*list.Element // the connection's element in idle; nil during a request
	idle    list.List                  // elements are net.Conn, longest idle first
	dropped uint64
	closed  bool
}

func newLimitListener(inner net.Listener, limit int, log *zap.Logger) *limitListener {
	l := &limitListener{Listener: inner, limit: limit, log: transport.Sampled(log, 1), open: make(map[net.Conn]*list.Element)}
	l.changed.L = &l.mu
	return l
}

// Accept implements net.Listener.
func (l *limitListener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	conn := &headerConn{Conn: accepted}
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.open) >= l.limit && !l.closed {
		l.closeIdle()
	}
	if l.closed {
		conn.Close()
		return nil, net.ErrClosed
	}
	l.open[conn] = l.idle.PushBack(conn)
	return conn, nil
}

// closeIdle closes the connection that has been idle longest, or waits for a
// change if none is idle. l.mu must be held.
func (l *limitListener) closeIdle() {
	longest := l.idle.Front()
	if longest == nil {
		l.log.Warn("connection limit reached and no connection is idle; new connections must wait",
			zap.Stringer("addr", l.Addr()), zap.Int("connections", l.limit))
		l.changed.Wait()
		return
	}
	l.dropped++
	l.log.Warn("connection limit reached: closing the longest idle connections",
		zap.Stringer("addr", l.Addr()), zap.Int("connections", l.limit), zap.Uint64("closed_since_start", l.dropped))
	conn := l.idle.Remove(longest).(net.Conn)
	delete(l.open, conn)
	conn.Close()
}

// trackState is the callback for http.Server.ConnState.
func (l *limitListener) trackState(conn net.Conn, state http.ConnState) {
	conn.(*headerConn).setState(state)
	l.mu.Lock()
	defer l.mu.Unlock()
	e, ours := l.open[conn]
	if !ours {
		return // closed by closeIdle
	}
	if e != nil {
		l.idle.Remove(e)
	}
	switch state {
	case http.StateNew, http.StateIdle:
		l.open[conn] = l.idle.PushBack(conn)
	case http.StateActive:
		l.open[conn] = nil
	case http.StateClosed, http.StateHijacked: // handlers close hijacked connections immediately
		delete(l.open, conn)
	}
	l.changed.Signal()
}

// Close implements net.Listener.
func (l *limitListener) Close() error {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.changed.Broadcast()
	return l.Listener.Close()
}

// A headerConn rejects a request whose header has more than maxHeaderLines
// lines. net/http limits only the size of a header in bytes, but once parsed, a
// short line takes many times its size in memory.
type headerConn struct {
	net.Conn
	active atomic.Bool  // the header of the current request has been read
	lines  atomic.Int64 // lines read since the connection became idle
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
	if tcp, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return tcp.CloseWrite()
	}
	return nil
}

package transport_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"hearsay/gossip/clonecheck"
	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

const (
	segmentSize = 1400
	sendBuffer  = 64 // segments
)

// A link connects transports in the virtual time of a synctest bubble. Its connections behave like
// TCP: Write returns once the data is in a buffer, and data that arrives at a closed connection
// resets it. It carries no UDP.
type link struct {
	rate  int           // bytes per second of each connection and direction
	delay time.Duration // one way, including the queues of other traffic
	added atomic.Int64  // nanoseconds that a test adds to delay while the nodes run

	mu    sync.Mutex
	nodes map[string]*transport.Transport // by address
}

func (l *link) oneWay() time.Duration { return l.delay + time.Duration(l.added.Load()) }

// open starts a node with the default timeouts.
func (l *link) open(t *testing.T, id store.NodeID, change func(*transport.Config), seeds ...string) *node {
	t.Helper()
	cfg := transport.Config{
		Cluster: "c", ID: id, Name: "name-" + string(id), Region: "here", Bind: "127.0.0.1:0", Seeds: seeds,
		BootHistory: clonecheck.History{Cluster: 1}, Log: zap.NewNop(),
	}
	loadChunks(&cfg)
	change(&cfg)
	in := newInbox()
	tr, err := transport.OpenWith(cfg, in, l)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		tr.Close()
		synctest.Sleep(time.Minute) // in which memberlist's goroutines and the connections end
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.nodes == nil {
		l.nodes = make(map[string]*transport.Transport)
	}
	l.nodes[tr.Addr()] = tr
	return &node{Transport: tr, inbox: in, id: id}
}

// pair opens nodes a and b, and waits until both streams are up.
func (l *link) pair(t *testing.T, change func(*transport.Config)) (a, b *node) {
	t.Helper()
	a = l.open(t, "a", change)
	b = l.open(t, "b", change, a.Addr())
	a.awaitUp(t, "b")
	b.awaitUp(t, "a")
	return a, b
}

// DialContext connects to the node at addr, which takes one round trip.
func (l *link) DialContext(ctx context.Context, _, addr string) (net.Conn, error) {
	select {
	case <-time.After(2 * l.oneWay()):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	l.mu.Lock()
	to := l.nodes[addr]
	l.mu.Unlock()
	if to == nil {
		return nil, errors.New("connection refused")
	}
	near, far := new(linkConn), new(linkConn)
	reset := func() {
		near.Close()
		far.Close()
	}
	near.out, far.Conn = l.carry(reset)
	far.out, near.Conn = l.carry(reset)
	time.AfterFunc(l.oneWay(), func() { transport.Accept(to, far) })
	return near, nil
}

// carry returns the two ends of one direction of a connection.
func (l *link) carry(reset func()) (sender, receiver net.Conn) {
	type segment struct {
		data    []byte // empty at the end of the stream
		arrival time.Time
	}
	sender, entry := net.Pipe()
	exit, receiver := net.Pipe()
	segments := make(chan segment, sendBuffer)
	go func() {
		defer close(segments)
		var busyUntil time.Time
		for {
			data := make([]byte, segmentSize)
			n, err := entry.Read(data)
			wait := max(0, time.Until(busyUntil)) + time.Duration(n)*time.Second/time.Duration(l.rate)
			busyUntil = time.Now().Add(wait)
			segments <- segment{data: data[:n], arrival: busyUntil.Add(l.oneWay())}
			if err != nil {
				return
			}
		}
	}()
	go func() {
		defer exit.Close()
		for s := range segments {
			<-time.After(time.Until(s.arrival))
			if len(s.data) == 0 {
				continue
			}
			if _, err := exit.Write(s.data); err != nil {
				reset()
			}
		}
	}()
	return sender, receiver
}

// A linkConn is one end of a connection over a link.
type linkConn struct {
	net.Conn // the inbound direction
	out      net.Conn
}

func (c *linkConn) Write(p []byte) (int, error)        { return c.out.Write(p) }
func (c *linkConn) CloseWrite() error                  { return c.out.Close() }
func (c *linkConn) Close() error                       { return errors.Join(c.Conn.Close(), c.out.Close()) }
func (c *linkConn) RemoteAddr() net.Addr               { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (c *linkConn) SetWriteDeadline(t time.Time) error { return c.out.SetWriteDeadline(t) }

func (c *linkConn) SetDeadline(t time.Time) error {
	_ = c.out.SetDeadline(t) // fails after CloseWrite
	return c.Conn.SetDeadline(t)
}

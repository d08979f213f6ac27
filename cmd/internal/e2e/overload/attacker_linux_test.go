package overload

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// lifetime is the time after which an attacker replaces a connection. An attacker that does not
// read cannot see an orderly close, which waits behind the unread data.
const lifetime = 90 * time.Second

// An attack keeps opening connections, and misbehaves on each in the same way.
type attack struct {
	name   string
	ports  []port   // each connection picks one; the default is the client port
	tokens []string // each connection picks one; none for an unauthenticated client
	conns  int      // most connections at a time
	rate   float64  // most new connections per second, which bounds the use of processors and disks
	play   tactic
}

// run attacks n until ctx ends.
func (a attack) run(ctx context.Context, n *node) *tally {
	result := &tally{statuses: map[int]int{}}
	slots := make(chan struct{}, a.conns)
	var all sync.WaitGroup
	interval := time.Duration(float64(time.Second) / a.rate / *pace)
	every(ctx, interval, func() {
		select {
		case slots <- struct{}{}:
			all.Go(func() {
				a.connect(ctx, n, result)
				<-slots
			})
		case <-ctx.Done():
		}
	})
	all.Wait()
	return result
}

// connect plays the tactic on one connection.
func (a attack) connect(ctx context.Context, n *node, result *tally) {
	ctx, cancel := context.WithTimeout(ctx, lifetime)
	defer cancel()
	dialer := net.Dialer{Control: shrinkBuffers}
	raw, err := dialer.DialContext(ctx, "tcp", n.addrs[pick(a.ports, api)])
	if err != nil {
		return
	}
	c := &conn{TCPConn: raw.(*net.TCPConn), ctx: ctx, token: pick(a.tokens, ""), tally: result}
	_ = c.SetLinger(0) // frees the local port at once
	context.AfterFunc(ctx, func() { c.Close() })
	c.tls = tls.Client(c, &tls.Config{
		InsecureSkipVerify: true,
		CurvePreferences:   []tls.CurveID{tls.X25519}, // the least work for the attacker
		KeyLogWriter:       &c.secret,
	})

	result.update(func() {
		result.opened++
		result.open++
		result.peak = max(result.peak, result.open)
	})
	err = a.play(c)
	result.update(func() {
		result.open--
		if err != nil && ctx.Err() == nil {
			result.dropped++
		}
	})
}

// pick returns a random element of from, or fallback if there is none.
func pick[T any](from []T, fallback T) T {
	if len(from) == 0 {
		return fallback
	}
	return from[rand.IntN(len(from))]
}

// shrinkBuffers keeps unread data on the node's side of a connection.
func shrinkBuffers(_, _ string, raw syscall.RawConn) error {
	var setErr error
	err := raw.Control(func(fd uintptr) {
		setErr = errors.Join(
			unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 8<<10),
			unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF, 1<<20),
		)
	})
	return errors.Join(err, setErr)
}

// A tally is what an attack has achieved.
type tally struct {
	mu                 sync.Mutex
	opened, open, peak int         // connections
	dropped            int         // connections that the node ended before the attacker was done
	sent               int64       // bytes
	statuses           map[int]int // of the first response on each connection
}

func (t *tally) update(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
}

// A conn is an attacker's connection. It is closed when ctx ends.
type conn struct {
	*net.TCPConn
	ctx    context.Context
	tls    *tls.Conn // shakes hands on its first use
	secret trafficSecret
	token  string
	tally  *tally
}

func (c *conn) Write(p []byte) (int, error) {
	n, err := c.TCPConn.Write(p)
	c.tally.update(func() { c.tally.sent += int64(n) })
	return n, err
}

// ask sends the texts, and reads only the status of the response, which may come before all is
// sent.
func (c *conn) ask(texts ...string) error {
	go func() { _ = write(c.tls, texts...) }() // the read fails too
	return c.readStatus()
}

func (c *conn) readStatus() error {
	var status int
	if _, err := fmt.Fscanf(c.tls, "HTTP/1.1 %d", &status); err != nil {
		return err
	}
	c.tally.update(func() { c.tally.statuses[status]++ })
	return nil
}

// repeat calls step once a second until it fails or the connection's time is up.
func (c *conn) repeat(step func() error) error {
	for {
		if err := step(); err != nil {
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-c.ctx.Done():
			return nil
		}
	}
}

// hold waits, without reading, until the node ends the connection.
func hold(c *conn) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	return c.repeat(func() error {
		var ended int
		err := raw.Control(func(fd uintptr) {
			ended, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0) // the next step tries again
		})
		if ended > 0 {
			return io.EOF
		}
		return err
	})
}

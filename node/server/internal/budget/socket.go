package budget

import (
	"net"
	"sync"
	"syscall"
	"time"
)

const (
	// maxUnsent is how much of a response the kernel accepts beyond what it can send at once. By
	// default it would take 4 MiB for a client that does not read.
	maxUnsent = 16 << 10
	// freeSendBytes is how much unacknowledged data a socket may hold without a charge.
	freeSendBytes = 128 << 10
	// checkBytes is the least that passes through a buffer between two checks of its size.
	checkBytes = 16 << 10
	// acceptDelay is how long the kernel keeps a silent connection out of the pending set.
	acceptDelay = 3 * time.Second
	// flushPoll is the longest time between two checks for the data of a closed socket.
	flushPoll = 100 * time.Millisecond
)

// DeferAccept makes l accept a connection only when its first bytes have arrived, or after
// acceptDelay. A client that is slow to begin would otherwise look like a part of a silent flood
// from its address. It works only for TCP on Linux.
func DeferAccept(l net.Listener) {
	if tcp, ok := l.(*net.TCPListener); ok {
		control(tcp, deferAccept)
	}
}

// A socket is a TCP connection whose buffers in the kernel are limited or charged. They count
// towards the memory limit of a container like the heap.
type socket struct {
	*net.TCPConn
	conn      *Conn
	firstRead sync.Once
	closeOnce sync.Once
	in, out   kernelBuffer // only Read uses in, and only Write uses out
}

// A kernelBuffer is one of the two buffers of a socket, which the kernel enlarges to megabytes for
// a fast transfer.
type kernelBuffer struct {
	size      func(fd int) (int, error)
	setSize   func(*net.TCPConn, int) error
	charged   int // the size up to which the buffer is accounted for
	unchecked int // bytes since the last check
	slack     int // by how much charged exceeded the size at that check
}

// Meter wraps the connection that was passed to Accept, so that c also accounts for its buffers in
// the kernel. Closing the result releases c.
func (c *Conn) Meter(accepted net.Conn) net.Conn {
	tcp, ok := accepted.(*net.TCPConn)
	if !ok {
		return &plainSocket{Conn: accepted, conn: c}
	}
	s := &socket{TCPConn: tcp, conn: c}
	control(s, limitUnsent)
	s.in = kernelBuffer{size: receiveBuffer, setSize: (*net.TCPConn).SetReadBuffer, charged: control(s, receiveBuffer)}
	s.out = kernelBuffer{size: unacknowledged, setSize: (*net.TCPConn).SetWriteBuffer, charged: freeSendBytes}
	return s
}

// control returns the result of f for the socket's descriptor, or 0 if the socket is closed or does
// not support the call.
func control(s syscall.Conn, f func(fd int) (int, error)) (result int) {
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { result, _ = f(int(fd)) })
	}
	return max(result, 0)
}

// peek returns 1 if data is waiting to be read. Go's sockets do not block.
func peek(fd int) (int, error) {
	n, _, err := syscall.Recvfrom(fd, make([]byte, 1), syscall.MSG_PEEK)
	return n, err
}

func receiveBuffer(fd int) (int, error) {
	return syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_RCVBUF)
}

func (s *socket) Read(p []byte) (int, error) {
	n, err := s.TCPConn.Read(p)
	if n > 0 {
		s.firstRead.Do(s.conn.MarkRead)
	}
	s.check(&s.in, n)
	return n, err
}

func (s *socket) Write(p []byte) (int, error) {
	n, err := s.TCPConn.Write(p)
	s.check(&s.out, n)
	return n, err
}

// check charges for the growth of a buffer through which n more bytes have passed. If that does not
// fit, it sets the buffer to its old size, which also stops the kernel from enlarging it.
func (s *socket) check(buf *kernelBuffer, n int) {
	buf.unchecked += n
	if buf.unchecked < max(checkBytes, buf.slack) {
		return
	}
	buf.unchecked = 0
	size := control(s, buf.size)
	buf.slack = buf.charged - size
	switch {
	case size <= buf.charged:
	case s.conn.chargeBuffer(int64(size - buf.charged)):
		buf.charged = size
	default:
		_ = buf.setSize(s.TCPConn, buf.charged/2) // Linux doubles the value; fails only if the socket is closed
	}
}

// maxBuffers returns the bytes by which the kernel may enlarge all buffers together. They get only
// an eighth as much as reservations, because they merely make transfers faster.
func (b *Budget) maxBuffers() int64 { return b.memory.size / 8 }

// chargeBuffer charges bytes for the life of c, and reports whether they were free.
func (c *Conn) chargeBuffer(bytes int64) bool {
	b := c.budget
	if b.buffers.Add(bytes) > b.maxBuffers() {
		b.buffers.Add(-bytes)
		return false
	}
	c.buffer.Add(bytes)
	return true
}

// Close does not block. If the client has not taken all data yet, the socket stays open and charged
// for up to MaxPause, because the kernel would keep that data for minutes without any token being
// charged.
func (s *socket) Close() error {
	s.closeOnce.Do(func() {
		if control(s, unacknowledged) == 0 {
			s.TCPConn.Close()
			s.conn.Release()
			return
		}
		_ = s.CloseWrite()
		_ = s.SetDeadline(time.Now())
		go s.closeWhenSent()
	})
	return nil
}

func (s *socket) closeWhenSent() {
	defer s.conn.Release()
	_ = Reserve(s.conn.ctx, 0) // the response has left the heap; fails only if the request has ended
	start := time.Now()
	for control(s, unacknowledged) > 0 {
		if time.Since(start) >= MaxPause || s.conn.ctx.Err() != nil {
			reset(s.TCPConn)
			return
		}
		select {
		case <-time.After(min(time.Since(start)+time.Millisecond, flushPoll)):
		case <-s.conn.ctx.Done():
		}
	}
	s.TCPConn.Close()
}

// reset closes conn, and discards what the kernel has not sent.
func reset(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // fails only if conn is closed
	}
	conn.Close()
}

// A plainSocket is a connection other than TCP, such as that to a parent process.
type plainSocket struct {
	net.Conn
	conn *Conn
}

func (s *plainSocket) Close() error {
	defer s.conn.Release()
	return s.Conn.Close()
}

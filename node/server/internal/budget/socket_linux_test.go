package budget

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"
)

// connect returns the two ends of a real connection, which the token "a" pays for.
func connect(t *testing.T) (client net.Conn, server *socket) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { accepted.Close() })
	c := New(Limits{Conns: maxConns}, zap.NewNop()).Accept(accepted)
	if err := begin(c, "a", 0); err != nil {
		t.Fatal(err)
	}
	return client, c.Meter(accepted).(*socket)
}

// A closed socket stays charged until the client has read the rest of its response, or its token is
// revoked.
func TestUnreadResponseInTheKernel(t *testing.T) {
	for _, revoked := range []bool{false, true} {
		client, server := connect(t)
		written := 0
		for control(server, unacknowledged) == 0 {
			_ = server.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
			n, _ := server.Write(make([]byte, 8*mib))
			written += n
		}
		if n := control(server, unacknowledged); n > 2*freeSendBytes {
			t.Errorf("the kernel holds %d bytes, want only a few segments", n)
		}
		server.Close()
		b := server.conn.budget
		if b.Stats("a").Used["a"] == 0 {
			t.Error("nobody pays for the closed connection")
		}
		if revoked {
			b.Revoke("a")
			for control(server, receiveBuffer) > 0 { // until the descriptor is closed
				<-time.After(time.Millisecond)
			}
		}
		n, err := io.Copy(io.Discard, client)
		if reset := errors.Is(err, syscall.ECONNRESET); reset != revoked {
			t.Errorf("revoked is %v, and the client's read ends with %v", revoked, err)
		}
		if truncated := int(n) != written; truncated != revoked {
			t.Errorf("revoked is %v, and the client reads %d of %d bytes", revoked, n, written)
		}
		<-server.conn.Context().Done()
	}
}

func TestReceiveBufferIsChargedOrFixed(t *testing.T) {
	for _, full := range []bool{false, true} {
		client, server := connect(t)
		c := server.conn
		initial := server.in.charged
		if full && !c.chargeBuffer(c.budget.maxBuffers()) {
			t.Fatal("buffers do not get their eighth")
		}
		before := c.buffer.Load()
		_ = server.SetReadBuffer(initial)         // Linux doubles it, as it would for a fast sender
		go client.Write(make([]byte, checkBytes)) //nolint:errcheck // the read would fail too
		if _, err := io.ReadFull(server, make([]byte, checkBytes)); err != nil {
			t.Fatal(err)
		}
		grown := int64(control(server, receiveBuffer) - initial)
		if charged := c.buffer.Load() - before; grown != charged {
			t.Errorf("full is %v: the buffer has grown by %d bytes, and %d are charged", full, grown, charged)
		}
		if (grown == 0) != full {
			t.Errorf("full is %v: the buffer has grown by %d bytes, want growth only if the budget has room", full, grown)
		}
	}
}

func TestSilentConnectionWaitsInTheKernel(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	DeferAccept(l)
	var last net.Conn
	for range 2 {
		if last, err = net.Dial("tcp", l.Addr().String()); err != nil {
			t.Fatal(err)
		}
		defer last.Close()
	}
	if _, err := last.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	first, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if first.RemoteAddr().String() != last.LocalAddr().String() {
		t.Error("the silent connection is accepted first")
	}
	if got := newPendingConn(first).stage; got != unread {
		t.Errorf("the end with unread data is at stage %d, want unread", got)
	}
	if got := newPendingConn(last).stage; got != silent {
		t.Errorf("the end that has received nothing is at stage %d, want silent", got)
	}
}

// Without the limit on unsent data, the send buffer fills as it does for a client that stops
// acknowledging.
func TestSendBufferIsChargedOrFixed(t *testing.T) {
	for _, full := range []bool{false, true} {
		_, server := connect(t)
		control(server, func(fd int) (int, error) {
			return 0, unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, 1<<30)
		})
		c := server.conn
		if full {
			c.chargeBuffer(c.budget.maxBuffers())
		}
		before := c.buffer.Load()
		var err error
		for err == nil {
			_ = server.SetWriteDeadline(time.Now().Add(100 * time.Millisecond))
			_, err = server.Write(make([]byte, checkBytes))
		}
		const segment = 64 << 10
		const unnoticed = segment + checkBytes // what can be added between two checks
		held := int64(control(server, unacknowledged))
		if charged := c.buffer.Load() - before; held > freeSendBytes+charged+unnoticed {
			t.Errorf("full is %v: the kernel holds %d bytes, and %d are charged", full, held, charged)
		}
	}
}

func TestClosedSocketIsReleased(t *testing.T) {
	_, server := connect(t)
	server.Close()
	if used := server.conn.budget.Stats("a").Used["a"]; used != 0 {
		t.Errorf("the token still holds %v of the budget", used)
	}
}

func TestTimeInTheKernelsQueueIsKnown(t *testing.T) {
	const queued = 50 * time.Millisecond
	before := time.Now()
	client, server := connect(t)
	after := time.Now()
	<-time.After(queued)
	if _, err := client.Write([]byte("x")); err != nil { // a client cannot make itself look newer
		t.Fatal(err)
	}
	const tick = 20 * time.Millisecond // more than the resolution of the kernel's clock
	asked := time.Now()
	got := connectedAt(server.TCPConn)
	if got.Before(before.Add(-tick)) || got.After(after.Add(tick+time.Since(asked))) {
		t.Errorf("connected at %v, want between %v and %v", got, before, after)
	}
}

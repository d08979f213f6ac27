package server

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// pipes is a listener with in-memory connections, so that time in a synctest
// bubble advances while they block.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.closed) })
	return nil
}

func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// withConnection calls client in a synctest bubble, with a connection to a port
// that responds to each request with reply bytes.
func withConnection(t *testing.T, reply int, client func(t *testing.T, conn net.Conn)) {
	t.Helper()
	withConnections(t, reply, 1, zap.NewNop(), func(t *testing.T, connect func() net.Conn) { client(t, connect()) })
}

// withConnections is like withConnection, but the port has a connection limit,
// and the client opens connections with connect.
func withConnections(t *testing.T, reply, limit int, log *zap.Logger, clients func(t *testing.T, connect func() net.Conn)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := httpServer(keepConn(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, err := io.Copy(io.Discard, r.Body); err != nil {
				return
			}
			if r.URL.Path == "/slow" {
				<-time.After(time.Second)
			}
			_, _ = w.Write(make([]byte, reply)) // the client may be gone
		})), log)
		p := &pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
		ended := serveHTTP(s, newLimitListener(p, limit, log), "port", nil)
		var conns []net.Conn
		defer func() {
			for _, conn := range conns {
				conn.Close()
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
			<-ended
		}()
		clients(t, func() net.Conn {
			near, far := net.Pipe()
			conns = append(conns, near)
			p.conns <- far
			return near
		})
	})
}

func send(t *testing.T, conn net.Conn, text string) {
	t.Helper()
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatalf("send %.20q: %v", text, err)
	}
}

// awaitAnswer reads a response, which must have status 200.
func awaitAnswer(t *testing.T, r *bufio.Reader) {
	t.Helper()
	res, err := http.ReadResponse(r, nil)
	if err != nil {
		t.Fatalf("read answer: %v", err)
	}
	if _, err := io.Copy(io.Discard, res.Body); err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("answer %d (%v), want 200", res.StatusCode, err)
	}
}

// wantClosed checks that conn is closed at begun plus limit.
func wantClosed(t *testing.T, conn net.Conn, begun time.Time, limit time.Duration) {
	t.Helper()
	if _, err := io.Copy(io.Discard, conn); err != nil && !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("wait for the close: %v", err)
	}
	if took := time.Since(begun); took != limit {
		t.Errorf("closed after %v, want %v", took, limit)
	}
}

const post = "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n"

// The largest value can be uploaded at 1 Mbit/s.
func TestSlowUpload(t *testing.T) {
	withConnection(t, 1, func(t *testing.T, conn net.Conn) {
		const size, perSecond = 25 << 20, 1_000_000 / 8
		send(t, conn, fmt.Sprintf(post, size))
		second := make([]byte, perSecond)
		for left := size; left > 0; left -= perSecond {
			<-time.After(time.Second)
			send(t, conn, string(second[:min(left, perSecond)]))
		}
		awaitAnswer(t, bufio.NewReader(conn))
	})
}

func TestStalledClientIsCutOff(t *testing.T) {
	tests := []struct {
		name  string
		sent  string
		limit time.Duration
	}{
		{"says nothing", "", headerTimeout},
		{"in the header", "GET / HTTP/1.1\r\nHost:", headerTimeout},
		{"in the body", fmt.Sprintf(post, 10) + "123456789", requestTimeout},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withConnection(t, 1, func(t *testing.T, conn net.Conn) {
				begun := time.Now()
				send(t, conn, tt.sent)
				wantClosed(t, conn, begun, tt.limit)
			})
		})
	}
}

// A client that sends single bytes is cut off like one that stalls.
func TestTricklingClientIsCutOff(t *testing.T) {
	withConnection(t, 1, func(t *testing.T, conn net.Conn) {
		begun := time.Now()
		send(t, conn, fmt.Sprintf(post, 1<<20))
		for {
			<-time.After(time.Second)
			if _, err := conn.Write([]byte(".")); err != nil {
				break
			}
		}
		if took, limit := time.Since(begun), requestTimeout+time.Second; took > limit {
			t.Errorf("a byte a second was taken for %v, want %v at the most", took, limit)
		}
	})
}

// A new connection replaces the longest idle one. A connection without any
// request counts as idle.
func TestIdleConnectionIsClosedForANewOne(t *testing.T) {
	core, logged := observer.New(zap.WarnLevel)
	withConnections(t, 1, 3, zap.New(core), func(t *testing.T, connect func() net.Conn) {
		ask := func(conn net.Conn) {
			t.Helper()
			send(t, conn, fmt.Sprintf(post, 0))
			awaitAnswer(t, bufio.NewReader(conn))
			synctest.Wait()
		}
		first, second, silent := connect(), connect(), connect()
		ask(first)
		ask(second)
		ask(first)
		for _, idle := range []net.Conn{silent, second, first} {
			ask(connect())
			wantClosed(t, idle, time.Now(), 0)
		}
		if n := logged.Len(); n != 1 {
			t.Errorf("%d connections closed within a minute leave %d lines in the log, want 1", 3, n)
		}
		<-time.After(time.Minute)
		ask(connect())
		if all := logged.All(); len(all) != 2 || all[1].ContextMap()["closed_since_start"] != uint64(4) {
			t.Errorf("a minute later the log has %v, want a second line that counts 4", all)
		}
	})
}

// A connection whose request is being served is kept, and a new one waits.
func TestBusyConnectionKeepsItsPlace(t *testing.T) {
	withConnections(t, 1, 1, zap.NewNop(), func(t *testing.T, connect func() net.Conn) {
		busy := connect()
		send(t, busy, "POST /slow HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n\r\n1")
		synctest.Wait()
		next := connect()
		answered := make(chan struct{})
		go func() {
			defer close(answered)
			send(t, next, fmt.Sprintf(post, 0))
			awaitAnswer(t, bufio.NewReader(next))
		}()
		synctest.Wait()
		select {
		case <-answered:
			t.Error("a connection beyond the bound is answered, want it to wait")
		default:
		}
		awaitAnswer(t, bufio.NewReader(busy))
		<-answered
	})
}

// An unfinished upload is closed for a new connection, but only after the idle connections.
func TestSlowUploadMakesRoom(t *testing.T) {
	withConnections(t, 1, 2, zap.NewNop(), func(t *testing.T, connect func() net.Conn) {
		upload := func() net.Conn {
			conn := connect()
			send(t, conn, fmt.Sprintf(post, 2)+"1")
			synctest.Wait()
			return conn
		}
		oldest, idle := upload(), upload()
		send(t, idle, "2")
		awaitAnswer(t, bufio.NewReader(idle))
		synctest.Wait()
		kept := upload()
		wantClosed(t, idle, time.Now(), 0)
		upload()
		wantClosed(t, oldest, time.Now(), 0)
		send(t, kept, "2")
		awaitAnswer(t, bufio.NewReader(kept))
	})
}

// A flood of unfinished requests displaces only itself, and leaves a new client time for its request.
func TestFloodDisplacesItself(t *testing.T) {
	const limit = 16
	withConnections(t, 1, limit, zap.NewNop(), func(t *testing.T, connect func() net.Conn) {
		ask := func(conn net.Conn) {
			t.Helper()
			send(t, conn, fmt.Sprintf(post, 0))
			awaitAnswer(t, bufio.NewReader(conn))
			synctest.Wait()
		}
		flood := func(n int) {
			for range n {
				send(t, connect(), "GET / HTTP/1.1\r\nHost:")
			}
		}
		var clients []net.Conn
		for range limit {
			clients = append(clients, connect())
			ask(clients[len(clients)-1])
		}
		flood(10 * limit)
		late := connect()
		flood(limit / 4)
		for _, conn := range append(clients[limit/4+1:], late) {
			ask(conn)
		}
	})
}

// A client that does not read its response is cut off.
func TestUnreadAnswerIsCutOff(t *testing.T) {
	withConnection(t, 1<<20, func(t *testing.T, conn net.Conn) {
		send(t, conn, fmt.Sprintf(post, 0))
		<-time.After(requestTimeout)
		synctest.Wait()
		if _, err := http.ReadResponse(bufio.NewReader(conn), nil); err == nil {
			t.Errorf("the answer still comes after %v", requestTimeout)
		}
	})
}

// An idle connection outlives the 5 s after which workerd closes it, but is
// closed in the end.
func TestIdleConnection(t *testing.T) {
	withConnection(t, 1, func(t *testing.T, conn net.Conn) {
		r := bufio.NewReader(conn)
		for _, rest := range []time.Duration{0, 5 * time.Second, idleTimeout - time.Second} {
			<-time.After(rest)
			send(t, conn, fmt.Sprintf(post, 0))
			awaitAnswer(t, r)
		}
		wantClosed(t, conn, time.Now(), idleTimeout)
	})
}

// The headers of all connections have to fit into memory together, also while they are unfinished.
func TestLargeHeaderIsRejected(t *testing.T) {
	var fields strings.Builder
	for i := 0; fields.Len() < 16<<10; i++ {
		fmt.Fprintf(&fields, "%x:\n", i) // each takes about 20 times its size in memory
	}
	for name, unfinished := range map[string]string{"one long field": "X: " + strings.Repeat("a", 64<<10), "many fields": fields.String()} {
		t.Run(name, func(t *testing.T) {
			withConnection(t, 1, func(t *testing.T, conn net.Conn) {
				go io.WriteString(conn, "GET / HTTP/1.1\r\nHost: h\r\n"+unfinished) //nolint:errcheck // the server hangs up
				begun := time.Now()
				res, err := http.ReadResponse(bufio.NewReader(conn), nil)
				if err != nil || res.StatusCode/100 != 4 || time.Since(begun) >= headerTimeout {
					t.Errorf("the response is %v, %v; want a rejection before the header times out", res, err)
				}
				<-time.After(time.Second) // net/http lingers before it closes
			})
		})
	}
}

// The limits on a header apply to each request, and not to its body.
func TestHeaderAtItsLimits(t *testing.T) {
	withConnection(t, 1, func(t *testing.T, conn net.Conn) {
		body, responses := strings.Repeat("\n", 64<<10), bufio.NewReader(conn)
		large := strings.Repeat("X: "+strings.Repeat("a", 250)+"\r\n", maxHeaderLines-3)
		for _, fields := range []string{large, "", large} {
			send(t, conn, fmt.Sprintf("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n%s\r\n%s", len(body), fields, body))
			awaitAnswer(t, responses)
		}
	})
}

// A stuckConn is a connection whose Close waits until release is closed.
type stuckConn struct {
	net.Conn
	release <-chan struct{}
}

func (c stuckConn) Close() error {
	<-c.release
	return c.Conn.Close()
}

// Accept does not wait for evicted connections to close, unless too many of them are closing.
func TestEvictionDoesNotDelayAccept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, closing = 64, 4
		p, release := &pipes{conns: make(chan net.Conn, 2*limit), closed: make(chan struct{})}, make(chan struct{})
		for range cap(p.conns) {
			conn, _ := net.Pipe()
			p.conns <- stuckConn{conn, release}
		}
		l, accepted := newLimitListener(p, limit, zap.NewNop()), make(chan net.Conn, cap(p.conns))
		go func() {
			for range cap(accepted) {
				conn, _ := l.Accept() // fails only after Close
				accepted <- conn
			}
		}()
		synctest.Wait()
		if len(accepted) != limit+closing {
			t.Errorf("accepted %d connections while none can be closed, want %d", len(accepted), limit+closing)
		}
		close(release)
		synctest.Wait()
		if len(accepted) != cap(accepted) {
			t.Errorf("accepted %d connections, want all %d", len(accepted), cap(accepted))
		}
	})
}

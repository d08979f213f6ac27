package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"hearsay/node/server/auth"
	"hearsay/node/server/internal/budget"
	"hearsay/node/testsupport/bubble"
)

// pipes is a listener with in-memory connections, so that time in a synctest bubble advances while
// they block.
type pipes struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newPipes(backlog int) *pipes {
	return &pipes{conns: make(chan net.Conn, backlog), closed: make(chan struct{})}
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

// withConnection calls client in a synctest bubble, with a connection to a port that responds to
// each request with replyBytes bytes. A request for /slow takes a minute.
func withConnection(t *testing.T, replyBytes int, client func(t *testing.T, conn net.Conn)) {
	t.Helper()
	withConnections(t, replyBytes, 1024, zap.NewNop(), func(t *testing.T, connect func() net.Conn) { client(t, connect()) })
}

// withConnections is like withConnection, but the port has a connection limit, and the client opens
// connections with connect.
func withConnections(t *testing.T, replyBytes, limit int, log *zap.Logger, clients func(t *testing.T, connect func() net.Conn)) {
	t.Helper()
	bubble.Test(t, func(t *testing.T) {
		b := budget.New(budget.Limits{Conns: limit}, log)
		s := httpServer(admit(b, auth.Port{}, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, err := io.Copy(io.Discard, r.Body); err != nil {
				return
			}
			if r.URL.Path == "/slow" {
				<-time.After(time.Minute)
			}
			_, _ = w.Write(make([]byte, replyBytes)) // the client may be gone
		})), log)
		p := newPipes(0)
		ended := serveHTTP(s, httpListener{Listener: p, budget: b}, "port", nil)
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

// awaitResponse reads a response, which must have status 200.
func awaitResponse(t *testing.T, r *bufio.Reader) {
	t.Helper()
	res, err := http.ReadResponse(r, nil)
	if err != nil {
		t.Fatalf("read response: %v", err)
	}
	if _, err := io.Copy(io.Discard, res.Body); err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("response %d (%v), want 200", res.StatusCode, err)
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
		awaitResponse(t, bufio.NewReader(conn))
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
		{"in the body", fmt.Sprintf(post, 10) + "123456789", budget.Grace + 9*time.Second/budget.MinRate}, // the 9 bytes earn time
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
		if took, limit := time.Since(begun), budget.Grace+2*time.Second; took > limit {
			t.Errorf("a byte a second was taken for %v, want %v at the most", took, limit)
		}
	})
}

// A request waits until the budget allows another connection, and then another request in progress.
// If either takes too long, its client is told to retry, and the requests in progress are not
// disturbed.
func TestRequestWaitsAndIsThenRefused(t *testing.T) {
	for name, descriptors := range map[string]int{"too many connections": 8, "too many requests": 1024} {
		t.Run(name, func(t *testing.T) {
			withConnections(t, 1, descriptors, zap.NewNop(), func(t *testing.T, connect func() net.Conn) {
				const requests = 60 // more than the smallest budget allows at a time
				statuses := make(chan int, requests)
				begun := time.Now()
				for range requests {
					conn := connect()
					go fmt.Fprintf(conn, "POST /slow HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nabc")
					go func() {
						res, err := http.ReadResponse(bufio.NewReader(conn), nil)
						if err != nil {
							t.Errorf("no response: %v", err)
							statuses <- 0
							return
						}
						askedToRetry := res.Header.Get("Retry-After") != "" && time.Since(begun) >= budget.MaxWait/2
						if res.StatusCode != http.StatusOK && !askedToRetry {
							t.Errorf("after %v, the response is %v, want 200, or Retry-After after a wait", time.Since(begun), res)
						}
						statuses <- res.StatusCode
					}()
					synctest.Wait()
				}
				counts := map[int]int{}
				for range requests {
					counts[<-statuses]++
				}
				if got := slices.Sorted(maps.Keys(counts)); !slices.Equal(got, []int{200, 503}) {
					t.Errorf("the statuses are %v, want some 200 and some 503", counts)
				}
			})
		})
	}
}

// A response is delivered at the minimum rate, and cut off below it.
func TestMinimumRateOfResponses(t *testing.T) {
	for rate, delivered := range map[int64]bool{budget.MinRate: true, budget.MinRate * 9 / 10: false} {
		withConnection(t, 4<<20, func(t *testing.T, conn net.Conn) {
			send(t, conn, fmt.Sprintf(post, 0))
			res, err := http.ReadResponse(bufio.NewReader(conn), nil)
			for err == nil {
				<-time.After(time.Second)
				_, err = io.CopyN(io.Discard, res.Body, rate)
			}
			if errors.Is(err, io.EOF) != delivered {
				t.Errorf("at %d bytes per second, the response ends with %v", rate, err)
			}
		})
	}
}

// The connections of a flood of unfinished requests push out only each other. Known clients stay
// connected, and a new one has time for its request.
func TestFloodDisplacesItself(t *testing.T) {
	const limit = 64
	withConnections(t, 1, limit, zap.NewNop(), func(t *testing.T, connect func() net.Conn) {
		ask := func(conn net.Conn) {
			t.Helper()
			send(t, conn, fmt.Sprintf(post, 0))
			awaitResponse(t, bufio.NewReader(conn))
			synctest.Wait()
		}
		flood := func(n int) {
			for range n {
				send(t, connect(), "GET / HTTP/1.1\r\nHost:")
			}
		}
		var clients []net.Conn
		for range limit / 2 {
			clients = append(clients, connect())
			ask(clients[len(clients)-1])
		}
		flood(10 * limit)
		late := connect()
		flood(limit / 8)
		for _, conn := range append(clients, late) {
			ask(conn)
		}
	})
}

// A client that does not read its response is cut off.
func TestUnreadResponseIsCutOff(t *testing.T) {
	withConnection(t, 1<<20, func(t *testing.T, conn net.Conn) {
		send(t, conn, fmt.Sprintf(post, 0))
		<-time.After(budget.Grace)
		synctest.Wait()
		if _, err := http.ReadResponse(bufio.NewReader(conn), nil); err == nil {
			t.Errorf("the response still comes after %v", budget.Grace)
		}
	})
}

// A request leaves nothing to the next one on its connection: neither its share of the budget, nor
// the time that its client has earned by being faster than the minimum rate.
func TestEachRequestStartsAfresh(t *testing.T) {
	withConnection(t, 64<<10, func(t *testing.T, conn net.Conn) {
		responses := bufio.NewReader(conn)
		for range budget.MinBytes / budget.CallBytes { // would use up the budget if each kept its share
			send(t, conn, fmt.Sprintf(post, 0))
			awaitResponse(t, responses)
		}
		send(t, conn, fmt.Sprintf(post, 2))
		for range 2 { // only the body of a request that was admitted can earn time
			<-time.After(budget.Grace/2 + time.Microsecond)
			send(t, conn, ".")
		}
		<-time.After(budget.Grace)
		synctest.Wait()
		if _, err := http.ReadResponse(responses, nil); err == nil {
			t.Errorf("the response still comes after %v", budget.Grace)
		}
	})
}

func TestSheddingInterruptsARequestOfAnotherServer(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		b := budget.New(budget.Limits{}, zap.NewNop())
		written := make(chan error, 1)
		s := &http.Server{Handler: admit(b, auth.Port{}, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, err := w.Write(make([]byte, 1<<20))
			written <- err
		}))}
		defer s.Close()
		p := newPipes(0)
		go s.Serve(p) //nolint:errcheck // it ends with Close
		near, far := net.Pipe()
		p.conns <- far
		send(t, near, fmt.Sprintf(post, 0))
		synctest.Wait()
		b.Revoke(budget.Everyone)
		if err := <-written; err == nil {
			t.Error("the response was written")
		}
	})
}

// An idle connection outlives the 5 s after which workerd closes it, but is closed in the end.
func TestIdleConnection(t *testing.T) {
	withConnection(t, 1, func(t *testing.T, conn net.Conn) {
		r := bufio.NewReader(conn)
		for _, rest := range []time.Duration{0, 5 * time.Second, idleTimeout - time.Second} {
			<-time.After(rest)
			send(t, conn, fmt.Sprintf(post, 0))
			awaitResponse(t, r)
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
				if err != nil {
					t.Fatal(err)
				}
				if res.StatusCode/100 != 4 {
					t.Errorf("the response is %s, want a client error", res.Status)
				}
				if took := time.Since(begun); took >= headerTimeout {
					t.Errorf("the response took %v, want it before the header times out", took)
				}
				<-time.After(time.Second) // net/http lingers before it closes
			})
		})
	}
}

// The limits on a header apply to each request, and not to its body.
func TestHeaderAtItsLimits(t *testing.T) {
	withConnection(t, 1, func(t *testing.T, conn net.Conn) {
		body := strings.Repeat("\n", 64<<10)
		responses := bufio.NewReader(conn)
		large := strings.Repeat("X: "+strings.Repeat("a", 250)+"\r\n", maxHeaderLines-2)
		for _, fields := range []string{large, "", large} {
			send(t, conn, fmt.Sprintf("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n%s\r\n%s", len(body), fields, body))
			awaitResponse(t, responses)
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
	bubble.Test(t, func(t *testing.T) {
		// The pending set has a quarter of the connections, and keeps an eighth of its slots for
		// those that are closing.
		const conns = 256
		const closing = conns / 4 / 8
		const limit = conns/4 - closing
		p := newPipes(2 * limit)
		release := make(chan struct{})
		for range cap(p.conns) {
			conn, _ := net.Pipe()
			p.conns <- stuckConn{conn, release}
		}
		l := httpListener{Listener: p, budget: budget.New(budget.Limits{Bytes: 1 << 30, Conns: conns}, zap.NewNop())}
		accepted := make(chan net.Conn, cap(p.conns))
		go func() {
			for range cap(accepted) {
				conn, _ := l.Accept() // fails only after Close
				accepted <- conn
				go func() {
					_, _ = io.Copy(io.Discard, conn)
					conn.Close()
				}()
				t.Cleanup(func() { conn.Close() })
			}
		}()
		<-time.After(headerTimeout) // long enough for the pending set to evict its connections
		if len(accepted) != limit+closing {
			t.Errorf("accepted %d connections while none can be closed, want %d", len(accepted), limit+closing)
		}
		close(release)
		<-time.After(headerTimeout)
		if len(accepted) != cap(accepted) {
			t.Errorf("accepted %d connections, want all %d", len(accepted), cap(accepted))
		}
	})
}

func TestHeaderIsTrimmed(t *testing.T) {
	r := httptest.NewRequest("GET", "/", nil)
	r.Header.Set("Range", "bytes=0-0,1-1")
	r.Trailer = http.Header{"A": nil}
	trimHeader(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), r)
	if r.Trailer != nil || len(r.Header) > 0 {
		t.Errorf("the header %v and the trailer %v remain", r.Header, r.Trailer)
	}
}

func TestHeaderLinesAreCounted(t *testing.T) {
	for lines, want := range map[int]int{maxHeaderLines: http.StatusOK, maxHeaderLines + 1: http.StatusRequestHeaderFieldsTooLarge} {
		withConnection(t, 1, func(t *testing.T, conn net.Conn) {
			send(t, conn, "GET / HTTP/1.1\r\nHost: h\r\n"+strings.Repeat("X: a\r\n", lines-1)+"\r\n")
			res, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil {
				t.Fatal(err)
			}
			if res.StatusCode != want {
				t.Errorf("%d lines: status %d, want %d", lines, res.StatusCode, want)
			}
			<-time.After(time.Second) // net/http lingers before it closes
		})
	}
}

// Proxies and browsers open connections in advance. A stopping node waits only for those that carry
// a request.
func TestShutdownWaitsOnlyForRequests(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		respond := make(chan struct{})
		s := httpServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-respond }), zap.NewNop())
		defer s.Close()
		p := newPipes(0)
		serveHTTP(s, httpListener{Listener: p, budget: budget.New(budget.Limits{Conns: 1024}, zap.NewNop())}, "port", nil)
		connect := func() net.Conn {
			near, far := net.Pipe()
			t.Cleanup(func() { near.Close() })
			p.conns <- far
			return near
		}
		connect()
		busy := connect()
		send(t, busy, "GET / HTTP/1.1\r\nHost: h\r\n\r\n")
		synctest.Wait()

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		stopped := make(chan error)
		go func() { stopped <- s.Shutdown(ctx) }()
		synctest.Wait()
		close(respond)

		if response, err := io.ReadAll(busy); err != nil || !strings.HasPrefix(string(response), "HTTP/1.1 200") {
			t.Errorf("the request in flight got %q, %v, want its response", response, err)
		}
		if err := <-stopped; err != nil {
			t.Errorf("Shutdown: %v", err)
		}
	})
}

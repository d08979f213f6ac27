package guard

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/node/testsupport/bubble"
)

var accept = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})

func respond(p Policy, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	p.Protect(accept).ServeHTTP(w, r)
	return w
}

func TestHosts(t *testing.T) {
	policy := Policy{Hosts: []string{"admin.example.net:8703", "Node1.example.com:8702", "KV.example.com"}}
	for host, want := range map[string]bool{
		"":                         true, // as in HTTP/1.0
		"127.0.0.1:8703":           true,
		"10.1.2.3":                 true,
		"[::1]:8703":               true,
		"localhost:8703":           true,
		"LocalHost":                true,
		"notes.localhost":          true,
		"us-east-1:8701":           true, // a container
		"kv.svc.cluster.local":     true, // a service of Kubernetes
		"kv.default":               true,
		"kv.team.svc:8701":         true,
		"kv.dev":                   false, // a namespace of Kubernetes, but also a public domain
		"ip-10-0-0-1.ec2.internal": true,  // a machine of a cloud
		"evil.local.example":       false,
		"evillocal.example":        false,
		"fake-host":                true, // workerd
		"node1.example.com:8703":   true,
		"admin.example.net":        true,
		"kv.example.com":           true,
		"kv.EXAMPLE.com.:8701":     true,
		"evil.example":             false,
		"evil.example:8703":        false,
		"127.0.0.1.evil.example":   false,
		"localhost.evil.example":   false,
		"evil.example.:80":         false,
		"[::1].evil.example":       false,
		"evil.kv.example.com":      false,
		"kv.example.com.evil.test": false,
	} {
		r := httptest.NewRequest("GET", "/", nil)
		r.Host = host
		if got := respond(policy, r).Code == http.StatusOK; got != want {
			t.Errorf("the host %q is accepted: %v, want %v", host, got, want)
		}
	}
}

func TestOrigins(t *testing.T) {
	for _, c := range []struct {
		method, path, site, origin string
		want                       int
	}{
		{method: "PUT", path: "/k", want: 200},
		{method: "GET", path: "/k", site: "none", want: 200},
		{method: "PUT", path: "/k", site: "same-origin", origin: "https://proxy.example", want: 200},
		{method: "PUT", path: "/k", origin: "http://localhost:1", want: 200},
		{method: "GET", path: "/?embed", site: "cross-site", want: 200},
		{method: "GET", path: "/index.html", site: "cross-site", want: 200},
		{method: "POST", path: "/", site: "cross-site", want: 403},
		{method: "GET", path: "/k", site: "cross-site", want: 403},
		{method: "GET", path: "/k", site: "same-site", want: 403},
		{method: "GET", path: "/", origin: "http://localhost:2", want: 403},
		{method: "PUT", path: "/k", origin: "null", want: 403},
	} {
		r := httptest.NewRequest(c.method, "http://localhost:1"+c.path, nil)
		r.Header = http.Header{"Sec-Fetch-Site": {c.site}, "Origin": {c.origin}}
		w := respond(Policy{}, r)
		h := w.Header()
		if w.Code != c.want {
			t.Errorf("%+v gets the status %d", c, w.Code)
		}
		if h.Get("X-Content-Type-Options") != "nosniff" || h.Get("Cross-Origin-Resource-Policy") != "same-origin" {
			t.Errorf("%+v gets the headers %v, want those that forbid embedding", c, h)
		}
	}
}

func TestRefusalQuotesABoundedName(t *testing.T) {
	for length, want := range map[int]bool{maxName: true, maxName + 1: false} {
		name := "a." + strings.Repeat("b", length-2)
		w := respond(Policy{}, httptest.NewRequest("GET", "http://"+name, nil))
		if got := strings.Contains(w.Body.String(), name); got != want {
			t.Errorf("a name of %d bytes is quoted in full: %v, want %v", length, got, want)
		}
	}
}

func TestAcceptingDoesNotAllocate(t *testing.T) {
	handler := Policy{Hosts: []string{"kv.example.com"}}.Protect(accept)
	for _, host := range []string{"127.0.0.1:8701", "[::1]:8701", "fake-host", "kv.team.svc", "kv.example.com:8701"} {
		r := httptest.NewRequest("GET", "http://"+host+"/k", nil)
		w := httptest.NewRecorder()
		if n := testing.AllocsPerRun(100, func() { handler.ServeHTTP(w, r) }); n > 0 {
			t.Errorf("a request for %s makes %v allocations", host, n)
		}
	}
}

// A oneConn is a listener that accepts a single connection.
type oneConn struct {
	net.TCPListener
	conn net.Conn
}

func (l *oneConn) Accept() (net.Conn, error) {
	conn := l.conn
	l.conn = nil
	if conn == nil {
		return nil, net.ErrClosed
	}
	return conn, nil
}

// Each connection must also end, or synctest reports a deadlock.
func TestServerBoundsHeaders(t *testing.T) {
	const start, slack = "GET / HTTP/1.1\r\nHost: localhost\r\nX: ", 4096 // net/http allows one more buffer
	ofSize := func(n int) string { return start + strings.Repeat("x", n-len(start)-len("\r\n\r\n")) + "\r\n\r\n" }
	const noResponse = 0
	for request, want := range map[string]int{
		"":                            noResponse,
		start + "x\r\n":               noResponse,
		ofSize(maxHeader + slack):     200,
		ofSize(maxHeader + slack + 1): 431,
		"OPTIONS * HTTP/1.1\r\nHost: evil.example\r\n\r\n": 403,
	} {
		bubble.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			_ = Policy{}.Server(accept).Serve(&oneConn{conn: server})
			go fmt.Fprint(client, request)
			got := noResponse
			if resp, err := http.ReadResponse(bufio.NewReader(client), nil); err == nil {
				got = resp.StatusCode
				resp.Body.Close()
			}
			_, _ = io.Copy(io.Discard, client)
			if got != want {
				t.Errorf("a request of %d bytes gets %d, want %d", len(request), got, want)
			}
		})
	}
}

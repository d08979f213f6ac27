package server

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"hearsay/gossip/wire"
	"hearsay/node/client"
	"hearsay/node/server/internal/budget"
	"hearsay/node/server/internal/budget/budgettest"
	"hearsay/node/server/monitor"
	"hearsay/node/testsupport/bubble"
	"hearsay/store"
)

func selfSigned(t *testing.T) *tls.Config {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, NextProtos: []string{"http/1.1"}}
}

// A deafConn makes a TLS client stop after its ClientHello.
type deafConn struct{ net.Conn }

func (deafConn) Read([]byte) (int, error) { return 0, io.EOF }

// A connection stalls where it holds the most: in its handshake, in its header, or while it waits
// for a call. Each protocol that a ClientHello offers takes 2 bytes there, and 16 once it is
// parsed.
func TestConnectionsStayWithinTheirSize(t *testing.T) {
	// The runtime counts stacks in spans of 32 KiB, and each processor caches some. Many
	// connections make that error small.
	const conns = 128
	const mostProtocols = 3300       // about as many as fit into the longest ClientHello that is accepted
	const longest = maxHeader + 4000 // net/http allows another 4 KiB
	const start = "POST / HTTP/1.1\r\nHost: h\r\n"
	var lines, trailers strings.Builder
	for i := range maxHeaderLines - 1 { // the other one is in start
		fmt.Fprintf(&lines, "%03d: %s\r\n", i, strings.Repeat("a", longest/maxHeaderLines-len("000: \r\n")))
	}
	for i := 0; trailers.Len() < longest; i++ {
		fmt.Fprintf(&trailers, "%x,", i)
	}
	for _, tt := range []struct {
		name, header string
		protocols    int
		refused      bool
	}{
		{name: "longest ClientHello", protocols: mostProtocols},
		{name: "longer ClientHello", protocols: 15_000, refused: true},
		{name: "unfinished line", protocols: mostProtocols, header: start + "X: " + strings.Repeat("a", longest)},
		{name: "continued line", protocols: mostProtocols, header: start + "X: a\r\n " + strings.Repeat("a", longest) + "\r\n a"},
		{name: "most lines", protocols: mostProtocols, header: start + lines.String() + "\r\n"},
		{name: "escaped path", protocols: mostProtocols,
			header: "GET /%2f" + strings.Repeat("<", longest) + " HTTP/1.1\r\nHost: h\r\n\r\n"},
		{name: "trailers", protocols: mostProtocols,
			header: start + "Transfer-Encoding: chunked\r\nTrailer: " + trailers.String() + "\r\n\r\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			defer debug.SetGCPercent(debug.SetGCPercent(-1)) // so that stacks keep the size that the handshake needed
			bubble.Test(t, func(t *testing.T) {
				b := budget.New(budget.Limits{Bytes: 4 << 30, Conns: 1 << 16}, zap.NewNop()) // its pending set has room for all
				config := selfSigned(t)
				s := httpServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }), zap.NewNop())
				defer s.Close()
				p := newPipes(0)
				secure := func(conn net.Conn) net.Conn { return new(credentials).serveTLS(conn, config) }
				serveHTTP(s, httpListener{Listener: p, budget: b, secure: secure}, "port", nil)
				offer := &tls.Config{InsecureSkipVerify: true, NextProtos: append(slices.Repeat([]string{"x"}, tt.protocols), "http/1.1")}

				grown := budgettest.Growth()
				for range conns { // the client's side of TLS becomes garbage
					near, far := net.Pipe()
					defer near.Close()
					p.conns <- far
					if tt.header == "" {
						_ = tls.Client(deafConn{Conn: near}, offer).Handshake()
					} else {
						send(t, tls.Client(near, offer), tt.header)
					}
				}
				synctest.Wait()
				each := grown() / conns
				t.Logf("a connection holds %d KiB", each>>10)
				if each > budget.ConnBytes {
					t.Errorf("want at most %d KiB", budget.ConnBytes>>10)
				}
				if refused := b.Stats().Used[budget.Unauthenticated] == 0; refused != tt.refused {
					t.Errorf("the connections were refused: %v, want %v", refused, tt.refused)
				}
			})
		})
	}
}

// A largeCluster has the metrics that grow with a cluster. Each node is in a region of its own.
type largeCluster struct {
	monitor.Source
	nodes, tokens int
}

func (c largeCluster) ScrapeBytes() int64 { return scrapeBytes(c.nodes, 0, c.tokens) }

func (largeCluster) Describe(chan<- *prometheus.Desc) {}

func (c largeCluster) Collect(metrics chan<- prometheus.Metric) {
	var s client.Status
	for i := range c.nodes {
		id := store.NodeID(fmt.Sprintf("%032d", i))
		label := fmt.Sprintf("%0*d", wire.MaxLabel, i)
		lag := new(uint64)
		s.Freshness.Members = append(s.Freshness.Members, client.Member{ID: id, Name: label, Region: label, Unreachable: new(1.0)})
		s.Peers = append(s.Peers, client.Peer{ID: id, Name: label, Region: label, MissingHere: lag, MissingThere: lag})
		s.Links = append(s.Links, client.Link{Region: label})
	}
	var tokens []string
	for i := range c.tokens {
		tokens = append(tokens, fmt.Sprintf("%064d", i))
	}
	out := metricWriter(metrics)
	out.membership(s)
	out.peers(s.Peers)
	out.links(s.Links)
	out.budget(budget.New(budget.Limits{}, zap.NewNop()).Stats(tokens...))
}

func TestScrapesStayWithinTheirReservation(t *testing.T) {
	for _, c := range []largeCluster{{nodes: wire.MaxMembers}, {tokens: 3000}} {
		registry := prometheus.NewRegistry()
		registry.MustRegister(c)
		r := httptest.NewRequest("GET", monitor.MetricsPath, nil)
		if status, _ := budgettest.Serve(t, monitor.New(c, monitor.Options{Metrics: registry}), r); status != http.StatusOK {
			t.Errorf("status %d, want 200", status)
		}
	}
}

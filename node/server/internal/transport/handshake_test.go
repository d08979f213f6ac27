package transport_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap/zaptest/observer"

	"hearsay/gossip"
	"hearsay/gossip/wire"
	"hearsay/node/server/internal/budget"
	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// The bytes of the handshake are repeated here, because they must never change.
const (
	magic       = "hearsay\n"
	reject      = 0
	accept      = 1
	rejectFatal = 2
	lengthBytes = 4 // at the start of each frame
)

// hello returns the magic followed by the hello of node id.
func hello(t *testing.T, cluster string, id store.NodeID) []byte {
	t.Helper()
	b, err := wire.NewEncoder().AppendHello([]byte(magic), wire.Hello{Cluster: cluster, Node: id, Region: "here"})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestRefusals(t *testing.T) {
	future := hello(t, "c", "x")
	future[len(magic)+lengthBytes] = 99 // the version
	versions := fmt.Sprintf("another version of the format: %d here, 99 there", wire.Version)
	message, err := wire.NewEncoder().Append([]byte(magic), &gossip.LogTruncated{})
	if err != nil {
		t.Fatal(err)
	}
	large := binary.BigEndian.AppendUint32([]byte(magic), 4<<20) // announces a frame of 4 MiB
	large = append(large, make([]byte, 2000)...)                 // and sends more of it than any hello has
	tests := []struct {
		name     string
		opening  []byte
		response string // substring of the response to the dialer
		logged   string
	}{
		{"other cluster", hello(t, "d", "x"), `the peer belongs to cluster "d", this node to "c"`, `the peer belongs to cluster "d"`},
		{"own id", hello(t, "c", "a"), "this node's id", "this node's id"},
		{"other version", future, versions, versions},
		{"bad magic", []byte("hearsaX\n"), "", "unknown protocol"},
		{"no hello", message, "where a hello belongs", "where a hello belongs"},
		{"large hello", large, "", "too much"},
		{"another protocol", []byte("GET / HTTP/1.1\r\n\r\n"), "", "memberlist"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			log, logs := observed()
			cfg := config("a")
			cfg.Log = log
			a := open(t, cfg)
			conn := dial(t, a.Addr())
			defer conn.Close()
			if _, err := conn.Write(tt.opening); err != nil {
				t.Fatal(err)
			}
			response, err := io.ReadAll(conn)
			if tt.response != "" {
				if err != nil {
					t.Fatal(err)
				}
				if !isRejection(response) {
					t.Fatalf("response %q, want a rejection", response)
				}
			}
			if !strings.Contains(string(response), tt.response) {
				t.Errorf("response %q, want one with %q", response, tt.response)
			}
			if !hasLine(logs, tt.logged) {
				t.Errorf("no log line with %q in %v", tt.logged, logs.All())
			}
		})
	}
}

// isRejection reports whether response consists of the verdict reject, a length and a reason of
// that length.
func isRejection(response []byte) bool {
	if len(response) < 2 {
		return false
	}
	verdict, length, reason := response[0], response[1], response[2:]
	return verdict == reject && int(length) == len(reason)
}

// Repeated rejections of unknown dialers produce only one log line.
func TestRefusalsFillNoDisk(t *testing.T) {
	log, logs := observed()
	cfg := config("a")
	cfg.Log = log
	a := open(t, cfg)
	for what, opening := range map[string][]byte{
		"rejected a connection": []byte("hearsaX\n"),
		"rejected a stream":     hello(t, "d", "x"),
		"closed a stream":       append(hello(t, "c", "x"), 0, 0, 0, 1, 99), // a frame that has only an unknown version
	} {
		for range 5 {
			conn := dial(t, a.Addr())
			if _, err := conn.Write(opening); err != nil {
				t.Fatal(err)
			}
			_, _ = io.Copy(io.Discard, conn) // until the node closes the connection
			conn.Close()
		}
		lines := logs.Filter(func(e observer.LoggedEntry) bool { return strings.HasPrefix(e.Message, what) }).All()
		if len(lines) != 1 || lines[0].ContextMap()["since_start"] == nil {
			t.Errorf("%q is logged as %v after 5 times, want one line with a count", what, lines)
		}
	}
	if s := a.Stats(); s.Refused.Load() != 10 || s.Malformed.Load() != 5 {
		t.Errorf("%d refused and %d malformed, want 10 and 5", s.Refused.Load(), s.Malformed.Load())
	}
}

func TestOtherClusterNeverMerges(t *testing.T) {
	log, logs := observed()
	cfg := config("a")
	cfg.Log = log
	a := open(t, cfg)
	cfg = config("x", a.Addr())
	cfg.Cluster = "d"
	x := open(t, cfg)
	b := open(t, config("b", a.Addr(), x.Addr()))
	a.awaitUp(t, "b")
	b.awaitUp(t, "a")
	awaitLine(t, logs, `unacceptable label "d"`)
	if got := x.Members(); len(got) != 0 {
		t.Errorf("the node of another cluster has members %+v", got)
	}
	if got := b.Members(); len(got) != 1 || got[0].ID != "a" {
		t.Errorf("b has members %+v, want a", got)
	}
}

// readVerdict reads the first byte of the response to a hello.
func readVerdict(t *testing.T, conn net.Conn) byte {
	t.Helper()
	var verdict [1]byte
	if _, err := io.ReadFull(conn, verdict[:]); err != nil {
		t.Fatalf("read verdict: %v", err)
	}
	return verdict[0]
}

// join opens an inbound stream to n as node id.
func join(t *testing.T, n *node, id store.NodeID) net.Conn {
	t.Helper()
	conn := dial(t, n.Addr())
	if _, err := conn.Write(hello(t, "c", id)); err != nil {
		t.Fatal(err)
	}
	if verdict := readVerdict(t, conn); verdict != accept {
		t.Fatalf("verdict %d, want accept", verdict)
	}
	response, err := wire.NewReader(conn).Next()
	if err != nil {
		t.Fatal(err)
	}
	h, err := wire.DecodeHello(response)
	if err != nil {
		t.Fatal(err)
	}
	if h.Node != n.id || h.Cluster != "c" {
		t.Fatalf("hello %+v, want that of %s", h, n.id)
	}
	return conn
}

func encode(t *testing.T, m gossip.Message) []byte {
	t.Helper()
	b, err := wire.NewEncoder().Append(nil, m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestMalformedFrameCloses(t *testing.T) {
	tests := []struct {
		name  string
		bytes string // a length of four bytes, and then the version and the kind
	}{
		{"no checksum", "\x00\x00\x00\x02\x01\x09"},
		{"other version", "\x00\x00\x00\x02\x63\x04"},
		{"no message", "\x00\x00\x00\x00"},
		{"too large", "\xff\xff\xff\xff"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			a := open(t, config("a"))
			conn := join(t, a, "x")
			defer conn.Close()
			if _, err := conn.Write(append(encode(t, pull(0)), tt.bytes...)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.Copy(io.Discard, conn); err != nil {
				t.Fatalf("wait for the close: %v", err)
			}
			wantOrder(t, a.awaitMessages(t, "x", 1))
			if got := a.Stats().Malformed.Load(); got != 1 {
				t.Errorf("%d malformed, want 1", got)
			}
		})
	}
}

func TestSecondStreamReplacesFirst(t *testing.T) {
	a := open(t, config("a"))
	first := join(t, a, "x")
	defer first.Close()
	second := join(t, a, "x")
	defer second.Close()
	if _, err := io.Copy(io.Discard, first); err != nil {
		t.Fatalf("wait for the first stream's close: %v", err)
	}
	if _, err := second.Write(encode(t, pull(0))); err != nil {
		t.Fatal(err)
	}
	wantOrder(t, a.awaitMessages(t, "x", 1))
}

func TestInboundBound(t *testing.T) {
	cfg := config("a")
	cfg.MaxPeers = 1
	a := open(t, cfg)
	first := join(t, a, "x")
	conn := dial(t, a.Addr())
	defer conn.Close()
	if _, err := conn.Write(hello(t, "c", "y")); err != nil {
		t.Fatal(err)
	}
	response, err := io.ReadAll(conn)
	if err != nil || !strings.Contains(string(response), "the maximum") {
		t.Fatalf("response to a second peer: %q (%v), want a refusal", response, err)
	}
	first.Close()
	accepted := eventually(func() bool {
		conn := dial(t, a.Addr())
		defer conn.Close()
		if _, err := conn.Write(hello(t, "c", "y")); err != nil {
			t.Fatal(err)
		}
		return readVerdict(t, conn) == accept
	})
	if !accepted {
		t.Fatal("the place of a closed stream stays taken")
	}
}

func TestMembersShowDialErrors(t *testing.T) {
	cfg := config("a")
	cfg.MaxPeers = 1
	a := open(t, cfg)
	defer join(t, a, "x").Close()
	b := open(t, config("b", a.Addr()))
	var members []transport.Member
	showsRejection := func() bool {
		members = b.Members()
		return len(members) == 1 && !members[0].Connected && strings.Contains(members[0].DialError, "the maximum")
	}
	if !eventually(showsRejection) {
		t.Fatalf("members are %+v, want the one that rejects, with its reason", members)
	}
}

func TestNewConnectionEvictsTheOldestSilentOne(t *testing.T) {
	cfg := config("a")
	cfg.DialTimeout = patience
	const limit = 8
	// The pending set has a quarter of the connections, and keeps one slot for a connection that is
	// closing.
	cfg.Budget = budget.New(budget.Limits{Conns: 4 * (limit + 1)}, cfg.Log)
	a := open(t, cfg)
	conns := make([]net.Conn, limit+1)
	for i := range conns {
		conns[i] = dial(t, a.Addr())
		defer conns[i].Close()
	}
	if _, err := io.Copy(io.Discard, conns[0]); !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("wait for the close of the oldest connection: %v", err)
	}
	if got := cfg.Budget.Stats().Shed[budget.Cause{Token: budget.Unauthenticated, Reason: budget.Evicted}]; got != 1 {
		t.Errorf("%d connections of %d evicted, want 1", got, limit+1)
	}
	join(t, a, "x").Close()
}

func TestSilentConnectionTimesOut(t *testing.T) {
	cfg := config("a")
	cfg.DialTimeout = 50 * time.Millisecond
	silent := dial(t, open(t, cfg).Addr())
	defer silent.Close()
	if _, err := io.Copy(io.Discard, silent); err != nil {
		t.Fatalf("wait for the close of a silent connection: %v", err)
	}
}

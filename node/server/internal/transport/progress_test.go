package transport_test

import (
	"errors"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/node/server/internal/transport"
	"hearsay/node/testsupport/bubble"
	"hearsay/node/wan"
	"hearsay/store"
)

// Rates of a link, in bytes per second.
const (
	kbit      = 1000 / 8
	unlimited = 1 << 30 // too fast to matter
)

func chunk(size int64) *gossip.Chunk {
	return &gossip.Chunk{Piece: gossip.Piece{Upload: piece(0).Upload, Size: size}}
}

// withAndWithoutTLS runs test in two bubbles, and passes it the change that secures a node, if any.
func withAndWithoutTLS(t *testing.T, test func(t *testing.T, change func(*transport.Config))) {
	t.Run("plain", func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) { test(t, noChange) })
	})
	t.Run("TLS", func(t *testing.T) {
		bubble.Test(t, func(t *testing.T) { test(t, secured(newCA(t).identity(t))) })
	})
}

// At 8 kbit/s the message takes more than a minute, and one TLS record takes longer than
// IdleTimeout.
func TestSlowMessageArrives(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, change func(*transport.Config)) {
		a, b := (&link{rate: 8 * kbit, delay: 100 * time.Millisecond}).pair(t, change)
		a.send("b", logBatch(store.MaxInline))
		b.awaitMessages(t, "a", 1)
		a.wantDowns(t, 0)
	})
}

// The emulated network must not be silent while it transmits a large message.
func TestSlowMessageArrivesOverTheEmulatedNetwork(t *testing.T) {
	for _, tt := range []struct {
		name    string
		message gossip.Message
		size    int
	}{
		{name: "longer than IdleTimeout", message: logBatch(1 << 20), size: 1 << 20},
		{name: "longer than DialTimeout", message: chunk(256 << 10), size: 256 << 10},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				const rate = 256 * kbit
				network := twoRegions(t, 0)
				a, b := (&link{rate: unlimited}).pair(t, func(cfg *transport.Config) { cfg.WAN = network })
				network.SetFaults([]wan.Fault{{From: []string{"name-a"}, Rate: rate}})
				a.send("b", tt.message)
				synctest.Sleep(time.Duration(tt.size) * time.Second / rate)
				if got := b.messages("a"); len(got) > 0 {
					t.Error("the message was faster than the link")
				}
				b.awaitMessages(t, "a", 1)
				a.wantDowns(t, 0)
			})
		})
	}
}

// A bulk stream falls idle when its last chunk is in the send buffer, long before that chunk has
// arrived.
func TestIdleBulkStreamDeliversItsLastChunk(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, change func(*transport.Config)) {
		a, b := (&link{rate: 32 * kbit, delay: 100 * time.Millisecond}).pair(t, change)
		a.send("b", chunk(32<<10), chunk(32<<10))
		b.awaitMessages(t, "a", 2)
	})
}

// A peer that is alive but reads nothing sends no heartbeats, which ends a blocked write.
func TestStuckPeerBreaksItsStream(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, change func(*transport.Config)) {
		l := &link{rate: unlimited}
		a := l.open(t, "a", change)
		b := l.open(t, "b", change, a.Addr())
		b.gate = make(chan struct{})
		defer close(b.gate)
		a.awaitUp(t, "b")
		a.send("b", pull(0), logBatch(1<<20))
		a.await(t, "the stream to break", func() bool { return a.downs > 0 })
	})
}

// Joining, asking a seed who it is, and opening a stream each take several round trips. One round
// trip is shorter than DialTimeout here, but two are longer.
func TestNewNodeConnectsThroughALongQueue(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, change func(*transport.Config)) {
		a, b := (&link{rate: 256 * kbit, delay: 1800 * time.Millisecond}).pair(t, func(cfg *transport.Config) {
			change(cfg)
			if cfg.ID == "b" {
				cfg.BootHistory = clonecheck.History{} // it has no cluster yet
			}
		})
		if _, err := b.IdentifySeeds(t.Context()); err != nil {
			t.Errorf("IdentifySeeds: %v", err)
		}
		a.send("b", pull(0), chunk(1000))
		b.awaitMessages(t, "a", 2)
		a.wantDowns(t, 0)
		b.wantDowns(t, 0)
	})
}

// The round trip grows beyond DialTimeout after the nodes have connected.
func TestChunksCrossAPathThatHasBecomeLong(t *testing.T) {
	withAndWithoutTLS(t, func(t *testing.T, change func(*transport.Config)) {
		l := &link{rate: unlimited}
		a, b := l.pair(t, change)
		l.added.Store(int64(3 * time.Second))
		a.send("b", chunk(1000))
		b.awaitMessages(t, "a", 1)
		a.wantDowns(t, 0)
	})
}

// All of memberlist's probes fail here: those over UDP are lost, and those over TCP are late.
func TestPeerThatDeliversStaysAMember(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		log, logs := observed()
		a, b := (&link{rate: 256 * kbit, delay: 2 * time.Second}).pair(t, logTo(log))
		for start := time.Now(); time.Since(start) < 2*time.Minute; {
			synctest.Sleep(time.Second)
			if got := a.Members(); len(got) != 1 || !got[0].Connected {
				t.Fatalf("Members() = %+v, want b with a stream", got)
			}
		}
		if !hasLine(logs, "Marking b as failed") {
			t.Error("memberlist never declared b dead")
		}
		b.Close()
		awaitMembers(t, a, 0)
	})
}

// The first heartbeat of a stream arrives a round trip later than the interval between heartbeats
// suggests.
func TestPeerStaysAMemberUntilItsFirstHeartbeat(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a, _ := (&link{rate: 256 * kbit, delay: 2 * time.Second}).pair(t, noChange)
		const threeHeartbeats = 15 * time.Second
		for start := time.Now(); time.Since(start) < threeHeartbeats; {
			transport.DeclareDead(a.Transport, "b")
			if len(a.Members()) != 1 {
				t.Fatalf("b is missing %v after its stream came up", time.Since(start))
			}
			synctest.Sleep(100 * time.Millisecond)
		}
	})
}

// Bytes extend a handshake only up to a limit, and silence ends it sooner.
func TestSlowUnidentifiedPeerIsDisconnected(t *testing.T) {
	const (
		bytePause = 2 * time.Second // between two bytes of an opening
		margin    = time.Second

		// Each of these announces more bytes than the test sends.
		memberlistLabel = "\xf4\xff"             // memberlist's message type 244, for a label of 255 bytes
		tlsRecord       = "\x16\x03\x01\x01\x00" // the header of a handshake record of 256 bytes
	)
	first, later, handshake := transport.DefaultTimeouts()
	filler := string(make([]byte, 2*handshake/bytePause)) // lasts twice as long as a handshake may
	for _, tt := range []struct {
		name     string
		tls      bool
		opening  string
		closedAt time.Duration
	}{
		{name: "silent", closedAt: first},
		{name: "stalled hello", opening: magic[:2], closedAt: bytePause + later},
		{name: "slow hello", opening: string(hello(t, "c", "x")), closedAt: handshake},
		{name: "slow state exchange", opening: memberlistLabel + filler, closedAt: handshake},
		{name: "slow TLS", tls: true, opening: tlsRecord + filler, closedAt: handshake},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				l := &link{rate: unlimited}
				change := noChange
				if tt.tls {
					change = secured(newCA(t).identity(t))
				}
				conn, err := l.DialContext(t.Context(), "tcp", l.open(t, "a", change).Addr())
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				go func() {
					for _, b := range []byte(tt.opening) {
						// The write fails once the node has hung up.
						_, _ = conn.Write([]byte{b})
						<-time.After(bytePause)
					}
				}()
				conn.SetReadDeadline(time.Now().Add(tt.closedAt + margin)) //nolint:errcheck // the connection is open
				if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
					t.Error("the node kept the connection open")
				}
			})
		})
	}
}

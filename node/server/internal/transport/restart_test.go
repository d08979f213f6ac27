package transport_test

import (
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap/zaptest/observer"

	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// A crashed node that returns at another address is accepted once its failure is detected, even if
// the old address does not respond at all.
func TestRestartElsewhere(t *testing.T) {
	for _, tt := range []struct {
		name string
		left func(t *testing.T, addr string) // sets up what is left at the old address
	}{
		{"nothing left behind", func(*testing.T, string) {}},
		{"a black hole left behind", blackHole},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			const probe = 300 * time.Millisecond
			quick := func(id store.NodeID, seeds ...string) transport.Config {
				cfg := config(id, seeds...)
				cfg.ProbeInterval = probe
				cfg.ProbeTimeout = probe / 2
				// Disable the other mechanisms that could reconnect the nodes.
				cfg.ReconnectInterval = time.Hour
				cfg.DialTimeout = time.Hour
				return cfg
			}
			a := open(t, quick("a"))
			b := open(t, quick("b", a.Addr()))
			c := open(t, quick("c", a.Addr()))
			d := open(t, quick("d", a.Addr()))
			stay := []*node{a, b, c}
			for _, n := range []*node{a, b, c, d} {
				n.await(t, "three streams", func() bool { return len(n.up) == 3 })
			}

			old := d.Addr()
			if err := d.Close(); err != nil {
				t.Fatal(err)
			}
			tt.left(t, old)
			d = open(t, quick("d", a.Addr()))
			if d.Addr() == old {
				t.Fatalf("restarted under the same address %s", old)
			}
			d.awaitUp(t, "a", "b", "c")
			for _, n := range stay {
				awaitAt(t, n, "d", d.Addr())
				n.awaitUp(t, "d")
			}
			for _, n := range stay {
				n.send("d", pull(0))
				d.awaitMessages(t, n.id, 1)
			}
		})
	}
}

// A replacement node has the address of its predecessor, and must not mistake itself for a copy of
// it.
func TestSuccessorAtTheSameAddress(t *testing.T) {
	a := open(t, config("a"))
	b := open(t, config("b", a.Addr()))
	a.awaitUp(t, "b")
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	cfg := config("c", a.Addr())
	cfg.Bind = b.Addr()
	var logs *observer.ObservedLogs
	cfg.Log, logs = observed()
	open(t, cfg).awaitUp(t, "a")
	awaitLine(t, logs, "the peer's last address is now this node's")
	if hasLine(logs, "copied") {
		t.Errorf("the new node takes itself for a copy: %v", logs.All())
	}
}

// blackHole accepts connections at addr and never responds.
func blackHole(t *testing.T, addr string) {
	t.Helper()
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	udp, err := net.ListenPacket("udp", addr)
	if err != nil {
		t.Fatal(err)
	}
	var taken sync.WaitGroup
	taken.Go(func() {
		for {
			conn, err := tcp.Accept()
			if err != nil {
				return
			}
			taken.Go(func() {
				defer conn.Close()
				io.Copy(io.Discard, conn) //nolint:errcheck // returns when the other side closes
			})
		}
	})
	t.Cleanup(func() {
		tcp.Close()
		udp.Close()
	})
}

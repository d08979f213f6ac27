package transport_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// Two nodes change their addresses while they run, and messages pass again both ways.
func TestAddressChanges(t *testing.T) {
	quick := func(id store.NodeID, seeds ...string) transport.Config {
		cfg := config(id, seeds...)
		cfg.Bind, cfg.Advertise = "0.0.0.0:0", "127.0.0.1:0"
		cfg.ProbeInterval = 300 * time.Millisecond
		cfg.ProbeTimeout = 150 * time.Millisecond
		cfg.ReconnectInterval = time.Hour // or checkAddress would go back to cfg.Advertise
		return cfg
	}
	a := open(t, quick("a"))
	b, c := open(t, quick("b", a.Addr())), open(t, quick("c", a.Addr()))
	nodes := []*node{a, b, c}
	for _, n := range nodes {
		n.await(t, "two streams", func() bool { return len(n.up) == 2 })
	}
	to := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), netip.MustParseAddrPort(b.Addr()).Port())
	if err := transport.Move(b.Transport, to); err != nil {
		t.Fatal(err)
	}
	for _, n := range []*node{a, c} {
		awaitAt(t, n, "b", to.String())
		n.awaitUp(t, "b")
		n.send("b", pull(0))
		b.awaitMessages(t, n.id, 1)
		awaitAt(t, b, n.id, n.Addr())
		b.awaitUp(t, n.id)
		b.send(n.id, pull(0))
		n.awaitMessages(t, "b", 1)
	}
}

// The timers of a memberlist instance outlive it. A peer that the old instance suspected must
// remain a member after the address change.
func TestSuspicionEndsWithTheAddress(t *testing.T) {
	log, logs := observed()
	a, b, network := delayedPair(t, 2*time.Millisecond, func(cfg *transport.Config) {
		cfg.Bind, cfg.Advertise = "0.0.0.0:0", "127.0.0.1:0"
		cfg.ReconnectInterval = time.Hour // or checkAddress would go back to cfg.Advertise
		if cfg.ID == "b" {
			cfg.Log = log
		}
	})
	cut(network, "east", "west")
	awaitLine(t, logs, "Suspect a has failed")
	to := netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), netip.MustParseAddrPort(b.Addr()).Port())
	if err := transport.Move(b.Transport, to); err != nil {
		t.Fatal(err)
	}
	network.SetFaults(nil)
	if err := b.Join(a.Addr()); err != nil {
		t.Fatal(err)
	}
	awaitLine(t, logs, "Marking a as failed")
	awaitAt(t, b, "a", a.Addr())
}

// Two nodes swap addresses, like containers that are reconnected to a network. Their names are
// resolved again, and messages pass. A running node cannot bind another address, so each advertises
// that of a proxy, and the proxies are swapped.
func TestAddressesSwapped(t *testing.T) {
	names := serveNames(t)
	names.Store(&map[byte]byte{'b': 2, 'c': 3})
	first := startLossyProxy(t, "127.0.0.2:0")
	port := first.portOf(t)
	second := startLossyProxy(t, net.JoinHostPort("127.0.0.3", port))
	atB := net.JoinHostPort("127.0.0.4", port)
	atC := net.JoinHostPort("127.0.0.5", port)
	first.to.Store(&atB)
	second.to.Store(&atC)

	quick := func(id store.NodeID, seeds ...string) transport.Config {
		cfg := config(id, seeds...)
		cfg.ProbeInterval = 300 * time.Millisecond
		cfg.ProbeTimeout = 150 * time.Millisecond
		return cfg
	}
	a := open(t, quick("a"))
	cfg := quick("b", a.Addr())
	cfg.Bind, cfg.Advertise = atB, net.JoinHostPort("b.lab", port)
	b := open(t, cfg)
	cfg = quick("c", a.Addr())
	cfg.Bind, cfg.Advertise = atC, net.JoinHostPort("c.lab", port)
	c := open(t, cfg)
	nodes := []*node{a, b, c}
	for _, n := range nodes {
		n.await(t, "two streams", func() bool { return len(n.up) == 2 })
	}

	first.to.Store(&atC)
	second.to.Store(&atB)
	names.Store(&map[byte]byte{'b': 3, 'c': 2})
	newAddr := map[*node]string{a: a.Addr(), b: second.addr, c: first.addr}
	for _, n := range nodes {
		for _, to := range nodes {
			if n != to {
				awaitAt(t, n, to.id, newAddr[to])
				awaitDelivery(t, n, to)
			}
		}
	}
}

// awaitDelivery sends until a message arrives, because a stream may break while a node moves.
func awaitDelivery(t *testing.T, from, to *node) {
	t.Helper()
	delivered := eventually(func() bool {
		if len(to.messages(from.id)) > 0 {
			return true
		}
		from.send(to.id, pull(0))
		return false
	})
	if !delivered {
		t.Fatalf("no message from %s reaches %s", from.id, to.id)
	}
}

// serveNames responds to all DNS lookups until the test ends. The first letter of a name selects
// the last byte of an address 127.0.0.x. Call it before any lookup.
func serveNames(t *testing.T) *atomic.Pointer[map[byte]byte] {
	t.Helper()
	var names atomic.Pointer[map[byte]byte]
	system := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = system })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			const lengthBytes = 2 // a message on a stream is preceded by its length
			query := make([]byte, 512)
			n, err := far.Read(query)
			if err != nil {
				return
			}
			response := answerDNS(query[lengthBytes:n], *names.Load())
			length := binary.BigEndian.AppendUint16(nil, uint16(len(response)))
			far.Write(append(length, response...)) //nolint:errcheck // a failure shows up in the lookup
		}()
		return near, nil
	}}
	return &names
}

// answerDNS returns the response to a query, in the format of RFC 1035, section 4.1.
func answerDNS(query []byte, lastBytes map[byte]byte) []byte {
	const headerBytes, typeA, classIN = 12, 1, 1
	id := query[:2]
	question := query[headerBytes:]
	nameBytes := bytes.IndexByte(question, 0) + 1
	question = question[:nameBytes+4] // with its type and class
	firstLetter := question[1]        // after the length of the first label

	var answers byte
	var answer []byte
	if binary.BigEndian.Uint16(question[nameBytes:]) == typeA {
		answers = 1
		answer = []byte{
			0xc0, headerBytes, // a pointer to the name in the question
			0, typeA, 0, classIN,
			0, 0, 0, 0, // time to live
			0, 4, 127, 0, 0, lastBytes[firstLetter], // the length of the address, and the address
		}
	}
	flags := []byte{0x81, 0x80}                    // a response without an error, from a recursive server
	counts := []byte{0, 1, 0, answers, 0, 0, 0, 0} // of the questions, the answers and two other sections
	return slices.Concat(id, flags, counts, question, answer)
}

// A node remembers the addresses of others, and finds them without seeds after a restart.
func TestAddressesAreRemembered(t *testing.T) {
	saved := make(chan []transport.Member, 16)
	a, b := open(t, config("a")), open(t, config("b"))
	cfg := config("c", a.Addr(), b.Addr())
	cfg.SavePeers = func(known []transport.Member) { saved <- known }
	c := open(t, cfg)
	var known []transport.Member
	for len(known) < 2 {
		select {
		case known = <-saved:
		case <-time.After(patience):
			t.Fatalf("c remembers %v, want a and b", known)
		}
	}
	for _, n := range []*node{a, b} {
		if !slices.Contains(known, transport.Member{ID: n.id, Addr: n.Addr()}) {
			t.Errorf("c remembers %v, want %s at %s", known, n.id, n.Addr())
		}
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	cfg = config("c")
	cfg.KnownPeers = known
	open(t, cfg).awaitUp(t, "a", "b")
}

// Beyond MaxPeers, the oldest peers are forgotten.
func TestRememberedAddressesAreBounded(t *testing.T) {
	saved := make(chan []transport.Member, 16)
	cfg := config("a")
	cfg.MaxPeers = 2
	for i := range 2 {
		old := transport.Member{ID: store.NodeID(fmt.Sprint("old", i)), Addr: fmt.Sprint("127.0.0.1:", i+1)}
		cfg.KnownPeers = append(cfg.KnownPeers, old)
	}
	cfg.SavePeers = func(known []transport.Member) { saved <- known }
	a := open(t, cfg)
	b := open(t, config("b", a.Addr()))
	select {
	case known := <-saved:
		if want := []transport.Member{cfg.KnownPeers[1], {ID: "b", Addr: b.Addr()}}; !slices.Equal(known, want) {
			t.Errorf("a remembers %v, want %v", known, want)
		}
	case <-time.After(patience):
		t.Error("a remembers no peer")
	}
}

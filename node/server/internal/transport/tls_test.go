package transport_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"hearsay/node/security/certs"
	"hearsay/node/server/internal/transport"
	"hearsay/node/testsupport/testenv"
)

const (
	identifyMagic = "hearsay?" // asks a node for its hello
	// stateExchange is how memberlist begins a connection: a label of one byte (type 244), and a
	// push/pull (type 6).
	stateExchange = "\xf4\x01c\x06\x00\x00"
)

// secretName is the cluster's name, which no attacker may see.
const secretName = "top-secret-cluster"

// A ca is a directory with a CA and the certificate "node".
type ca struct{ certs.Dir }

func newCA(t *testing.T) ca {
	t.Helper()
	dir := certs.Dir(t.TempDir())
	until := time.Now().Add(time.Hour)
	if err := dir.CreateCA(until); err != nil {
		t.Fatal(err)
	}
	if _, err := dir.CreateNode("node", nil, until); err != nil {
		t.Fatal(err)
	}
	return ca{dir}
}

// identity returns the identity of a node that trusts c and the others.
func (c ca) identity(t *testing.T, others ...ca) *certs.Identity {
	t.Helper()
	read := func(path string) []byte {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	bundle := read(c.CAFile())
	for _, other := range others {
		bundle = append(bundle, read(other.CAFile())...)
	}
	id, err := certs.ParseIdentity(read(c.CertFile("node")), read(c.KeyFile("node")), bundle)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// issue returns a certificate for name that expires at the given time.
func (c ca) issue(t *testing.T, name string, until time.Time) *tls.Certificate {
	t.Helper()
	parent, err := tls.LoadX509KeyPair(c.CAFile(), c.CAKeyFile())
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{DNSNames: []string{name}, NotBefore: parent.Leaf.NotBefore, NotAfter: until}
	der, err := x509.CreateCertificate(rand.Reader, template, parent.Leaf, key.Public(), parent.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func packetKey(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }

func secured(id *certs.Identity) func(*transport.Config) {
	return func(cfg *transport.Config) {
		cfg.Cluster = secretName
		cfg.Keys = [][]byte{packetKey(1)}
		cfg.Identity = func() *certs.Identity { return id }
	}
}

// presenting returns the configuration of a TLS endpoint that shows cert and trusts everyone.
func presenting(cert *tls.Certificate) *tls.Config {
	return &tls.Config{
		InsecureSkipVerify:   true,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cert, nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil },
	}
}

// exchange sends request, and returns all that arrives until conn is closed.
func exchange(t *testing.T, conn net.Conn, request []byte) []byte {
	t.Helper()
	defer conn.Close()
	_, _ = conn.Write(request) // the node may have closed the connection already
	response, err := io.ReadAll(conn)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the node kept the connection open")
	}
	return response
}

func TestUnauthenticatedPeerLearnsNothingOverTCP(t *testing.T) {
	own := newCA(t)
	id := own.identity(t)
	later := time.Now().Add(time.Hour)
	log, logs := observed()
	cfg := config("a")
	secured(id)(&cfg)
	cfg.Log = log
	a := open(t, cfg)

	if got := exchange(t, tls.Client(dial(t, a.Addr()), id.Dial), []byte(identifyMagic)); !bytes.Contains(got, []byte(secretName)) {
		t.Fatalf("a peer that asks for the hello gets %q, want the cluster's name", got)
	}
	requests := [][]byte{hello(t, secretName, "x"), hello(t, "guess", "x"), []byte(identifyMagic), []byte(stateExchange)}
	for _, attacker := range []struct {
		cert            *tls.Certificate // nil for no TLS
		message, detail string
	}{
		{message: "rejected a connection without TLS", detail: "--tls-cert-file"},
		{cert: &tls.Certificate{}, message: "a TLS handshake on the peer port failed", detail: "didn't provide a certificate"},
		{
			cert:    newCA(t).issue(t, certs.PeerName, later),
			message: "rejected a peer whose certificate is from another CA",
			detail:  "its issuer is",
		},
		{
			cert:    own.issue(t, certs.PeerName, time.Now().Add(-time.Minute)),
			message: "rejected a peer whose certificate has expired or is not valid yet",
			detail:  "it expired at",
		},
		{
			cert:    own.issue(t, "web.example.com", later),
			message: "rejected a peer whose certificate is not that of a node",
			detail:  certs.PeerName,
		},
	} {
		for _, request := range requests {
			conn := dial(t, a.Addr())
			if attacker.cert != nil {
				conn = tls.Client(conn, presenting(attacker.cert))
			}
			if got := exchange(t, conn, request); len(got) > 0 {
				t.Errorf("%s: the response to %q is %q, want none", attacker.message, request, got)
			}
		}
		awaitLine(t, logs, attacker.message)
		if lines := logs.FilterMessage(attacker.message); lines.Len() != 1 || !hasLine(lines, attacker.detail) {
			t.Errorf("logged %v, want one line with %q", lines.All(), attacker.detail)
		}
	}
	if members := a.Members(); len(members) > 0 {
		t.Errorf("members are %v, want none", members)
	}
}

// A node that dials an impostor sends nothing after the handshake.
func TestDialerRejectsImpostors(t *testing.T) {
	own := newCA(t)
	later := time.Now().Add(time.Hour)
	for message, cert := range map[string]*tls.Certificate{
		"certificate is from another CA":    newCA(t).issue(t, certs.PeerName, later),
		"certificate has expired":           own.issue(t, certs.PeerName, time.Now().Add(-time.Minute)),
		"certificate is not that of a node": own.issue(t, "localhost", later),
	} {
		impostor, err := tls.Listen("tcp", "127.0.0.1:0", presenting(cert))
		if err != nil {
			t.Fatal(err)
		}
		defer impostor.Close()
		log, logs := observed()
		cfg := config("a", impostor.Addr().String())
		secured(own.identity(t))(&cfg)
		cfg.Log = log
		cfg.DialTimeout = patience
		a := open(t, cfg)
		conn, err := impostor.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if got := exchange(t, conn, nil); len(got) > 0 {
			t.Errorf("%s: the node sent %q", message, got)
		}
		awaitLine(t, logs, message)
		a.Close()
	}
}

func TestUnauthenticatedPeerLearnsNothingOverUDP(t *testing.T) {
	log, logs := observed()
	id := newCA(t).identity(t)
	cfg := config("a")
	secured(id)(&cfg)
	cfg.Log = log
	a := open(t, cfg)
	addr, err := net.ResolveUDPAddr("udp", a.Addr())
	if err != nil {
		t.Fatal(err)
	}
	// ping reports whether a responds to a real memberlist with these settings.
	ping := func(label string, key []byte, wait time.Duration) bool {
		c := memberlist.DefaultLocalConfig()
		c.Name = "attacker"
		c.BindAddr = "127.0.0.1"
		c.BindPort = 0
		c.LogOutput = io.Discard
		c.Label = label
		c.SecretKey = key
		c.ProbeTimeout = wait
		c.ProbeInterval = 2 * patience
		list, err := memberlist.Create(c)
		if err != nil {
			t.Fatal(err)
		}
		defer list.Shutdown() //nolint:errcheck // it cannot fail
		_, err = list.Ping("a", addr)
		return err == nil
	}
	if !ping("", packetKey(1), patience) {
		t.Fatal("no response to a ping with the right key")
	}
	for _, attacker := range []struct {
		label string
		key   []byte
	}{{"", nil}, {secretName, nil}, {"", packetKey(2)}} {
		if ping(attacker.label, attacker.key, 100*time.Millisecond) {
			t.Errorf("the node responded to a ping with label %q and key %x", attacker.label, attacker.key)
		}
	}
	awaitLine(t, logs, "no installed keys could decrypt")
}

// An attacker who takes over the address of a peer receives its probes.
func TestProbesAreEncrypted(t *testing.T) {
	_, b := pair(t, secured(newCA(t).identity(t)))
	b.Close()
	heir, err := net.ListenPacket("udp", b.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer heir.Close()
	if err := heir.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}
	packet := make([]byte, 64<<10)
	n, _, err := heir.ReadFrom(packet)
	if err != nil {
		t.Fatal(err)
	}
	for _, plain := range []string{secretName, "SeqNo"} { // the second is a field of memberlist's pings
		if bytes.Contains(packet[:n], []byte(plain)) {
			t.Errorf("received %q, want an encrypted packet", packet[:n])
		}
	}
}

func TestStreamEndsWhenItsCertificateExpires(t *testing.T) {
	own := newCA(t)
	id := own.identity(t)
	id.Accept.Time = func() time.Time { return time.Now().Add(-10 * time.Minute) } // the handshake took place in time
	log, logs := observed()
	cfg := config("a")
	secured(id)(&cfg)
	cfg.Log = log
	cfg.IdleTimeout = 2 * patience
	a := open(t, cfg)
	conn := tls.Client(dial(t, a.Addr()), presenting(own.issue(t, certs.PeerName, time.Now().Add(-time.Minute))))
	exchange(t, conn, hello(t, secretName, "x"))
	if lines := logs.FilterMessageSnippet("closed a stream"); !hasLine(lines, "it expired at") {
		t.Errorf("logged %v, want that the stream was closed because of the expiry", logs.All())
	}
}

func TestNodeReportsItsOwnExpiry(t *testing.T) {
	id := newCA(t).identity(t)
	id.Expires = time.Now()
	log, logs := observed()
	cfg := config("a")
	secured(id)(&cfg)
	cfg.Log = log
	cfg.ProbeInterval = 10 * time.Millisecond
	a := open(t, cfg)
	awaitLine(t, logs, "this node's certificate or its CA has expired")

	// It also reports when a peer does not trust its certificate.
	exchange(t, tls.Client(dial(t, a.Addr()), newCA(t).identity(t).Dial), nil)
	awaitLine(t, logs, "rejected this node")
}

func TestStreamsEndWhenTheirCAIsRemoved(t *testing.T) {
	previous, next := newCA(t), newCA(t)
	var idA, idB atomic.Pointer[certs.Identity]
	idA.Store(next.identity(t, previous))
	idB.Store(previous.identity(t, next))
	a, b := pair(t, func(cfg *transport.Config) {
		secured(nil)(cfg)
		cfg.Identity = idA.Load
		if cfg.ID == "b" {
			cfg.Identity = idB.Load
		}
		cfg.IdleTimeout = 2 * patience
	})
	idA.Store(next.identity(t))
	for _, n := range []*node{a, b} {
		n.await(t, "the stream to close", func() bool { return len(n.up) == 0 })
	}
	idB.Store(next.identity(t))
	a.awaitUp(t, "b")
	b.awaitUp(t, "a")
	b.send("a", pull(0), logBatch(1<<20))
	a.awaitMessages(t, "b", 2)
}

func TestSessionsAreNotResumed(t *testing.T) {
	id := newCA(t).identity(t)
	cfg := config("a")
	secured(id)(&cfg)
	a := open(t, cfg)
	eager := id.Dial.Clone()
	eager.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	exchange(t, tls.Client(dial(t, a.Addr()), eager), []byte(identifyMagic))
	if _, ok := eager.ClientSessionCache.Get(certs.PeerName); ok {
		t.Error("the node issued a session ticket")
	}
}

// longHello returns size bytes of TLS records that start a ClientHello of 65,535 bytes.
func longHello(size int) []byte {
	const handshakeRecord, clientHelloType = 22, 1
	message := append([]byte{clientHelloType, 0, 0xff, 0xff}, make([]byte, size)...) // its length has three bytes
	var records []byte
	for piece := range slices.Chunk(message, 1<<10) {
		records = append(records, handshakeRecord)
		records = binary.BigEndian.AppendUint16(records, tls.VersionTLS10)
		records = binary.BigEndian.AppendUint16(records, uint16(len(piece)))
		records = append(records, piece...)
	}
	return records[:size]
}

func TestHandshakeBound(t *testing.T) {
	id := newCA(t).identity(t)
	id.Accept.CurvePreferences = []tls.CurveID{tls.CurveP256} // clients have to send a second ClientHello
	twoHellos := id.Dial.Clone()
	twoHellos.NextProtos = slices.Repeat([]string{"x"}, 2<<10) // 4 KiB, so that only both together are too long
	longChain := *id.Certificate
	longChain.Certificate = [][]byte{longChain.Certificate[0], make([]byte, 32<<10)}
	handshake := func(cfg *tls.Config) func(*testing.T, net.Conn) {
		return func(_ *testing.T, conn net.Conn) { _ = tls.Client(conn, cfg).Handshake() } // the node's log has the result
	}
	for _, tt := range []struct {
		name   string
		send   func(*testing.T, net.Conn)
		logged string
	}{
		{"one long ClientHello", func(t *testing.T, conn net.Conn) { exchange(t, conn, longHello(8<<10)) }, "longer than 8 KiB"},
		{"two ClientHellos", handshake(twoHellos), "longer than 8 KiB"},
		{"a long chain of certificates", handshake(presenting(&longChain)), "longer than 32 KiB"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			log, logs := observed()
			cfg := config("a")
			secured(id)(&cfg)
			cfg.Log = log
			cfg.DialTimeout = 2 * patience
			tt.send(t, dial(t, open(t, cfg).Addr()))
			awaitLine(t, logs, tt.logged)
		})
	}
}

// clientHello returns the first message of a real TLS client.
func clientHello(t *testing.T) []byte {
	t.Helper()
	near, far := net.Pipe()
	defer far.Close()
	go tls.Client(near, presenting(nil)).Handshake() //nolint:errcheck // it ends when far is closed
	hello := make([]byte, 16<<10)
	n, err := far.Read(hello)
	if err != nil {
		t.Fatal(err)
	}
	return hello[:n]
}

// The flood comes from the peer's own address, and goes on while the peer restarts.
func TestPeerConnectsDuringFlood(t *testing.T) {
	testenv.LongOnly(t, "opens 15,000 connections")
	const idle, slow = 10_000, 5_000
	secure := secured(newCA(t).identity(t))
	a, b := pair(t, func(cfg *transport.Config) {
		secure(cfg)
		cfg.DialTimeout = patience // so that timeouts do not help
	})
	inUse := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc + m.StackInuse)
	}
	before := inUse()

	// Of six connections, four are silent, one stops just short of the limit of a handshake, and
	// one stops after a valid ClientHello.
	openings := [][]byte{nil, nil, longHello(31 << 10), nil, nil, clientHello(t)}
	conns := make([]net.Conn, idle+slow)
	defer func() {
		for _, conn := range conns {
			if conn != nil {
				conn.Close()
			}
		}
	}()
	connect := func(i int) bool {
		if conns[i] != nil {
			conns[i].Close()
		}
		var err error
		if conns[i], err = net.Dial("tcp", a.Addr()); err != nil {
			t.Errorf("connection %d: %v", i, err)
			return false
		}
		_, _ = conns[i].Write(openings[i%len(openings)]) // it may have been evicted already
		return true
	}
	for i := range conns {
		if !connect(i) {
			return
		}
	}
	grown := inUse() - before // includes the flood's own ends of the connections
	t.Logf("%d connections take %d MiB", len(conns), grown>>20)
	if grown > 64<<20 {
		t.Errorf("memory grew by %d MiB, want at most 64", grown>>20)
	}
	a.wantDowns(t, 0)

	var flood sync.WaitGroup
	var over atomic.Bool
	defer flood.Wait()
	defer over.Store(true)
	flood.Go(func() {
		for i := range conns {
			if over.Load() || !connect(i) {
				return
			}
		}
	})
	b.Close()
	a.await(t, "the stream to b to close", func() bool { return !a.up["b"] })
	cfg := config("b", a.Addr())
	secure(&cfg)
	cfg.Bind = b.Addr()
	begun := time.Now()
	b = open(t, cfg)
	b.awaitUp(t, "a")
	a.awaitUp(t, "b")
	t.Logf("the peer connected after %v", time.Since(begun))
	b.send("a", pull(0))
	a.awaitMessages(t, "b", 1)
}

// The first byte of a packet names its format, and an attacker can change that byte without the
// key.
func TestReplayedPacketInAnotherFormat(t *testing.T) {
	log, logs := observed()
	cfg := config("a")
	secured(newCA(t).identity(t))(&cfg)
	cfg.Log = log
	conn, err := net.Dial("udp", open(t, cfg).Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	block, err := aes.NewCipher(packetKey(1))
	if err != nil {
		t.Fatal(err)
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		t.Fatal(err)
	}
	// The oldest format takes the last byte for the length of the padding. As in one of
	// memberlist's acknowledgements, that byte exceeds the length of the message.
	const oldestFormat = 0
	replayed := gcm.Seal([]byte{oldestFormat}, nil, bytes.Repeat([]byte{0xc0}, 18), nil)
	garbage := bytes.Repeat([]byte{1}, len(replayed))
	for _, packet := range [][]byte{replayed, garbage} {
		if _, err := conn.Write(packet); err != nil {
			t.Fatal(err)
		}
	}
	awaitLine(t, logs, "no installed keys could decrypt") // the node has survived the first packet
}

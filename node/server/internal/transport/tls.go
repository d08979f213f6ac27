package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
	"go.uber.org/zap"

	"hearsay/node/security/certs"
)

const (
	// maxHandshake is the number of bytes that the other end may send during a TLS handshake, and
	// later without any plain text. crypto/tls alone would buffer a message of 256 KiB for anyone.
	// A chain of four 4096-bit RSA certificates needs about 8 KiB, and a record 18 KiB.
	maxHandshake = 32 << 10
	// maxClientHello is the part of maxHandshake that may be ClientHellos. A real one has about 2
	// KiB, and crypto/tls keeps it parsed in up to ten times its size.
	maxClientHello = 8 << 10
	// maxRetryRequest exceeds the length of a server's request for another ClientHello, but not
	// that of any other beginning of a handshake.
	maxRetryRequest = 128
	// closeWait is how long Close waits to send the alert that ends a TLS connection. crypto/tls
	// would wait 5s for a peer that does not read.
	closeWait = 5 * time.Millisecond
	// tlsRecord is the first byte of a TLS handshake.
	tlsRecord = 22
)

var (
	errHandshakeTooLong   = fmt.Errorf("the TLS handshake is longer than %d KiB", maxHandshake>>10)
	errClientHelloTooLong = fmt.Errorf("the TLS ClientHello is longer than %d KiB", maxClientHello>>10)
	errNoTLS              = errors.New("the other end does not use TLS; " +
		"a node needs --tls-cert-file, --tls-key-file and --tls-ca-file to connect to this one")
)

// A TLSConn is a TLS connection that is safe to offer to anyone: its handshake is limited in size,
// and Close does not wait for the other end.
type TLSConn struct {
	*tls.Conn
	raw *handshakeConn
}

// NewTLSConn wraps conn. The argument side is tls.Server or tls.Client.
func NewTLSConn(conn net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) *TLSConn {
	raw := &handshakeConn{Conn: conn, left: maxHandshake}
	return &TLSConn{Conn: side(raw, cfg), raw: raw}
}

// Handshake runs the handshake. It must be called once, before Read and Write.
func (c *TLSConn) Handshake() error {
	err := c.Conn.Handshake()
	c.raw.left = maxHandshake
	c.raw.pastHello.Store(true)
	return err
}

// Read implements net.Conn. It must not be called concurrently.
func (c *TLSConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.raw.left = maxHandshake
	}
	return n, err
}

// Close implements net.Conn.
func (c *TLSConn) Close() error {
	timer := time.AfterFunc(closeWait, func() { c.raw.Close() })
	defer timer.Stop()
	return c.Conn.Close()
}

// A handshakeConn limits the number of bytes that are read.
type handshakeConn struct {
	net.Conn
	left      int
	pastHello atomic.Bool // this end is the client, or has accepted a ClientHello
}

func (c *handshakeConn) Write(p []byte) (int, error) {
	if len(p) > maxRetryRequest {
		c.pastHello.Store(true)
	}
	return c.Conn.Write(p)
}

func (c *handshakeConn) Read(p []byte) (int, error) {
	left := c.left
	tooLong := errHandshakeTooLong
	if !c.pastHello.Load() {
		left = c.left - (maxHandshake - maxClientHello)
		tooLong = errClientHelloTooLong
	}
	if left == 0 {
		return 0, tooLong
	}
	n, err := c.Conn.Read(p[:min(len(p), left)])
	c.left -= n
	return n, err
}

// acceptTLS authenticates an inbound connection, whose deadline is set.
func (t *Transport) acceptTLS(conn net.Conn) (net.Conn, error) {
	if t.cfg.Identity == nil {
		return conn, nil
	}
	secured := NewTLSConn(conn, tls.Server, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return t.cfg.Identity().Accept, nil
	}})
	if err := certs.Explain(secured.Handshake()); err != nil {
		t.logHandshake(conn, err)
		return nil, err
	}
	return secured, nil
}

// dialTLS authenticates an outbound connection, and closes it if that fails or ctx is done first.
// In TLS 1.3 the dialer finishes first, so it learns only from its first Read that the peer has
// rejected its certificate.
func (t *Transport) dialTLS(ctx context.Context, conn net.Conn) (net.Conn, error) {
	if t.cfg.Identity == nil {
		return conn, nil
	}
	secured := NewTLSConn(conn, tls.Client, t.cfg.Identity().Dial)
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	err := certs.Explain(secured.Handshake())
	if !stop() {
		err = context.Cause(ctx)
	} else if err != nil {
		t.logHandshake(conn, err)
	}
	if err != nil {
		conn.Close()
		_, plain := errors.AsType[tls.RecordHeaderError](err)
		if plain || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
			err = errors.New("the node there closed the connection, or does not use TLS")
		}
		return nil, fmt.Errorf("TLS handshake with %s: %w", conn.RemoteAddr(), err)
	}
	return secured, nil
}

// logHandshake logs a failed handshake. Each cause has its own message, and so its own rate limit,
// because otherwise a port scan would hide the line about an expired certificate.
func (t *Transport) logHandshake(conn net.Conn, err error) {
	message := "a TLS handshake on the peer port failed"
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	op, _ := errors.AsType[*net.OpError](err)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed),
		errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, syscall.ECONNRESET):
		return // a health check, or a connection that was too slow
	case errors.Is(err, certs.ErrExpired):
		message = "rejected a peer whose certificate has expired or is not valid yet"
	case errors.Is(err, certs.ErrOtherCA):
		message = "rejected a peer whose certificate is from another CA"
	case errors.Is(err, certs.ErrNoPeerName), errors.Is(err, certs.ErrUsage):
		message = "rejected a peer whose certificate is not that of a node"
	case op != nil && op.Op == "remote error": // a TLS alert
		message = "the other end of a peer connection rejected this node; its log says why"
	case plain:
		message = "rejected a connection without TLS"
		err = errNoTLS
	}
	t.limitedLog.Warn(message, zap.Stringer("addr", conn.RemoteAddr()), zap.Error(err), zap.Uint64("since_start", t.stats.Refused.Add(1)))
}

// closeWhenDistrusted closes conn once the certificate that the peer showed in the handshake has
// expired or its CA has been removed, unless stop is called first. A peer that has a new
// certificate by then simply connects again.
func (t *Transport) closeWhenDistrusted(conn net.Conn) (stop func()) {
	secured, ok := conn.(*TLSConn)
	if !ok {
		return func() {}
	}
	chains := secured.ConnectionState().VerifiedChains
	t.mu.Lock()
	defer t.mu.Unlock()
	t.trusted[conn] = chains
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.trusted, conn)
	}
}

// checkTrust implements closeWhenDistrusted. It also reports that this node's own certificate has
// expired, because otherwise only its peers could say so.
func (t *Transport) checkTrust() {
	id := t.cfg.Identity()
	now := time.Now()
	if now.After(id.Expires) || now.After(id.CAExpires) {
		t.limitedLog.Error("this node's certificate or its CA has expired, so peers and clients reject it: renew it",
			zap.Time("expires", id.Expires), zap.Time("ca_expires", id.CAExpires))
	}
	distrusted := make(map[net.Conn]error)
	t.mu.Lock()
	for conn, chains := range t.trusted {
		if err := id.Trusts(chains, now); err != nil {
			distrusted[conn] = err
		}
	}
	t.mu.Unlock()
	for conn, err := range distrusted {
		t.limitedLog.Info("closed a stream, because the peer must show a current certificate",
			zap.Stringer("addr", conn.RemoteAddr()), zap.Error(err))
		conn.Close()
	}
}

// SetKeys replaces Config.Keys, which must not have been empty. It must not be called concurrently.
func (t *Transport) SetKeys(keys [][]byte) error {
	for _, key := range keys {
		if err := t.keyring.AddKey(key); err != nil {
			return err
		}
	}
	if err := t.keyring.UseKey(keys[0]); err != nil {
		return err
	}
	// Remove from the end, because RemoveKey shifts the later keys in a slice that memberlist may
	// be reading.
	for _, old := range slices.Backward(slices.Clone(t.keyring.GetKeys())) {
		if !slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, old) }) {
			if err := t.keyring.RemoveKey(old); err != nil {
				return err
			}
		}
	}
	return nil
}

func newKeyring(keys [][]byte) (*memberlist.Keyring, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	return memberlist.NewKeyring(keys, keys[0])
}

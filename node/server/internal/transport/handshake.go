package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"sync/atomic"
	"time"

	"hearsay/gossip"
	"hearsay/gossip/clonecheck"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// The dialer opens a stream by sending magic and its hello. The acceptor responds with one of these
// bytes:
//   - accept, followed by the acceptor's hello
//   - reject, followed by a length byte and the reason
//   - rejectFatal, which is like reject but also tells the dialer's node to stop
//
// It closes the connection without a response if the dialer is foreign; see foreign.go.
//
// After that, messages flow only from the dialer to the acceptor. The dialer sends a heartbeat when
// it has been idle for a third of IdleTimeout, and the acceptor sends one at the same interval as
// long as it reads bytes, even in the middle of a frame. Each side can therefore tell a slow peer
// from a dead or stuck one, even if the connection stays open.
const (
	// magic distinguishes a stream from a memberlist connection, whose first byte is either 244 or
	// less than 16.
	magic       = "hearsay\n"
	accept      = 1
	reject      = 0
	rejectFatal = 2

	maxReason = 255  // maximum length of the reason of a rejection, in bytes
	maxHello  = 1024 // maximum number of bytes read before a peer is identified
)

// heartbeat and goodbye are the frames that keep a stream alive and that end it. Both are encoded
// as a wire.Hello with a reserved node ID, so that every release can decode them. A node sends
// goodbye when it shuts down gracefully.
var (
	heartbeat = encodeHello(wire.Hello{Node: "beat"})
	goodbye   = encodeHello(wire.Hello{Node: goodbyeID})
)

const goodbyeID store.NodeID = "parting"

func encodeHello(h wire.Hello) []byte {
	frame, err := wire.NewEncoder().AppendHello(nil, h)
	if err != nil {
		panic(err) // the caller of Open has validated the lengths
	}
	return frame
}

// SetBootHistory sets the boot history that future handshakes send.
func (t *Transport) SetBootHistory(history clonecheck.History) { t.bootHistory.Store(&history) }

// hello returns this node's encoded hello. bulk marks the stream as one for chunks.
func (t *Transport) hello(bulk bool) []byte {
	return encodeHello(wire.Hello{
		Cluster:     t.cfg.Cluster,
		Node:        t.cfg.ID,
		Name:        t.cfg.Name,
		Region:      t.cfg.Region,
		BootHistory: *t.bootHistory.Load(),
		Bulk:        bulk,
		Seeds:       t.seedDigest.Load(),
	})
}

// A limitedConn counts and limits the bytes that are read from a connection.
type limitedConn struct {
	net.Conn
	count *atomic.Uint64
	left  int64 // number of bytes that may still be read
}

var errHelloTooLong = errors.New("peer sent too much before the handshake was over")

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.left == 0 {
		return 0, errHelloTooLong
	}
	n, err := c.Conn.Read(p[:min(int64(len(p)), c.left)])
	c.left -= int64(n)
	c.count.Add(uint64(n))
	return n, err
}

// limitHello wraps conn so that at most maxHello bytes can be read from it.
func (t *Transport) limitHello(conn net.Conn) *limitedConn {
	return &limitedConn{Conn: conn, count: &t.stats.BytesIn, left: maxHello}
}

// liftLimit replaces the limits of a handshake with IdleTimeout, once the peer is identified.
func (t *Transport) liftLimit(c *limitedConn) error {
	c.left = math.MaxInt64
	watched(c.Conn).silence = t.cfg.IdleTimeout
	return c.SetDeadline(time.Time{})
}

// handshake performs the dialer's side of the handshake, and records the peer's identity in s. want
// is the ID that the peer must have.
func (t *Transport) handshake(s *stream, want store.NodeID, bulk bool) error {
	own := t.hello(bulk)
	// The chunks of a bulk stream are in the emulated network already, so its hello would queue
	// behind them.
	if !bulk {
		ctx, cancel := context.WithTimeout(s.ctx, t.cfg.DialTimeout)
		defer cancel()
		if err := s.path.await(ctx, s.path.send(len(own))); err != nil {
			return err
		}
	}
	if _, err := s.conn.Write(append([]byte(magic), own...)); err != nil {
		return err
	}

	in := t.limitHello(s.conn)
	if err := t.readVerdict(in, want); err != nil {
		return err
	}
	s.heartbeats = wire.NewReader(in)
	hello, err := t.readHello(s.heartbeats)
	if err != nil {
		return err
	}

	if hello.Node != want {
		return fmt.Errorf("the peer is node %q, not %q", hello.Node, want)
	}
	if err := t.checkForeign(hello); err != nil {
		return err
	}
	if err := t.inbox.VerifyDisk(hello.Node, hello.BootHistory); err != nil {
		return err
	}
	s.peer = gossip.Peer{ID: want, Region: hello.Region, Name: hello.Name}
	s.boot = hello.BootHistory.Last()
	s.compresses = hello.Region != t.cfg.Region && !t.cfg.NoCompression
	return t.liftLimit(in)
}

// readVerdict reads the acceptor's response, and returns nil if it accepts the stream. It reports a
// rejection to the inbox.
func (t *Transport) readVerdict(r io.Reader, from store.NodeID) error {
	var verdict [1]byte
	if _, err := io.ReadFull(r, verdict[:]); err != nil {
		return fmt.Errorf("read handshake response: %w", err)
	}
	if verdict[0] == accept {
		return nil
	}
	reason, err := readReject(r)
	if verdict[0] == rejectFatal {
		t.inbox.RejectedAsCopy(from, reason)
	} else {
		t.inbox.RefusedByPeer()
	}
	if err != nil {
		return fmt.Errorf("read reason of rejection: %w", err)
	}
	return fmt.Errorf("rejected by the peer: %q", reason)
}

func (t *Transport) readHello(frames *wire.Reader) (wire.Hello, error) {
	frame, err := frames.Next()
	if err != nil {
		return wire.Hello{}, err
	}
	hello, err := wire.DecodeHello(frame)
	switch {
	case err != nil:
		return wire.Hello{}, err
	case hello.Cluster != t.cfg.Cluster:
		return hello, fmt.Errorf("the peer belongs to cluster %q, this node to %q", hello.Cluster, t.cfg.Cluster)
	case hello.Node == t.cfg.ID:
		return hello, errors.New("the peer has this node's id, probably from a copied data directory")
	}
	return hello, nil
}

func readReject(r io.Reader) (string, error) {
	var n [1]byte
	if _, err := io.ReadFull(r, n[:]); err != nil {
		return "", err
	}
	reason := make([]byte, n[0])
	if _, err := io.ReadFull(r, reason); err != nil {
		return "", err
	}
	return string(reason), nil
}

func encodeReject(why error) []byte {
	verdict := byte(reject)
	reason := why.Error()
	if isFatal(why) {
		verdict = rejectFatal
	}
	reason = reason[:min(len(reason), maxReason)]
	return append([]byte{verdict, byte(len(reason))}, reason...)
}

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
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// The dialer sends magic and its hello. The acceptor answers one byte:
//   - accept, followed by its own hello
//   - reject, followed by a length byte and the reason
//   - rejectFatal, the same, and the dialer's node must end
//
// Then messages go one way. Both sides send a heartbeat after a third of
// IdleTimeout. The dialer does so if it was silent, the acceptor if it received
// something. So each side notices a dead peer, even if the connection does not
// break.
const (
	// magic tells a stream from memberlist's, whose first byte is 244 or below 16.
	magic       = "hearsay\n"
	accept      = 1
	reject      = 0
	rejectFatal = 2

	maxReason = 255
	maxHello  = 1024 // bytes read from an unknown peer
)

// heartbeat and goodbye are hellos with reserved node ids, so that every
// release can decode them. A leaving node ends with goodbye.
var (
	heartbeat = encodeHello(wire.Hello{Node: "beat"})
	goodbye   = encodeHello(wire.Hello{Node: goodbyeID})
)

const goodbyeID store.NodeID = "parting"

func encodeHello(h wire.Hello) []byte {
	frame, err := wire.NewEncoder().AppendHello(nil, h)
	if err != nil {
		panic(err) // the config has labels that fit
	}
	return frame
}

// SetBootHistory is for new streams.
func (t *Transport) SetBootHistory(history bootcheck.History) { t.bootHistory.Store(&history) }

// hello returns this node's hello. Bulk is for a stream of chunks.
func (t *Transport) hello(bulk bool) []byte {
	return encodeHello(wire.Hello{
		Cluster: t.cfg.Cluster, Node: t.cfg.ID, Name: t.cfg.Name, Region: t.cfg.Region,
		BootHistory: *t.bootHistory.Load(), Bulk: bulk,
	})
}

type limitedConn struct {
	net.Conn
	count *atomic.Uint64
	left  int64         // bytes that may be read
	idle  time.Duration // timeout of each Read; 0 keeps the deadline
}

var errHelloTooLong = errors.New("peer sent too much before the handshake was over")

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.left == 0 {
		return 0, errHelloTooLong
	}
	if c.idle > 0 {
		if err := c.SetReadDeadline(time.Now().Add(c.idle)); err != nil {
			return 0, err
		}
	}
	n, err := c.Conn.Read(p[:min(int64(len(p)), c.left)])
	c.left -= int64(n)
	c.count.Add(uint64(n))
	return n, err
}

// limitHello is for peers that are not known yet, liftLimit for the others.
func (t *Transport) limitHello(conn net.Conn) *limitedConn {
	return &limitedConn{Conn: conn, count: &t.count.BytesIn, left: maxHello}
}

func (t *Transport) liftLimit(c *limitedConn) error {
	c.left, c.idle = math.MaxInt64, t.cfg.IdleTimeout
	return c.SetDeadline(time.Time{})
}

// handshake is the dialer's half, with the hello own. It records the peer in s.
func (t *Transport) handshake(s *stream, want store.NodeID, own []byte) error {
	ctx, cancel := context.WithTimeout(s.ctx, t.cfg.DialTimeout)
	defer cancel()
	if err := s.path.await(ctx, s.path.send(len(own))); err != nil {
		return err
	}
	if err := s.conn.SetDeadline(time.Now().Add(t.cfg.DialTimeout)); err != nil {
		return err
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
	if err := t.inbox.VerifyDisk(hello.Node, hello.BootHistory); err != nil {
		return err
	}
	s.peer, s.boot = gossip.Peer{ID: want, Region: hello.Region, Name: hello.Name}, hello.BootHistory.Last()
	return t.liftLimit(in)
}

// readVerdict returns nil if the peer accepts. The inbox learns of a rejection.
func (t *Transport) readVerdict(r io.Reader, from store.NodeID) error {
	var verdict [1]byte
	if _, err := io.ReadFull(r, verdict[:]); err != nil {
		return fmt.Errorf("read answer: %w", err)
	}
	if verdict[0] == accept {
		return nil
	}
	reason, err := readReject(r)
	if verdict[0] == rejectFatal {
		t.inbox.RejectedAsCopy(from, reason)
	} else {
		t.inbox.Deferred()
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
	verdict, reason := byte(reject), why.Error()
	if isFatal(why) {
		verdict = rejectFatal
	}
	reason = reason[:min(len(reason), maxReason)]
	return append([]byte{verdict, byte(len(reason))}, reason...)
}

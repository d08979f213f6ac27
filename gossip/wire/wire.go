// Package wire encodes gossip messages as frames. Simulated nodes and TCP links use the same bytes.
// DESIGN.md has the format.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"hearsay/gossip"
	"hearsay/store"
	"hearsay/store/msgpack"
)

// Version is the version of the format. Nodes of different versions do not talk to each other.
const Version = 2

// The bounds of messages. Append and Decode check the same ones, so an invalid message stops at its
// sender.
const (
	// MaxFrame is in bytes, without the length prefix. It suffices for a status with the most
	// origins, and for a gossip.LogBatch of the largest entries.
	MaxFrame = 8 << 20
	// MaxCredit is in bytes. It fits an int of 32 bits.
	MaxCredit = 1 << 30
	// MaxLabel is in bytes. It bounds the names in a Hello, and is the longest host name on Linux.
	MaxLabel = 64
	// MaxMembers bounds an epoch. A membership.Config must not allow more.
	MaxMembers = 1024
	// MaxHolders bounds a holder set, and half the list of unreachable nodes.
	MaxHolders = 128
)

var (
	// ErrTooLarge is returned for a frame above MaxFrame.
	ErrTooLarge = errors.New("wire: frame too large")
	// ErrVersion is returned for a frame of another Version.
	ErrVersion = errors.New("wire: another version of the format")
	// ErrKind is returned for a kind that only a later release knows. The receiver ignores the
	// message.
	ErrKind = errors.New("wire: unknown kind of message")
	// ErrMalformed is returned for bytes that are no frame, and for messages that break a bound or
	// a rule.
	ErrMalformed = errors.New("wire: malformed")
)

const (
	prefixLen = 4 // the length
	headLen   = 2 // version and kind
	sumLen    = 4 // the checksum
)

// A codec writes a message to a frame, or reads one from it. Each type has one method for both
// directions: see msgpack.Cursor.
type codec struct {
	store.Codec
	kind byte // of the message
	table
}

// message writes m, or reads a new one. It reports whether there is such a kind of message.
func (c *codec) message(m *gossip.Message) bool {
	return isKind(c, m, 2, "log batch", c.logBatch) ||
		isKind(c, m, 3, "status", c.status) ||
		isKind(c, m, 4, "pull", c.pull) ||
		isKind(c, m, 5, "membership message", c.membership) ||
		isKind(c, m, 6, "lease message", c.lease) ||
		isKind(c, m, 16, "fetch", c.fetch) ||
		isKind(c, m, 17, "chunk", c.chunk) ||
		isKind(c, m, 18, "offer", c.offer) ||
		isKind(c, m, 19, "has", c.has) ||
		isKind(c, m, 24, "repair", c.repair) ||
		isKind(c, m, 25, "snapshot request", c.snapshotRequest) ||
		isKind(c, m, 26, "snapshot page", c.snapshotPage) ||
		isKind(c, m, 27, "truncated log", c.logTruncated)
}

// isKind writes or reads m if it is of that kind.
func isKind[T any, M interface {
	*T
	gossip.Message
}](c *codec, m *gossip.Message, kind byte, name string, body func(string, M)) bool {
	if c.Reading() && c.kind == kind {
		*m = M(new(T))
	}
	typed, ok := (*m).(M)
	if ok {
		c.kind = kind
		body(name, typed)
	}
	return ok
}

// An Encoder encodes messages as frames. It keeps its scratch space between calls, but no part of a
// message. One goroutine uses it.
type Encoder struct{ c codec }

// NewEncoder returns an Encoder for any number of messages.
func NewEncoder() *Encoder { return &Encoder{} }

// Append appends m to dst as a frame with its length prefix. It returns ErrMalformed or
// ErrTooLarge for a message that Decode would reject. In that case dst is unchanged, although its
// spare capacity may have been overwritten.
func (e *Encoder) Append(dst []byte, m gossip.Message) ([]byte, error) {
	e.c.start(dst)
	if !e.c.message(&m) {
		e.c.Fail("", "%T has no encoding", m)
	}
	return e.c.finish(dst)
}

// start leaves room for what finish adds.
func (c *codec) start(dst []byte) {
	c.Cursor = msgpack.Writer(append(dst, 0, 0, 0, 0, Version, 0), msgpack.Strict)
}

func (c *codec) finish(dst []byte) ([]byte, error) {
	frame, err := c.Written(), c.Err()
	c.Cursor = msgpack.Cursor{}
	if err != nil {
		return dst, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	added := frame[len(dst):]
	added[prefixLen+1] = c.kind
	n := len(added) - prefixLen + sumLen
	if n > MaxFrame {
		return dst, fmt.Errorf("%w: %d bytes, the most is %d", ErrTooLarge, n, MaxFrame)
	}
	binary.BigEndian.PutUint32(added, uint32(n))
	return binary.BigEndian.AppendUint32(frame, checksum(added[prefixLen:])), nil
}

// Decode returns the message in frame, which has no length prefix. The message keeps nothing of
// frame. Its memory is in proportion to the frame, whatever the frame claims. Errors are
// ErrTooLarge, ErrVersion, ErrKind and ErrMalformed.
func Decode(frame []byte) (gossip.Message, error) {
	var c codec
	if err := c.unwrap(frame); err != nil {
		return nil, err
	}
	var m gossip.Message
	switch {
	case c.kind == kindHello:
		return nil, fmt.Errorf("%w: a hello where a message belongs", ErrMalformed)
	case !c.message(&m):
		return nil, fmt.Errorf("%w: %d", ErrKind, c.kind)
	}
	if err := c.done(); err != nil {
		return nil, err
	}
	return m, nil
}

// unwrap checks a frame, and makes c read its body.
func (c *codec) unwrap(frame []byte) error {
	if len(frame) > MaxFrame {
		return fmt.Errorf("%w: %d bytes, the most is %d", ErrTooLarge, len(frame), MaxFrame)
	}
	if len(frame) < headLen+sumLen {
		return fmt.Errorf("%w: %d bytes are too few for a frame", ErrMalformed, len(frame))
	}
	if v := frame[0]; v != Version {
		return fmt.Errorf("%w: %d here, %d there; run the same release on all nodes", ErrVersion, Version, v)
	}
	body := frame[:len(frame)-sumLen]
	if checksum(body) != binary.BigEndian.Uint32(frame[len(body):]) {
		return fmt.Errorf("%w: wrong checksum: the frame was corrupted in transit", ErrMalformed)
	}
	c.Cursor, c.kind = msgpack.Reader(body[headLen:], msgpack.Strict), frame[1]
	return nil
}

// done returns the error of a codec that has read a body.
func (c *codec) done() error {
	if err := c.Done(); err != nil {
		return fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

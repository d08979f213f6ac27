package wire

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
)

const (
	// readAhead is the size of one read from the connection, which may return several small frames.
	readAhead = 16 << 10
	// growStep is the minimum size of the frame buffer.
	growStep = 64 << 10
	// keepRoom is the size of the largest buffer that is reused. It is enough for a chunk.
	keepRoom = 2 << 20
)

// Reader splits a stream into frames.
type Reader struct {
	in     *bufio.Reader
	prefix [prefixLen]byte
	buf    []byte
}

// NewReader returns a Reader that reads from r. It may read beyond the current frame.
func NewReader(r io.Reader) *Reader {
	return &Reader{in: bufio.NewReaderSize(r, readAhead)}
}

// Next returns the next frame without its length prefix. The result is valid until the next call.
// Next returns io.EOF at the end of the stream, io.ErrUnexpectedEOF if the stream ends within a
// frame, and ErrTooLarge or ErrMalformed for an invalid length. The Reader cannot be used after an
// error.
func (r *Reader) Next() ([]byte, error) {
	if _, err := io.ReadFull(r.in, r.prefix[:]); err == io.EOF {
		return nil, io.EOF
	} else if err != nil {
		return nil, fmt.Errorf("read length of frame: %w", err)
	}
	length := binary.BigEndian.Uint32(r.prefix[:])
	if length > MaxFrame {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLarge, length, MaxFrame)
	}
	if length < headLen+sumLen {
		return nil, fmt.Errorf("%w: a frame of %d bytes is too short", ErrMalformed, length)
	}
	if cap(r.buf) > keepRoom {
		r.buf = nil
	}
	if err := r.fill(int(length)); err != nil {
		return nil, fmt.Errorf("read frame of %d bytes: %w", length, err)
	}
	return r.buf, nil
}

// fill reads n bytes. The buffer grows only as data arrives, at most doubling each time, so a peer
// cannot make it allocate memory merely by declaring a large length.
func (r *Reader) fill(n int) error {
	r.buf = r.buf[:0]
	for len(r.buf) < n {
		have := len(r.buf)
		room := max(cap(r.buf), growStep)
		if have == room {
			room *= 2
		}
		next := min(n, room)
		r.buf = slices.Grow(r.buf, next-have)[:next]
		if _, err := io.ReadFull(r.in, r.buf[have:]); err == io.EOF {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
	}
	return nil
}

package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"hearsay/node/io/bounded"
)

const readBytes = 64 << 10 // size of a Reader's buffer

// A Reader reads a backup. Call Next to advance to each entry, and then Read for as much of its
// value as is needed. Errors either wrap ErrDamaged or come from the underlying reader.
type Reader struct {
	in     *bufio.Reader
	sum    hash.Hash // hash of the stream before the current piece
	header Header
	totals Totals
	at     int64  // offset in the stream
	left   int64  // bytes of the current value not yet read into buf
	value  []byte // unread part of buf
	buf    []byte // the current piece
	err    error  // first error, which Next keeps returning
}

// NewReader reads the header from in, and returns a Reader for the rest.
func NewReader(in io.Reader) (*Reader, error) {
	r := &Reader{in: bufio.NewReaderSize(in, readBytes), sum: sha256.New()}
	first := make([]byte, len(magic))
	if err := r.fill(first); err != nil {
		return nil, err
	}
	switch {
	case string(first) == magic:
	case strings.HasPrefix(string(first), magicPrefix):
		return nil, fmt.Errorf("%w: unknown format %q, use the release that wrote it or a later one",
			ErrDamaged, bytes.TrimSpace(first[len(magicPrefix):]))
	default:
		return nil, fmt.Errorf("%w: it does not begin with a backup's header", ErrDamaged)
	}
	r.sum.Write(first)
	kind, payload, err := r.piece()
	switch {
	case err != nil:
		return nil, err
	case kind != kindHeader:
		return nil, r.damaged("found piece %q instead of %q", kind, kindHeader)
	}
	if err := bounded.Unmarshal(payload, &r.header); err != nil {
		return nil, r.damaged("piece %q: %.200v", kind, err)
	}
	return r, nil
}

// Check reads a whole backup to verify it, and returns its header and totals. If the backup is
// invalid, the error wraps ErrDamaged.
func Check(in io.Reader) (Header, Totals, error) {
	r, err := NewReader(in)
	for err == nil {
		_, err = r.Next()
	}
	if !errors.Is(err, io.EOF) {
		return Header{}, Totals{}, err
	}
	return r.header, r.totals, nil
}

// Header returns the header of the backup.
func (r *Reader) Header() Header { return r.header }

// Totals returns the totals of the entries read so far.
func (r *Reader) Totals() Totals { return r.totals }

// Next skips the rest of the current value and returns the next entry. At the end of a complete
// backup it returns io.EOF.
func (r *Reader) Next() (e Entry, err error) {
	if r.err == nil {
		e, r.err = r.next()
	}
	return e, r.err
}

func (r *Reader) next() (Entry, error) {
	if _, err := io.Copy(io.Discard, r); err != nil {
		return Entry{}, err
	}
	kind, payload, err := r.piece()
	switch {
	case err != nil:
		return Entry{}, err
	case kind == kindFooter:
		return Entry{}, r.end(payload)
	case kind != kindEntry:
		return Entry{}, r.damaged("found piece %q instead of an entry", kind)
	}
	var e Entry
	if err := cmp.Or(bounded.Unmarshal(payload, &e), e.validate()); err != nil {
		return Entry{}, r.damaged("entry: %.200v", err)
	}
	r.left = e.Size
	r.totals.add(&e)
	return e, nil
}

// Read reads from the value of the current entry.
func (r *Reader) Read(p []byte) (int, error) {
	if len(r.value) == 0 {
		if r.left == 0 {
			return 0, io.EOF
		}
		kind, payload, err := r.piece()
		continuesValue := kind == kindValue && len(payload) > 0 && int64(len(payload)) <= r.left
		if err == nil && !continuesValue {
			err = r.damaged("found piece %q of %d bytes where a value has %d bytes left", kind, len(payload), r.left)
		}
		if err != nil {
			r.err = err
			return 0, err
		}
		r.value = payload
		r.left -= int64(len(payload))
	}
	n := copy(p, r.value)
	r.value = r.value[n:]
	return n, nil
}

// end verifies the footer, and returns io.EOF if the backup is complete.
func (r *Reader) end(payload []byte) error {
	var f footer
	if err := bounded.Unmarshal(payload, &f); err != nil {
		return r.damaged("footer: %.200v", err)
	}
	if f.Totals != r.totals {
		return r.damaged("content is %+v, but the footer says %+v", r.totals, f.Totals)
	}
	if !bytes.Equal(f.SHA256, r.sum.Sum(nil)) {
		return r.damaged("its checksum does not match")
	}
	if _, err := r.in.ReadByte(); err != io.EOF {
		if err != nil {
			return err
		}
		return r.damaged("data after the footer")
	}
	return io.EOF
}

// piece reads and verifies the next piece. The payload is valid until the next call.
func (r *Reader) piece() (kind byte, payload []byte, err error) {
	r.sum.Write(r.buf) // never fails
	r.buf = slices.Grow(r.buf[:0], prefixBytes)[:prefixBytes]
	if err := r.fill(r.buf); err != nil {
		return 0, nil, err
	}
	kind = r.buf[0]
	n := int64(binary.BigEndian.Uint32(r.buf[1:]))
	if limit := maxPayload[kind]; n > limit {
		return 0, nil, r.damaged("piece %q of %d bytes, the maximum is %d", kind, n, limit)
	}
	r.buf = slices.Grow(r.buf, int(n)+sumBytes)[:prefixBytes+int(n)+sumBytes]
	if err := r.fill(r.buf[prefixBytes:]); err != nil {
		return 0, nil, err
	}
	body := len(r.buf) - sumBytes
	if crc32.Checksum(r.buf[:body], castagnoli) != binary.BigEndian.Uint32(r.buf[body:]) {
		return 0, nil, r.damaged("checksum of piece %q of %d bytes does not match", kind, n)
	}
	return kind, r.buf[prefixBytes:body], nil
}

// maxPayload is the maximum payload for each kind of piece. It is 0 for an unknown kind.
var maxPayload = map[byte]int64{kindHeader: maxHeader, kindEntry: maxEntry, kindFooter: maxEntry, kindValue: maxValue}

func (r *Reader) fill(p []byte) error {
	n, err := io.ReadFull(r.in, p)
	r.at += int64(n)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return r.damaged("it is truncated")
	}
	return err
}

func (r *Reader) damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s, at byte %d", ErrDamaged, fmt.Sprintf(format, args...), r.at)
}

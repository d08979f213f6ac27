package backup

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"slices"
)

// A Writer writes a backup. Call Add for each entry, and then Write for its value. After an error
// the output is invalid.
type Writer struct {
	out    io.Writer
	sum    hash.Hash // hash of all output so far
	totals Totals
	left   int64  // bytes of the current value not yet written
	buf    []byte // reused for each piece
}

// NewWriter writes the header h to out, and returns a Writer for the rest of the backup.
func NewWriter(out io.Writer, h Header) (*Writer, error) {
	w := &Writer{sum: sha256.New()}
	w.out = io.MultiWriter(out, w.sum)
	if _, err := io.WriteString(w.out, magic); err != nil {
		return nil, err
	}
	return w, w.writeJSON(kindHeader, h)
}

// Add writes e. The caller must then Write exactly e.Size bytes.
func (w *Writer) Add(e Entry) error {
	if w.left > 0 {
		return w.errShortValue()
	}
	if err := e.validate(); err != nil {
		return fmt.Errorf("entry %v: %w", e.Key(), err)
	}
	w.left = e.Size
	w.totals.add(&e)
	return w.writeJSON(kindEntry, e)
}

// Write writes part of the current entry's value.
func (w *Writer) Write(p []byte) (n int, err error) {
	if int64(len(p)) > w.left {
		return 0, fmt.Errorf("value is %d bytes longer than the size in its entry", int64(len(p))-w.left)
	}
	for part := range slices.Chunk(p, maxValue) {
		if err := w.writePiece(kindValue, part); err != nil {
			return n, err
		}
		n += len(part)
		w.left -= int64(len(part))
	}
	return n, nil
}

// Close writes the footer. It does not close the underlying writer.
func (w *Writer) Close() error {
	if w.left > 0 {
		return w.errShortValue()
	}
	return w.writeJSON(kindFooter, footer{Totals: w.totals, SHA256: w.sum.Sum(nil)})
}

func (w *Writer) errShortValue() error {
	return fmt.Errorf("value is %d bytes shorter than the size in its entry", w.left)
}

func (w *Writer) writeJSON(kind byte, v any) error {
	payload, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if int64(len(payload)) > maxPayload[kind] {
		return fmt.Errorf("piece %q of %d bytes, the maximum is %d", kind, len(payload), maxPayload[kind])
	}
	return w.writePiece(kind, payload)
}

func (w *Writer) writePiece(kind byte, payload []byte) error {
	b := append(slices.Grow(w.buf[:0], prefixBytes+len(payload)+sumBytes), kind)
	b = binary.BigEndian.AppendUint32(b, uint32(len(payload)))
	b = append(b, payload...)
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
	w.buf = b
	_, err := w.out.Write(b)
	return err
}

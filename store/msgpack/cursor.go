// Package msgpack describes how a type is stored as MessagePack, with one function per type that
// both encodes and decodes it. Wire messages, disk records and bookmarks all use it.
//
// The Encoder and Decoder of github.com/vmihailenco/msgpack write and read the individual values.
// Because the input may come from an untrusted peer, this package adds three protections:
//
//   - Every number and length has bounds, and a length is checked before memory is allocated for
//     it.
//   - The type of every value is checked. The library would read nil or a negative number as an
//     unsigned number.
//   - Unknown fields are skipped in a loop. Decoder.Skip recurses, so deeply nested input would
//     overflow the stack.
package msgpack

import (
	"bytes"
	"fmt"
	"math"

	"github.com/vmihailenco/msgpack/v5"
)

// A Cursor either encodes values into a buffer or decodes them from one. Each type has a single
// function that lists its fields in order, with their bounds, and serves both directions. When
// encoding, that function must not modify the value, because other goroutines may be reading it.
//
// Errors are sticky. After the first one, a Cursor decodes zeros and empty lists, so callers need
// to check Err only at the end. The name passed with each field appears in the error message.
type Cursor struct {
	mode Mode
	buf  *bytes.Buffer // the output so far, or the unread input

	// Exactly one of enc and dec is set. Errors from enc are ignored, because a write to buf cannot
	// fail.
	enc *msgpack.Encoder
	dec *msgpack.Decoder

	fields int // the number of fields of the open array that were written, or that remain to be read
	err    error

	labels *[256]string // recent results of Label, by hash; nil unless ShareLabels was called
}

// A Mode selects the checks that a Cursor performs.
type Mode bool

const (
	// Strict enforces all bounds in both directions, so whatever is encoded can also be decoded.
	Strict Mode = false
	// Lenient encodes any value. When decoding, it accepts numbers, strings and bytes that are out
	// of bounds, and sets that are not sorted. It still checks types and the lengths of arrays.
	Lenient Mode = true
)

// Writer returns a Cursor that appends to dst.
func Writer(dst []byte, mode Mode) Cursor {
	buf := bytes.NewBuffer(dst)
	return Cursor{mode: mode, buf: buf, enc: msgpack.NewEncoder(buf)}
}

// Reader returns a Cursor that decodes b. The decoded values share no memory with b.
func Reader(b []byte, mode Mode) Cursor {
	buf := bytes.NewBuffer(b)
	return Cursor{mode: mode, buf: buf, dec: msgpack.NewDecoder(buf), fields: math.MaxInt}
}

// Reset makes c start again with b, as if it had just been returned by Writer or Reader, but
// without allocating. It keeps the direction and the mode of c.
func (c *Cursor) Reset(b []byte) {
	*c.buf = *bytes.NewBuffer(b)
	c.fields = 0
	c.err = nil
	if c.Reading() {
		c.fields = math.MaxInt
	}
}

// Reading reports whether c decodes.
func (c *Cursor) Reading() bool { return c.dec != nil }

// Lenient reports whether c is in Lenient mode.
func (c *Cursor) Lenient() bool { return c.mode == Lenient }

// Written returns the slice that was passed to Writer, with the encoded values appended.
func (c *Cursor) Written() []byte { return c.buf.Bytes() }

// Err returns the first error.
func (c *Cursor) Err() error { return c.err }

// Done finishes decoding and returns the first error. Unread input is an error too.
func (c *Cursor) Done() error {
	if c.buf.Len() > 0 {
		c.Fail("", "%d bytes follow the body", c.buf.Len())
	}
	return c.err
}

// Fail records an error in the named field. It does nothing if c already has an error, or if c
// encodes in Lenient mode.
func (c *Cursor) Fail(name, format string, args ...any) {
	if c.err != nil || (!c.Reading() && c.Lenient()) {
		return
	}
	c.err = fmt.Errorf(format, args...)
	c.prefixError(name)
	if c.Reading() {
		c.buf.Reset() // so that all further reads fail and return zero
	}
}

func (c *Cursor) prefixError(name string) {
	if name != "" {
		c.err = fmt.Errorf("%s: %w", name, c.err)
	}
}

// An Array is an open array. Begin returns it, and End closes it.
type Array struct {
	name        string
	header      int // the offset of the array's header in the output
	outerFields int // the saved field count of the enclosing array
}

// Begin opens an array that holds the fields of a struct. There may be at most 15 fields, because
// End stores their number in a one-byte header. Use it as follows:
//
//	defer c.End(c.Begin(name))
func (c *Cursor) Begin(name string) Array {
	header := c.buf.Len()
	n := 0
	if c.Reading() {
		n = c.readLength(name, kindArray)
	} else {
		_ = c.nextField().EncodeArrayLen(0)
	}
	if c.err != nil {
		return Array{}
	}
	a := Array{name: name, header: header, outerFields: c.fields}
	c.fields = n
	return a
}

// End closes an array. When decoding, it skips any remaining fields, which a later release may have
// added.
func (c *Cursor) End(a Array) {
	if c.Reading() {
		c.skipFields()
	}
	if c.err != nil {
		c.prefixError(a.name)
		return
	}
	if !c.Reading() {
		c.buf.Bytes()[a.header] |= byte(c.fields)
	}
	c.fields = a.outerFields
}

// nextField counts one more field of the open array, and returns the encoder that writes it.
func (c *Cursor) nextField() *msgpack.Encoder {
	c.fields++
	return c.enc
}

// More reports whether optional trailing fields follow. When encoding, it returns present. When
// decoding, it reports whether the open array has unread fields.
func (c *Cursor) More(present bool) bool {
	if c.Reading() {
		return c.fields > 0
	}
	return present
}

// Null handles an optional field, and reports whether the field is nil. When encoding, it writes
// nil if absent is true. When decoding, it consumes the next value if that is nil.
func (c *Cursor) Null(absent bool) bool {
	if !c.Reading() {
		if absent {
			_ = c.nextField().EncodeNil()
		}
		return absent
	}
	if c.fields == 0 || c.peek() != kindNil {
		return false
	}
	c.fields--
	c.checkRead("", c.dec.DecodeNil())
	return true
}

// AtArray reports whether c decodes and the next value is an array.
func (c *Cursor) AtArray() bool { return c.Reading() && c.peek() == kindArray }

// Number encodes or decodes an unsigned number between lo and hi, inclusive.
func (c *Cursor) Number[T ~int | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64](name string, v *T, lo, hi T) {
	if !c.Reading() {
		_ = c.nextField().EncodeUint(uint64(*v))
	} else if n := c.readUint(name); n <= uint64(hi) || (c.Lenient() && uint64(T(n)) == n) {
		*v = T(n)
	} else {
		c.Fail(name, "%d exceeds the maximum of %d", n, hi)
	}
	if (*v < lo || *v > hi) && !c.Lenient() {
		c.Fail(name, "%d, must be %d to %d", *v, lo, hi)
	}
}

// Uint encodes or decodes an unsigned number that has no bounds.
func (c *Cursor) Uint(name string, v *uint64) {
	if c.Reading() {
		*v = c.readUint(name)
	} else {
		_ = c.nextField().EncodeUint(*v)
	}
}

// Bool encodes or decodes a boolean.
func (c *Cursor) Bool(name string, v *bool) {
	if c.Reading() {
		*v = c.readBool(name)
	} else {
		_ = c.nextField().EncodeBool(*v)
	}
}

// Text encodes or decodes a string of lo to hi bytes.
func (c *Cursor) Text(name string, s *string, lo, hi int) {
	if c.Reading() {
		*s = string(c.readText(name, lo, hi))
	} else {
		c.checkLength(name, kindString, len(*s), lo, hi)
		_ = c.nextField().EncodeString(*s)
	}
}

// ShareLabels makes Label reuse the strings that c has decoded recently. That costs 4 kB, and pays
// for itself if c decodes many inputs; see Reset.
func (c *Cursor) ShareLabels() { c.labels = new([256]string) }

// Label is like Text, for a short string that recurs in many inputs, such as a node ID. Sharing
// such a string saves an allocation, and equal strings at the same address are compared without
// reading them.
func (c *Cursor) Label(name string, s *string, lo, hi int) {
	if c.labels == nil || !c.Reading() {
		c.Text(name, s, lo, hi)
		return
	}
	text := c.readText(name, lo, hi)
	var hash byte
	for _, b := range text {
		hash = hash*31 + b
	}
	if c.labels[hash] != string(text) {
		c.labels[hash] = string(text)
	}
	*s = c.labels[hash]
}

// Bytes encodes or decodes a slice of lo to hi bytes. The decoded slice is a copy and is never nil.
func (c *Cursor) Bytes(name string, b *[]byte, lo, hi int) {
	n := c.BytesHead(name, len(*b), lo, hi)
	if c.Reading() {
		*b = make([]byte, n)
	}
	c.Raw(*b)
}

// BytesHead encodes n as the length of a byte string, or decodes such a length, and returns it. The
// caller then passes exactly that many bytes to Raw, in as many pieces as it likes.
func (c *Cursor) BytesHead(name string, n, lo, hi int) int {
	if c.Reading() {
		n = c.readLength(name, kindBytes)
	} else {
		_ = c.nextField().EncodeBytesLen(n)
	}
	return c.checkLength(name, kindBytes, n, lo, hi)
}

// Raw appends b to the output, or fills b from the input. It follows a call of BytesHead.
func (c *Cursor) Raw(b []byte) {
	if c.Reading() {
		copy(b, c.buf.Next(len(b)))
	} else {
		c.buf.Write(b)
	}
}

// arrayLength encodes n as the length of an array, or decodes such a length, and returns it.
func (c *Cursor) arrayLength(name string, n, lo, hi int) int {
	if c.Reading() {
		n = c.readLength(name, kindArray)
	} else {
		_ = c.nextField().EncodeArrayLen(n)
	}
	return c.checkLength(name, kindArray, n, lo, hi)
}

// checkLength fails c if n is out of bounds. It returns n, or 0 if c has an error.
func (c *Cursor) checkLength(name string, k kind, n, lo, hi int) int {
	if (n < lo || n > hi) && (!c.Lenient() || k == kindArray) {
		c.Fail(name, "length %d, must be %d to %d", n, lo, hi)
	}
	if c.err != nil {
		return 0
	}
	return n
}

// Repeat encodes or decodes an array of exactly n elements, by calling element for each index.
func (c *Cursor) Repeat(name string, n int, element func(i int)) {
	n = c.arrayLength(name, n, n, n)
	fields := c.fields
	c.fields = n
	for i := range n {
		element(i)
	}
	c.fields = fields
}

// List encodes or decodes a slice of lo to hi elements. An empty array leaves *list unchanged.
// element encodes or decodes one element, and should be a method value that is bound to the Cursor.
// It does not take the Cursor as an argument, because that would make the Cursor escape to the
// heap.
func (c *Cursor) List[T any](name string, list *[]T, lo, hi int, element func(name string, v *T)) {
	n := c.arrayLength(name, len(*list), lo, hi)
	fields := c.fields
	if c.Reading() && n > 0 {
		// The sender may have lied about n, so the size of the input limits the allocation.
		const typicalElementBytes = 8
		*list = make([]T, 0, min(n, 1+c.buf.Len()/typicalElementBytes))
		c.fields = n
	}
	for i := range n {
		if c.Reading() {
			*list = append(*list, *new(T))
		}
		element("", &(*list)[i])
		if c.err != nil {
			c.prefixError(fmt.Sprint(name, " ", i))
			return
		}
	}
	c.fields = fields
}

// Set is like List, but requires the elements to be strictly ascending, which rules out duplicates.
func (c *Cursor) Set[T any](name string, list *[]T, lo, hi int, element func(string, *T), compare func(a, b T) int) {
	c.List(name, list, lo, hi, element)
	for i := 1; i < len(*list) && !c.Lenient() && c.err == nil; i++ {
		if compare((*list)[i-1], (*list)[i]) >= 0 {
			c.Fail(fmt.Sprint(name, " ", i), "out of order")
		}
	}
}

// Allocated returns *p. When decoding, it first sets *p to a new value.
func (c *Cursor) Allocated[T any](p **T) *T {
	if c.Reading() {
		*p = new(T)
	}
	return *p
}

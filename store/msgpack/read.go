package msgpack

import "github.com/vmihailenco/msgpack/v5/msgpcode"

// A kind is the type of a MessagePack value.
type kind byte

const (
	kindNone kind = iota // the end of the input, or the one code that MessagePack does not use
	kindNil
	kindBool
	kindUint
	kindOtherNumber // signed or floating-point; no field has this kind
	kindString
	kindBytes
	kindArray
	kindMap
	kindExt
)

func (k kind) String() string {
	return [...]string{
		"no value", "nil", "a bool", "an unsigned number", "a signed or floating-point number",
		"a string", "bytes", "an array", "a map", "an extension",
	}[k]
}

// peek returns the kind of the next value without consuming it.
func (c *Cursor) peek() kind {
	if c.buf.Len() == 0 {
		return kindNone
	}
	switch code := c.buf.Bytes()[0]; {
	case code <= msgpcode.PosFixedNumHigh, msgpcode.Uint8 <= code && code <= msgpcode.Uint64:
		return kindUint
	case code == msgpcode.Nil:
		return kindNil
	case msgpcode.IsFixedArray(code), code == msgpcode.Array16, code == msgpcode.Array32:
		return kindArray
	case msgpcode.IsString(code):
		return kindString
	case msgpcode.IsBin(code):
		return kindBytes
	case code == msgpcode.False, code == msgpcode.True:
		return kindBool
	case msgpcode.IsFixedMap(code), code == msgpcode.Map16, code == msgpcode.Map32:
		return kindMap
	case msgpcode.IsExt(code):
		return kindExt
	case code >= msgpcode.NegFixedNumLow, msgpcode.Int8 <= code && code <= msgpcode.Int64,
		code == msgpcode.Float, code == msgpcode.Double:
		return kindOtherNumber
	}
	return kindNone
}

// expect reports whether the open array has another field and that field has kind k. If so, it
// counts the field as read. Otherwise it fails c.
func (c *Cursor) expect(name string, k kind) bool {
	if c.fields == 0 {
		c.Fail(name, "missing")
		return false
	}
	if found := c.peek(); found != k {
		c.Fail(name, "expected %s, found %s", k, found)
		return false
	}
	c.fields--
	return true
}

// checkRead fails c if the decoder returned an error. The value's kind has been checked by then, so
// the only possible cause is truncated input. The error is not wrapped, because a caller that reads
// frames from a connection would mistake io.EOF for the end of that connection.
func (c *Cursor) checkRead(name string, err error) {
	if err != nil {
		c.Fail(name, "the value is truncated")
	}
}

func (c *Cursor) readUint(name string) uint64 {
	if !c.expect(name, kindUint) {
		return 0
	}
	n, err := c.dec.DecodeUint64()
	c.checkRead(name, err)
	return n
}

func (c *Cursor) readBool(name string) bool {
	if !c.expect(name, kindBool) {
		return false
	}
	b, err := c.dec.DecodeBool()
	c.checkRead(name, err)
	return b
}

// readText reads a string of lo to hi bytes. The result shares memory with the input.
func (c *Cursor) readText(name string, lo, hi int) []byte {
	n := c.readLength(name, kindString)
	return c.buf.Next(c.checkLength(name, kindString, n, lo, hi))
}

// readLength reads the header of a value of kind k, and returns the number of its bytes or
// elements. Every element takes at least one byte, so a length that exceeds the rest of the input
// is an error.
func (c *Cursor) readLength(name string, k kind) (n int) {
	if !c.expect(name, k) {
		return 0
	}
	var err error
	switch k {
	case kindArray:
		n, err = c.dec.DecodeArrayLen()
	case kindMap:
		n, err = c.dec.DecodeMapLen()
	case kindExt:
		_, n, err = c.dec.DecodeExtHeader()
	default:
		n, err = c.dec.DecodeBytesLen()
	}
	c.checkRead(name, err)
	if n < 0 || n > c.buf.Len() { // on 32-bit platforms, the library's int can overflow
		c.Fail(name, "length %d, only %d bytes are left", uint32(n), c.buf.Len())
		return 0
	}
	return n
}

// skipFields skips the unread fields of the open array. It counts the values that remain instead of
// recursing, because the sender chooses how deeply they are nested.
func (c *Cursor) skipFields() {
	const name = "unknown field"
	for remaining := uint64(c.fields); remaining > 0 && c.err == nil; remaining-- {
		c.fields = 1
		switch k := c.peek(); k {
		case kindNone:
			c.Fail(name, "expected a value, found none")
		case kindArray:
			remaining += uint64(c.readLength(name, k))
		case kindMap:
			remaining += 2 * uint64(c.readLength(name, k))
		case kindString, kindBytes, kindExt:
			c.buf.Next(c.readLength(name, k))
		default:
			c.checkRead(name, c.dec.Skip()) // a scalar, so Skip does not recurse
		}
	}
}

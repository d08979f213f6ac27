package msgpack

import (
	"encoding/binary"
	"math"
)

// family is the kind of a MessagePack value.
type family byte

const (
	none family = iota // the end of the buffer, or no value
	nils
	bools
	uints
	numbers // signed and floating, unused by fields
	texts
	bins
	arrays
	maps
	exts
)

func (f family) String() string {
	return [...]string{
		"no value", "nil", "a bool", "an unsigned number", "a signed or floating number",
		"text", "bytes", "an array", "a map", "an extension",
	}[f]
}

const (
	codeArray = 0x90 // without fields
	codeText  = 0xa0 // without bytes
	codeNil   = 0xc0
	codeFalse = 0xc2
)

// appendUint and appendLength must stay small enough to be inlined.
func appendUint(b []byte, n uint64) []byte {
	switch {
	case n < 128:
		return append(b, byte(n))
	case n <= math.MaxUint8:
		return append(b, 0xcc, byte(n))
	case n <= math.MaxUint16:
		return append(b, 0xcd, byte(n>>8), byte(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, 0xce), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, 0xcf), n)
}

// wideCodes has the first bytes of lengths that follow in two bytes. Those of one and four bytes
// are beside them.
var wideCodes = [...]byte{texts: 0xda, bins: 0xc5, arrays: 0xdc}

func appendLength(b []byte, f family, n int) []byte {
	switch {
	case f == texts && n < 32:
		return append(b, codeText|byte(n))
	case f == arrays && n < 16:
		return append(b, codeArray|byte(n))
	case f != arrays && n <= math.MaxUint8: // arrays have no such code
		return append(b, wideCodes[f]-1, byte(n))
	case n <= math.MaxUint16:
		return append(b, wideCodes[f], byte(n>>8), byte(n))
	}
	return binary.BigEndian.AppendUint32(append(b, wideCodes[f]+1), uint32(n))
}

// A code is what the first byte of a value says.
type code struct {
	family family
	short  byte // the number or length, if width is 0
	width  byte // bytes of the number or length that follows
}

var codes = func() (all [256]code) {
	for b := range all {
		all[b] = codeOf(byte(b))
	}
	return all
}()

func codeOf(b byte) code {
	switch {
	case b < 0x80:
		return code{family: uints, short: b}
	case b < 0x90:
		return code{family: maps, short: b & 0x0f}
	case b < 0xa0:
		return code{family: arrays, short: b & 0x0f}
	case b < 0xc0:
		return code{family: texts, short: b & 0x1f}
	case b == codeNil:
		return code{family: nils}
	case b == 0xc1:
		return code{family: none}
	case b < 0xc4:
		return code{family: bools, short: b & 1}
	case b < 0xc7:
		return code{family: bins, width: 1 << (b - 0xc4)}
	case b < 0xca:
		return code{family: exts, width: 1 << (b - 0xc7)}
	case b < 0xcc:
		return code{family: numbers, width: 4 << (b - 0xca)}
	case b < 0xd0:
		return code{family: uints, width: 1 << (b - 0xcc)}
	case b < 0xd4:
		return code{family: numbers, width: 1 << (b - 0xd0)}
	case b < 0xd9:
		return code{family: exts, short: 1 << (b - 0xd4)}
	case b < 0xdc:
		return code{family: texts, width: 1 << (b - 0xd9)}
	case b < 0xde:
		return code{family: arrays, width: 2 << (b - 0xdc)}
	case b < 0xe0:
		return code{family: maps, width: 2 << (b - 0xde)}
	}
	return code{family: numbers}
}

// firstCode has no family unless in begins with a whole head.
func firstCode(in []byte) code {
	if len(in) == 0 || int(codes[in[0]].width) >= len(in) {
		return code{}
	}
	return codes[in[0]]
}

func (c *Cursor) peek() family { return firstCode(c.buf[c.at:]).family }

// read reads the head of a field of family f: its number or length.
func (c *Cursor) read(what string, f family) uint64 {
	in := c.buf[c.at:]
	code := firstCode(in)
	if c.fields == 0 || code.family != f {
		c.failToRead(what, f)
		return 0
	}
	c.fields--
	switch code.width { // with constant steps, the next read need not wait for the table
	case 0:
		c.at++
		return uint64(code.short)
	case 1:
		c.at += 2
		return uint64(in[1])
	case 2:
		c.at += 3
		return uint64(binary.BigEndian.Uint16(in[1:]))
	case 4:
		c.at += 5
		return uint64(binary.BigEndian.Uint32(in[1:]))
	}
	c.at += 9
	return binary.BigEndian.Uint64(in[1:])
}

func (c *Cursor) failToRead(what string, f family) {
	if c.fields == 0 {
		c.Fail(what, "missing")
	} else {
		c.Fail(what, "%s where %s belongs", c.peek(), f)
	}
}

// skip skips the rest of the open array. It does not recurse, because the sender chooses how deep
// values nest.
func (c *Cursor) skip() {
	for todo := uint64(c.fields); todo > 0 && c.err == nil; todo-- {
		c.fields = 1
		switch f := c.peek(); f {
		case none:
			c.Fail("", "no value where an unknown field belongs")
		case arrays:
			todo += c.read("", f)
		case maps:
			todo += 2 * c.read("", f)
		case texts, bins, exts:
			n := c.read("", f)
			if f == exts {
				n++ // their type
			}
			if n > uint64(c.remaining()) {
				c.Fail("", "%d bytes in an unknown field, only %d are left", n, c.remaining())
				return
			}
			c.at += int(n)
		default:
			c.read("", f)
		}
	}
}

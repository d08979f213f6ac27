// Package msgpack writes and reads MessagePack by one description for each type.
//
// It reads bytes that nobody vouches for. The usual library takes nil for zero, overflows lengths on
// 32 bits, and recurses without a bound.
package msgpack

import (
	"fmt"
	"math"
)

// A Cursor writes values to a buffer, or reads them from one. Each type has one function for both
// directions, with its fields in order and their bounds. The function must not change what it
// writes, because other goroutines may read that.
//
// After its first error, a Cursor reads zeros and empty lists. So the functions need not check Err.
// The names that they pass say where the error is.
type Cursor struct {
	reading bool
	mode    Mode
	buf     []byte
	at      int // where reading goes on
	fields  int // of the open array: how many are written, or left to read
	err     error
}

// A Mode says what a Cursor checks.
type Mode bool

const (
	// Strict checks the same in both directions.
	Strict Mode = false
	// Lenient writes anything. It reads numbers, text and bytes beyond their bounds, and sets out of order.
	Lenient Mode = true
)

// Writer returns a Cursor that appends to dst.
func Writer(dst []byte, mode Mode) Cursor { return Cursor{mode: mode, buf: dst} }

// Reader returns a Cursor that reads b. What it reads keeps nothing of b.
func Reader(b []byte, mode Mode) Cursor {
	return Cursor{reading: true, mode: mode, buf: b, fields: math.MaxInt}
}

// Reading reports whether c reads.
func (c *Cursor) Reading() bool { return c.reading }

// Lenient reports whether that is the mode of c.
func (c *Cursor) Lenient() bool { return c.mode == Lenient }

// Written returns the buffer of a Writer.
func (c *Cursor) Written() []byte { return c.buf }

// Err returns the first error.
func (c *Cursor) Err() error { return c.err }

// Done returns the error of a Reader that has read all it wants.
func (c *Cursor) Done() error {
	if c.remaining() > 0 {
		c.Fail("", "%d bytes follow the body", c.remaining())
	}
	return c.err
}

// Fail sets the error of c, unless it has one.
func (c *Cursor) Fail(what, format string, args ...any) {
	if c.err == nil && (c.reading || c.mode == Strict) {
		c.err = fmt.Errorf(format, args...)
		c.locate(what)
		c.at = len(c.buf)
	}
}

func (c *Cursor) locate(what string) {
	if what != "" {
		c.err = fmt.Errorf("%s: %w", what, c.err)
	}
}

func (c *Cursor) remaining() int { return len(c.buf) - c.at }

// An Array is what End needs to know.
type Array struct {
	what  string
	head  int // where it begins in the buffer
	outer int // fields of the array around it
}

// Begin opens an array of at most 15 fields. The caller defers End.
func (c *Cursor) Begin(what string) Array {
	head, n := len(c.buf), 0
	if c.reading {
		n = c.readLength(what, arrays)
	} else {
		c.fields++
		c.buf = append(c.buf, codeArray)
	}
	if c.err != nil {
		return Array{}
	}
	a := Array{what, head, c.fields}
	c.fields = n
	return a
}

// End skips fields that only a later release knows.
func (c *Cursor) End(a Array) {
	if c.reading && c.fields > 0 {
		c.skip()
	}
	if c.err != nil {
		c.locate(a.what)
		return
	}
	if !c.reading {
		c.buf[a.head] |= byte(c.fields)
	}
	c.fields = a.outer
}

// More reports whether optional fields follow: when writing if some, when reading if the array has
// more fields.
func (c *Cursor) More(some bool) bool {
	if c.reading {
		return c.fields > 0
	}
	return some
}

// Null writes nil if absent, or reads nil if it is next. It reports whether it did.
func (c *Cursor) Null(absent bool) bool {
	if !c.reading {
		if absent {
			c.fields++
			c.buf = append(c.buf, codeNil)
		}
		return absent
	}
	if c.fields == 0 || c.at == len(c.buf) || c.buf[c.at] != codeNil {
		return false
	}
	c.fields--
	c.at++
	return true
}

// AtArray reports whether c reads an array next.
func (c *Cursor) AtArray() bool { return c.reading && c.peek() == arrays }

// readLength reads the length of text or bytes, or of an array. As many bytes are left to read.
func (c *Cursor) readLength(what string, f family) int {
	n := c.read(what, f)
	if n > uint64(c.remaining()) {
		c.Fail(what, "length %d, only %d bytes are left", n, c.remaining())
		return 0
	}
	return int(n)
}

// length writes n, or reads a length.
func (c *Cursor) length(what string, f family, n, least, most int) int {
	if c.reading {
		n = c.readLength(what, f)
	} else {
		c.fields++
		c.buf = appendLength(c.buf, f, n)
	}
	if (n < least || n > most) && (c.mode == Strict || f == arrays) {
		c.Fail(what, "length %d, must be %d to %d", n, least, most)
	}
	if c.err != nil {
		return 0
	}
	return n
}

// Number is an unsigned number within bounds.
func Number[T ~int | ~int64 | ~uint8 | ~uint16 | ~uint32 | ~uint64](c *Cursor, what string, v *T, least, most T) {
	if !c.reading {
		c.fields++
		c.buf = appendUint(c.buf, uint64(*v))
	} else if n := c.read(what, uints); n <= uint64(most) || c.mode == Lenient && uint64(T(n)) == n {
		*v = T(n)
	} else {
		c.Fail(what, "%d, the most is %d", n, most)
	}
	if (*v < least || *v > most) && c.mode == Strict {
		c.Fail(what, "%d, must be %d to %d", *v, least, most)
	}
}

// Uint is any unsigned number.
func (c *Cursor) Uint(what string, v *uint64) {
	if c.reading {
		*v = c.read(what, uints)
	} else {
		c.fields++
		c.buf = appendUint(c.buf, *v)
	}
}

// Bool is true or false.
func (c *Cursor) Bool(what string, v *bool) {
	if c.reading {
		*v = c.read(what, bools) == 1
		return
	}
	code := byte(codeFalse)
	if *v {
		code++
	}
	c.fields++
	c.buf = append(c.buf, code)
}

// Text is a string of least to most bytes.
func (c *Cursor) Text(what string, s *string, least, most int) {
	n := c.length(what, texts, len(*s), least, most)
	if c.reading {
		*s = string(c.take(n))
	} else {
		c.buf = append(c.buf, *s...)
	}
}

// Bytes reads a copy, never nil.
func (c *Cursor) Bytes(what string, b *[]byte, least, most int) {
	n := c.length(what, bins, len(*b), least, most)
	if c.reading {
		in := c.take(n)
		own := make([]byte, len(in))
		copy(own, in)
		*b = own
	} else {
		c.buf = append(c.buf, *b...)
	}
}

// BytesHead is the length of bytes that are in several places. Calls of Raw follow, for as many.
func (c *Cursor) BytesHead(what string, n, least, most int) int {
	return c.length(what, bins, n, least, most)
}

// Raw writes b, or fills it.
func (c *Cursor) Raw(b []byte) {
	if c.reading {
		c.at += copy(b, c.buf[c.at:])
	} else {
		c.buf = append(c.buf, b...)
	}
}

func (c *Cursor) take(n int) []byte {
	c.at += n
	return c.buf[c.at-n : c.at]
}

// Repeat is an array of exactly n elements.
func (c *Cursor) Repeat(what string, n int, element func(i int)) {
	n = c.length(what, arrays, n, n, n)
	fields := c.fields
	c.fields = n
	for i := range n {
		element(i)
	}
	c.fields = fields
}

// List is an array of elements. It reads nil for an empty one. Element is a method value, because a
// Cursor that is passed to a function value would move to the heap.
func List[T any](c *Cursor, what string, l *[]T, least, most int, element func(what string, v *T)) {
	n := c.length(what, arrays, len(*l), least, most)
	fields := c.fields
	if c.reading && n > 0 {
		*l = make([]T, 0, min(n, 1+c.remaining()/8)) // n may be a false claim
		c.fields = n
	}
	for i := range n {
		if c.reading {
			*l = append(*l, *new(T))
		}
		element("", &(*l)[i])
		if c.err != nil {
			c.locate(fmt.Sprint(what, " ", i))
			return
		}
	}
	c.fields = fields
}

// Set is a list in ascending order. So nothing is in it twice.
func Set[T any](c *Cursor, what string, l *[]T, least, most int, element func(string, *T), compare func(a, b T) int) {
	List(c, what, l, least, most, element)
	for i := 1; i < len(*l) && c.mode == Strict && c.err == nil; i++ {
		if compare((*l)[i-1], (*l)[i]) >= 0 {
			c.Fail(fmt.Sprint(what, " ", i), "out of order")
		}
	}
}

// Allocated returns what p points to, which is new when reading.
func Allocated[T any](c *Cursor, p **T) *T {
	if c.reading {
		*p = new(T)
	}
	return *p
}

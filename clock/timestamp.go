package clock

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// A Timestamp is a 96-bit value of a hybrid logical clock (Kulkarni et al., "Logical Physical
// Clocks", 2014). The zero Timestamp sorts before all others.
type Timestamp struct {
	// Wall is the physical part, which comes from the cluster time. It is never negative.
	Wall Time
	// Logical orders timestamps with the same Wall.
	Logical uint32
}

// ErrTimestamp is returned by ParseTimestamp for text that is not in the format of
// Timestamp.String.
var ErrTimestamp = errors.New("clock: not a timestamp")

// These are the widths of a timestamp's text.
const (
	wallDigits    = 19 // enough for math.MaxInt64
	logicalDigits = 10 // enough for math.MaxUint32
	textLen       = wallDigits + 1 + logicalDigits
)

// Compare returns -1 if t is before u, 0 if they are equal, and +1 if t is after u.
func (t Timestamp) Compare(u Timestamp) int {
	switch { // without cmp.Compare, so that the compiler inlines this method
	case t == u:
		return 0
	case t.before(u):
		return -1
	}
	return +1
}

func (t Timestamp) before(u Timestamp) bool {
	return t.Wall < u.Wall || (t.Wall == u.Wall && t.Logical < u.Logical)
}

// Later returns the greater of t and u.
func Later(t, u Timestamp) Timestamp {
	if t.before(u) {
		return u
	}
	return t
}

// Earlier returns the lesser of t and u.
func Earlier(t, u Timestamp) Timestamp {
	if u.before(t) {
		return u
	}
	return t
}

// Next returns the smallest timestamp after t. When Logical overflows it carries into Wall, so a
// node can keep writing even if its physical clock is stuck.
func (t Timestamp) Next() Timestamp {
	if t.Logical < math.MaxUint32 {
		return Timestamp{Wall: t.Wall, Logical: t.Logical + 1}
	}
	return Timestamp{Wall: t.Wall + 1}
}

// IsZero reports whether t is the zero Timestamp.
func (t Timestamp) IsZero() bool { return t == Timestamp{} }

// String formats t as two fixed-width decimal numbers, so that the strings sort in timestamp order.
func (t Timestamp) String() string { return string(t.Append(make([]byte, 0, textLen))) }

// Append appends t to b in the format of String.
func (t Timestamp) Append(b []byte) []byte {
	b = appendPadded(b, int64(t.Wall), wallDigits)
	b = append(b, '.')
	return appendPadded(b, int64(t.Logical), logicalDigits)
}

// appendPadded appends n with leading zeros. It avoids package fmt for speed, because the response
// to every read contains two timestamps.
func appendPadded(b []byte, n int64, width int) []byte {
	if n < 0 {
		return fmt.Appendf(b, "%0*d", width, n)
	}
	text := strconv.AppendInt(make([]byte, 0, wallDigits), n, 10)
	for range width - len(text) {
		b = append(b, '0')
	}
	return append(b, text...)
}

// ParseTimestamp parses the format of Timestamp.String. It returns ErrTimestamp for any other text.
func ParseTimestamp(s string) (Timestamp, error) {
	wallText, logicalText, _ := strings.Cut(s, ".")
	wall, wallErr := strconv.ParseUint(wallText, 10, 63)
	logical, logicalErr := strconv.ParseUint(logicalText, 10, 32)
	if wallErr != nil || logicalErr != nil || len(wallText) != wallDigits || len(logicalText) != logicalDigits {
		return Timestamp{}, fmt.Errorf("%w: %q", ErrTimestamp, s)
	}
	return Timestamp{Wall: Time(wall), Logical: uint32(logical)}, nil
}

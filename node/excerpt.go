package node

import (
	"encoding/base64"
	"unicode/utf8"

	"hearsay/store"
)

// The lengths of Excerpt.Prefix, in bytes. Those of a conflict are short, unless they need more to
// show where the values differ. LongExcerpt also limits Excerpt.Part.
const (
	ShortExcerpt = 64
	LongExcerpt  = 1024
)

// An Excerpt summarizes an entry's value, so that operators can identify a losing write after the
// entry has been overwritten.
type Excerpt struct {
	Deleted bool   `json:"deleted"` // the write deleted the key
	Bytes   int64  `json:"bytes"`   // length of the whole value
	Prefix  string `json:"begins"`  // first bytes of the value; empty for a large value
	// Part is the whole value of a conflict if that has at most LongExcerpt bytes. Otherwise it has
	// the bytes from Offset on, which include the first one in which the two values differ. It is
	// empty for a large value.
	Part   Binary `json:"part,omitempty"`
	Offset int    `json:"offset,omitempty"`
}

// Binary is a string of any bytes. JSON has it in base64, because a JSON string must be UTF-8.
type Binary string

// MarshalText implements encoding.TextMarshaler.
func (b Binary) MarshalText() ([]byte, error) {
	return base64.StdEncoding.AppendEncode(nil, []byte(b)), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (b *Binary) UnmarshalText(text []byte) error {
	decoded, err := base64.StdEncoding.AppendDecode(nil, text)
	*b = Binary(decoded)
	return err
}

// ExcerptOf returns an excerpt of e with a prefix of at most length bytes. It shares no memory with
// e.
func ExcerptOf(e *store.Entry, length int) Excerpt {
	return Excerpt{Deleted: e.Tombstone, Bytes: e.ValueSize(), Prefix: TextPrefix(e.Value, length)}
}

// excerptBeside returns the excerpt of e for its conflict with other.
func excerptBeside(e, other *store.Entry) Excerpt {
	common := commonPrefix(e.Value, other.Value)
	excerpt := ExcerptOf(e, min(common+ShortExcerpt, LongExcerpt))
	if len(e.Value) > LongExcerpt && common+ShortExcerpt > LongExcerpt {
		excerpt.Offset = characterStart(e.Value, common-ShortExcerpt)
	}
	excerpt.Part = Binary(TextPrefix(e.Value[excerpt.Offset:], LongExcerpt))
	return excerpt
}

// commonPrefix returns in how many first bytes a and b agree.
func commonPrefix(a, b []byte) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// TextPrefix returns at most length bytes from the start of value, without splitting a UTF-8
// character.
func TextPrefix(value []byte, length int) string {
	return string(value[:characterStart(value, min(len(value), length))])
}

// characterStart moves the index i back to the start of its UTF-8 character, if it is within one.
func characterStart(value []byte, i int) int {
	n := i
	for n < len(value) && n > max(0, i-utf8.UTFMax) && !utf8.RuneStart(value[n]) {
		n--
	}
	return n
}

// Package rawjson takes a JSON text apart without allocating.
//
// encoding/json copies every name and string that it passes, some of them several times, so a bulk
// write of 100 MB could take five times that. This package leaves validation to jsonsyntax, and
// only finds the parts of a valid text.
package rawjson

import (
	"bytes"
	"iter"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"hearsay/node/io/jsonsyntax"
)

// A Value is a valid JSON text without white space around it. The empty Value stands for one that
// is absent, and is of kind Null.
type Value []byte

// A Kind is the type of a Value, named as in the errors of encoding/json.
type Kind string

// The kinds of values.
const (
	Null   Kind = "null"
	Bool   Kind = "bool"
	Number Kind = "number"
	String Kind = "string"
	Array  Kind = "array"
	Object Kind = "object"
)

// Parse returns text as a Value, or its first syntax error.
func Parse(text []byte) (Value, error) {
	if err := jsonsyntax.Check(text); err != nil {
		return nil, err
	}
	return bytes.TrimSpace(text), nil
}

// Kind returns the type of v.
func (v Value) Kind() Kind {
	if len(v) == 0 {
		return Null
	}
	switch v[0] {
	case 'n':
		return Null
	case 't', 'f':
		return Bool
	case '"':
		return String
	case '[':
		return Array
	case '{':
		return Object
	}
	return Number
}

// Elements iterates over the elements of an array. For an object, it yields names and values in
// turn. The caller may modify what it has been given.
func (v Value) Elements() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		rest := bytes.TrimSpace(v[1 : len(v)-1])
		for len(rest) > 0 {
			end := separator(rest)
			if !yield(bytes.TrimSpace(rest[:end])) {
				return
			}
			rest = rest[min(end+1, len(rest)):]
		}
	}
}

// Members iterates over the names and values of an object.
func (v Value) Members() iter.Seq2[Value, Value] {
	return func(yield func(name, value Value) bool) {
		var name Value
		for part := range v.Elements() {
			if name == nil {
				name = part
				continue
			}
			if !yield(name, part) {
				return
			}
			name = nil
		}
	}
}

// separator returns the index of the comma or colon after the first value in text, or the length of
// text if there is none.
func separator(text []byte) int {
	depth := 0
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth--
		case depth == 0 && (c == ',' || c == ':'):
			return i
		}
	}
	return len(text)
}

// Unquote returns the contents of a string. It decodes them in place, which destroys v. Half of a
// surrogate pair becomes U+FFFD, as in encoding/json.
func (v Value) Unquote() []byte {
	rest := v[1 : len(v)-1]
	decoded := rest[:0]
	for {
		plain, escape, found := bytes.Cut(rest, []byte(`\`))
		decoded = append(decoded, plain...)
		if !found {
			return decoded
		}
		r, n := unescape(escape)
		decoded = utf8.AppendRune(decoded, r)
		rest = escape[n:]
	}
}

// unescape decodes the text after a backslash (RFC 8259, section 7), and returns how many bytes it
// has used.
func unescape(text []byte) (r rune, n int) {
	if text[0] != 'u' {
		const letters, meanings = `"\/bfnrt`, "\"\\/\b\f\n\r\t"
		return rune(meanings[strings.IndexByte(letters, text[0])]), 1
	}
	const single, double = len(`uXXXX`), len(`uXXXX\uXXXX`)
	r = codeUnit(text[len(`u`):single])
	if low, ok := bytes.CutPrefix(text[single:], []byte(`\u`)); ok {
		if pair := utf16.DecodeRune(r, codeUnit(low[:len(`XXXX`)])); pair != utf8.RuneError {
			return pair, double
		}
	}
	return r, single
}

func codeUnit(digits []byte) rune {
	n, _ := strconv.ParseUint(string(digits), 16, 16) // valid JSON has four digits here
	return rune(n)
}

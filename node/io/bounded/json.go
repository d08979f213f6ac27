package bounded

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
)

const (
	// MaxElements limits the total number of elements in the arrays of a JSON text. They are
	// counted by their commas, so the first element of each array is free. A limit on bytes is not
	// enough, because the two bytes "0," can add a large struct to a slice.
	MaxElements = 500_000
	// maxParts limits the fields, objects and arrays of a JSON text, each of which can take an
	// allocation.
	maxParts = 2_000_000
	// maxIndent is the deepest nesting that Indent shows.
	maxIndent = 16
)

// CheckJSON returns an error if text has too many values. It does not check the syntax. It is for
// text that arrives over the network; the user's own files have only a limit in bytes.
func CheckJSON(text []byte) error {
	if len(text) <= MaxElements { // too short to exceed either limit
		return nil
	}
	var elements, parts int
	for mark, open := range punctuation(text) {
		switch {
		case mark != ',':
			parts++
		case open[len(open)-1] == '[':
			elements++
		}
		if elements > MaxElements {
			return fmt.Errorf("%w of %d elements in JSON arrays", ErrTooLarge, MaxElements)
		}
		if parts > maxParts {
			return fmt.Errorf("%w of %d JSON fields, objects and arrays", ErrTooLarge, maxParts)
		}
	}
	return nil
}

// Unmarshal is like json.Unmarshal, but calls CheckJSON first.
func Unmarshal(text []byte, v any) error {
	if err := CheckJSON(text); err != nil {
		return err
	}
	return json.Unmarshal(text, v)
}

// Indent indents a JSON text by two spaces for each level. It returns text unchanged if it is
// invalid or deeply nested, because indentation would turn 1 KiB of brackets into 500 KiB.
func Indent(text []byte) []byte {
	for _, open := range punctuation(text) {
		if len(open) > maxIndent {
			return text
		}
	}
	var indented bytes.Buffer
	if json.Indent(&indented, text, "", "  ") != nil {
		return text
	}
	return indented.Bytes()
}

// punctuation yields each opening bracket, comma and colon of a JSON text that is outside strings.
// With each mark it yields the brackets that are open after that mark, of which there is at least
// one.
func punctuation(text []byte) iter.Seq2[byte, []byte] {
	return func(yield func(mark byte, open []byte) bool) {
		var open []byte
		quoted := false
		more := true
		for i := 0; i < len(text) && more; i++ {
			switch c := text[i]; {
			case c == '\\':
				i++ // skip the escaped character
			case c == '"':
				quoted = !quoted
			case quoted:
			case c == '[' || c == '{':
				open = append(open, c)
				more = yield(c, open)
			case len(open) == 0:
				// The text is invalid, or a single value.
			case c == ']' || c == '}':
				open = open[:len(open)-1]
			case c == ',' || c == ':':
				more = yield(c, open)
			}
		}
	}
}

package kv

import (
	"encoding/json"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// A JSONKey is a key name that fails to decode from JSON unless it is valid Unicode. With a plain
// string, encoding/json would replace the invalid parts with U+FFFD, so a request could modify a
// different key than it named.
type JSONKey string

// UnmarshalJSON implements json.Unmarshaler.
func (k *JSONKey) UnmarshalJSON(text []byte) error {
	var name string
	if err := json.Unmarshal(text, &name); err != nil {
		return err
	}
	if !utf8.Valid(text) || hasLoneSurrogate(text) {
		return fmt.Errorf("the key %.100s is not valid Unicode", text)
	}
	*k = JSONKey(name)
	return nil
}

// The ranges of the two halves of a UTF-16 surrogate pair.
const (
	highSurrogates = 0xd800
	lowSurrogates  = 0xdc00
	surrogatesEnd  = 0xe000
)

// hasLoneSurrogate reports whether a valid JSON string contains an escape for one half of a UTF-16
// surrogate pair without the other half.
func hasLoneSurrogate(text []byte) bool {
	inPair := false // the previous character was a high surrogate
	for i := 0; i < len(text); i++ {
		var r uint64
		if text[i] == '\\' {
			i++
			if text[i] == 'u' {
				r, _ = strconv.ParseUint(string(text[i+1:i+5]), 16, 16) // valid JSON has four digits here
				i += 4
			}
		}
		if secondHalf := r >= lowSurrogates && r < surrogatesEnd; secondHalf != inPair {
			return true
		}
		inPair = r >= highSurrogates && r < lowSurrogates
	}
	return false // an unfinished pair was caught at the closing quote
}

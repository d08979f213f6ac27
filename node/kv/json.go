package kv

import (
	"encoding/json"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// A JSONKey is the name of a key in JSON. Decoding fails if the name is not valid Unicode. Package json
// would replace the invalid parts with U+FFFD, so that a request could change a key that it does not name.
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

// hasLoneSurrogate reports whether a valid JSON string has an escape for half of a UTF-16 surrogate pair.
func hasLoneSurrogate(text []byte) bool {
	inPair := false // the previous character was the first half
	for i := 0; i < len(text); i++ {
		var r uint64
		if text[i] == '\\' {
			if i++; text[i] == 'u' {
				r, _ = strconv.ParseUint(string(text[i+1:i+5]), 16, 16) // valid JSON has four digits here
				i += 4
			}
		}
		if secondHalf := r >= 0xdc00 && r < 0xe000; secondHalf != inPair {
			return true
		}
		inPair = r >= 0xd800 && r < 0xdc00
	}
	return false // the closing quote has ended any pair
}

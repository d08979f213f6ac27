package kv

import (
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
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
	if !jsontext.Value(text).IsValid() {
		return fmt.Errorf("the key %.100s is not valid Unicode", text)
	}
	*k = JSONKey(name)
	return nil
}

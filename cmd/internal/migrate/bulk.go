package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"hearsay/node/kv"
)

// ParseBulkPut parses the input of 'wrangler kv bulk put', and returns its items unchanged. It rejects
// unknown fields, because a node would ignore them: with "expirationTtl", for example, the key would never
// expire.
func ParseBulkPut(text []byte) ([]json.RawMessage, error) {
	items, err := parseArray[json.RawMessage](text)
	for i, item := range items {
		var fields map[string]json.RawMessage
		if json.Unmarshal(item, &fields) != nil {
			return nil, fmt.Errorf("item %d: not a JSON object", i)
		}
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if !slices.Contains([]string{"key", "value", "expiration", "expiration_ttl", "metadata", "base64"}, name) {
				return nil, fmt.Errorf("item %d: unknown field %q", i, name)
			}
		}
	}
	return items, err
}

// ParseBulkKeys parses the input of 'wrangler kv bulk get' and 'wrangler kv bulk delete', which is an array
// of keys or of objects with a "name".
func ParseBulkKeys(text []byte) ([]string, error) {
	items, err := parseArray[keyName](text)
	keys := make([]string, len(items))
	for i, name := range items {
		keys[i] = string(name)
	}
	return keys, err
}

func parseArray[T any](text []byte) ([]T, error) {
	var items []T
	err := json.Unmarshal(text, &items)
	if bad, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, fmt.Errorf("unexpected JSON %s", bad.Value)
	}
	if err != nil {
		return nil, fmt.Errorf("want a JSON array: %w", err)
	}
	if items == nil {
		return nil, errors.New("want a JSON array, not null")
	}
	return items, nil
}

// A keyName decodes from a JSON string, or from an object with a name.
type keyName string

func (k *keyName) UnmarshalJSON(b []byte) error {
	if b[0] != '{' {
		return json.Unmarshal(b, (*kv.JSONKey)(k))
	}
	var object struct{ Name kv.JSONKey }
	err := json.Unmarshal(b, &object)
	*k = keyName(object.Name)
	return err
}

package rest

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/api/rawjson"
)

// The longest texts that are decoded, in bytes.
const (
	maxKeyText    = 64 << 10
	maxNumberText = 64
)

// An item is an element of a bulk write. Its slices point into the request's body.
type item struct {
	key             kv.JSONKey
	value           []byte // nil if missing
	notBase64       bool   // the value should be base64, but is not
	expiration, ttl json.Number
	metadata        []byte
}

// parseList decodes a JSON array in place. It returns the number of elements, and their items
// unless there are more than maxBulkWrites.
func parseList(body []byte, parse func(rawjson.Value) (item, error)) (items []item, n int, err error) {
	if !utf8.Valid(body) {
		return nil, 0, errors.New("not UTF-8; send binary values with base64")
	}
	list, err := rawjson.Parse(body)
	if err != nil {
		return nil, 0, err
	}
	if list.Kind() != rawjson.Array {
		return nil, 0, errors.New("not a list")
	}
	for range list.Elements() {
		n++
	}
	if n > maxBulkWrites {
		return nil, n, nil
	}
	items = make([]item, 0, n)
	for element := range list.Elements() {
		next, err := parse(element)
		if err != nil {
			return nil, 0, fmt.Errorf("item %d: %w", len(items), err)
		}
		items = append(items, next)
		if len(next.key) > kv.MaxKey { // the request will be refused, so copy no further keys
			break
		}
	}
	return items, n, nil
}

// parseKey parses an element of a bulk delete.
func parseKey(v rawjson.Value) (i item, err error) {
	err = decodeField("it", v, maxKeyText, &i.key)
	return i, err
}

// parsePair parses an element of a bulk put. Like encoding/json, it ignores the case of names and
// unknown names, and uses the last of equal names.
func parsePair(v rawjson.Value) (i item, err error) {
	if v.Kind() != rawjson.Object {
		return i, wrongType("it", v)
	}
	var key, value, encoded, expiration, ttl rawjson.Value
	for quoted, field := range v.Members() {
		name := quoted.Unquote()
		is := func(known string) bool { return bytes.EqualFold(name, []byte(known)) }
		switch {
		case is("key"):
			key = field
		case is("value"):
			value = field
		case is("base64"):
			encoded = field
		case is("expiration"):
			expiration = field
		case is("expiration_ttl"):
			ttl = field
		case is("metadata"):
			i.metadata = field
		}
	}

	var isBase64 bool
	err = cmp.Or(
		decodeField("key", key, maxKeyText, &i.key),
		decodeField("base64", encoded, maxNumberText, &isBase64),
		decodeField("expiration", expiration, maxNumberText, &i.expiration),
		decodeField("expiration_ttl", ttl, maxNumberText, &i.ttl),
	)
	if err != nil || value.Kind() == rawjson.Null {
		return i, err
	}
	if value.Kind() != rawjson.String {
		return i, wrongType("value", value)
	}
	i.value = value.Unquote()
	if isBase64 {
		n, err := base64.StdEncoding.Decode(i.value, i.value) // the output never overtakes the input
		i.value = i.value[:n]
		i.notBase64 = err != nil
	}
	return i, nil
}

// decodeField decodes v into target, unless it is null or longer than limit.
func decodeField(name string, v rawjson.Value, limit int, target any) error {
	if v.Kind() == rawjson.Null {
		return nil
	}
	if len(v) > limit {
		return fmt.Errorf("%s is too long, with %d bytes", name, len(v))
	}
	err := json.Unmarshal(v, target)
	if _, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return wrongType(name, v)
	}
	return err
}

func wrongType(name string, v rawjson.Value) error {
	return fmt.Errorf("%s is of type %s", name, v.Kind())
}

func (i item) delete(v *kv.View, ns string) (node.Write, error) { return v.Delete(ns, string(i.key)) }

func (i item) put(v *kv.View, ns string) (node.Write, error) {
	switch {
	case i.value == nil:
		return node.Write{}, api.Invalid("value is missing")
	case i.notBase64:
		return node.Write{}, api.Invalid("value is not base64")
	}
	return v.Put(kv.Put{
		Namespace:  ns,
		Key:        string(i.key),
		Value:      i.value,
		Metadata:   i.metadata,
		TTL:        withoutExponent(i.ttl),
		Expiration: withoutExponent(i.expiration),
	})
}

// withoutExponent returns n in decimal notation. Some JSON encoders write 1900000000 as 1.9E9, of
// which package kv would read only the leading digit.
func withoutExponent(n json.Number) string {
	f, err := n.Float64()
	if err != nil || !strings.ContainsAny(n.String(), "eE") {
		return n.String()
	}
	return strconv.FormatFloat(f, 'f', -1, 64)
}

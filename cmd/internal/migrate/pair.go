package migrate

import (
	"bytes"
	"encoding/base64"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
)

const (
	// maxQuoted is the size in bytes above which the JSON of a text is replaced by base64. Escapes
	// can make a text six times as long, and a request is limited to 100 MB.
	maxQuoted = 2 * kv.MaxValue
	// minLife is how long a key must have left before it expires in order to be copied. It is the
	// shortest TTL that Workers KV accepts, plus some time for the request.
	minLife = (kv.MinTTL + 10) * time.Second
)

// A pair is a key with its value, metadata and expiration.
type pair struct {
	Key        string
	Value      []byte
	Expiration int64 // Unix seconds
	TTL        int64 // takes precedence
	Metadata   metadata
	// missing is the reason why a key that was listed has no value.
	missing error
}

// size returns about how many bytes p takes in a request. The worst escapes multiply that by six.
func (p pair) size() int { return len(p.Key) + len(p.Value) + len(p.Metadata) }

// appendJSON appends p in the format of 'wrangler kv bulk put'.
func (p pair) appendJSON(b []byte) []byte {
	b = append(slices.Grow(b, p.size()), `{"key":`...)
	b, _ = jsontext.AppendQuote(b, p.Key) // keys are UTF-8
	b = append(b, `,"value":`...)
	start := len(b)
	isText := utf8.Valid(p.Value)
	if isText {
		b, _ = jsontext.AppendQuote(b, p.Value)
	}
	if !isText || len(b)-start > maxQuoted {
		b = base64.StdEncoding.AppendEncode(append(b[:start], '"'), p.Value)
		b = append(b, `","base64":true`...)
	}
	if p.Expiration != 0 {
		b = strconv.AppendInt(append(b, `,"expiration":`...), p.Expiration, 10)
	}
	if p.TTL != 0 {
		b = strconv.AppendInt(append(b, `,"expiration_ttl":`...), p.TTL, 10)
	}
	if p.Metadata != "" {
		b = append(append(b, `,"metadata":`...), p.Metadata...)
	}
	return append(b, '}')
}

// write converts p to a write whose key has no namespace. It ignores p.TTL.
func (p pair) write() node.Write {
	w := node.Write{Key: store.Key{Name: p.Key}, Value: p.Value, Expires: p.Expiration}
	if p.Metadata != "" {
		w.Metadata = []byte(p.Metadata)
	}
	return w
}

// withoutExpiring returns the pairs that Workers KV still accepts. It reuses the slice.
func withoutExpiring(pairs []pair) []pair {
	soon := time.Now().Add(minLife).Unix()
	return slices.DeleteFunc(pairs, func(p pair) bool { return p.expiresBefore(soon) })
}

// expiresBefore reports whether p expires at a fixed time before t, which is in Unix seconds.
func (p pair) expiresBefore(t int64) bool { return p.TTL == 0 && p.Expiration != 0 && p.Expiration < t }

func checkKey(key string) error {
	switch {
	case key == "" || key == "." || key == ".." || len(key) > kv.MaxKey:
		return fmt.Errorf(`key %.60q is not allowed: want 1 to %d bytes, and neither "." nor ".."`, key, kv.MaxKey)
	case !utf8.ValidString(key):
		return fmt.Errorf("key %q is not valid UTF-8", key)
	}
	return nil
}

// check returns an error if p exceeds a limit of Workers KV.
func (p pair) check() error {
	switch {
	case len(p.Value) > kv.MaxValue:
		return fmt.Errorf("key %.60q has a value of %d bytes, want at most %d", p.Key, len(p.Value), kv.MaxValue)
	case len(p.Metadata) > kv.MaxMetadata:
		return fmt.Errorf("key %.60q has metadata of %d bytes, want at most %d", p.Key, len(p.Metadata), kv.MaxMetadata)
	case p.TTL != 0 && p.TTL < kv.MinTTL:
		return fmt.Errorf("key %.60q has an expiration_ttl of %d, want at least %d", p.Key, p.TTL, kv.MinTTL)
	case p.Expiration < 0:
		return fmt.Errorf("key %.60q has an expiration of %d, want seconds since 1970", p.Key, p.Expiration)
	case p.Expiration > store.MaxExpires, p.TTL != 0 && p.TTL > store.MaxExpires-time.Now().Unix():
		return fmt.Errorf("key %.60q has an expiration or TTL of %d, which ends after the year 9999; want a number of seconds",
			p.Key, max(p.TTL, p.Expiration))
	}
	return checkKey(p.Key)
}

// checkWritable is like check, but also returns an error if p expires too soon to be written now.
func (p pair) checkWritable() error {
	if p.expiresBefore(time.Now().Unix() + kv.MinTTL) {
		return fmt.Errorf("key %.60q has an expiration of %d, want seconds since 1970, at least %d from now; "+
			"use expiration_ttl for a duration, or 'hearsay kv import' to leave out the expired keys of an old export",
			p.Key, p.Expiration, kv.MinTTL)
	}
	return p.check()
}

// metadata is a key's metadata as compact JSON, or empty if it has none.
type metadata string

// UnmarshalJSON removes needless spaces and escapes, as JavaScript would, because they count
// against the limit on the size. Go and Python add such escapes by default.
func (m *metadata) UnmarshalJSON(text []byte) error {
	if !utf8.Valid(text) {
		return errors.New("the metadata is not UTF-8")
	}
	v := jsontext.Value(bytes.Clone(text))
	err := v.Format(jsontext.AllowDuplicateNames(true))
	if err != nil { // half of a surrogate pair must keep its escape
		err = v.Compact()
	}
	if *m = metadata(v); *m == "null" {
		*m = ""
	}
	return err
}

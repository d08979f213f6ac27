package migrate

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
)

// maxText is the size in bytes above which a value is base64-encoded even if it is valid UTF-8.
// JSON escapes can make text six times as long, and a request is limited to 100 MB.
const maxText = 4 << 20

// A pair is a key with its value, metadata and expiration, in the JSON format of 'wrangler kv bulk
// put'.
type pair struct {
	Key        string   `json:"key"`
	Value      *string  `json:"value"`
	Base64     bool     `json:"base64,omitempty"`
	Expiration int64    `json:"expiration,omitempty"` // Unix seconds
	TTL        int64    `json:"expiration_ttl,omitempty"`
	Metadata   metadata `json:"metadata,omitempty"`
}

func (p *pair) setValue(b []byte) {
	p.Base64 = len(b) > maxText || !utf8.Valid(b)
	if p.Base64 {
		b = base64.StdEncoding.AppendEncode(nil, b)
	}
	p.Value = new(string(b))
}

// write converts p to a write whose key has no namespace. It ignores p.TTL.
func (p pair) write() (w node.Write, err error) {
	w = node.Write{Key: store.Key{Name: p.Key}, Value: []byte(*p.Value), Expires: p.Expiration}
	if p.Metadata != "" {
		w.Metadata = []byte(p.Metadata)
	}
	if p.Base64 {
		w.Value, err = base64.StdEncoding.DecodeString(*p.Value)
	}
	return w, err
}

// check returns an error if p exceeds a limit of Workers KV.
func (p pair) check() error {
	size := len(*p.Value)
	if p.Base64 {
		b, err := base64.StdEncoding.DecodeString(*p.Value)
		if err != nil {
			return fmt.Errorf("key %q: %w", p.Key, err)
		}
		size = len(b)
	}
	switch {
	case p.Key == "" || p.Key == "." || p.Key == ".." || len(p.Key) > kv.MaxKey:
		return fmt.Errorf(`key %.60q is not allowed: want 1 to %d bytes, and neither "." nor ".."`, p.Key, kv.MaxKey)
	case size > kv.MaxValue:
		return fmt.Errorf("key %q has a value of %d bytes, want at most %d", p.Key, size, kv.MaxValue)
	case len(p.Metadata) > kv.MaxMetadata:
		return fmt.Errorf("key %q has metadata of %d bytes, want at most %d", p.Key, len(p.Metadata), kv.MaxMetadata)
	case p.TTL != 0 && p.TTL < kv.MinTTL:
		return fmt.Errorf("key %q has an expiration_ttl of %d, want at least %d", p.Key, p.TTL, kv.MinTTL)
	case p.Expiration < 0:
		return fmt.Errorf("key %q has an expiration of %d, want seconds since 1970", p.Key, p.Expiration)
	case !utf8.ValidString(p.Key):
		return fmt.Errorf("key %q is not valid UTF-8", p.Key)
	case p.Expiration > store.MaxExpires, p.TTL > store.MaxExpires-time.Now().Unix():
		return fmt.Errorf("key %q has an expiration or TTL of %d, which ends after the year 9999; want a number of seconds",
			p.Key, max(p.TTL, p.Expiration))
	}
	return nil
}

// A listedKey is one key in a listing from the REST API or from 'wrangler kv key list'.
type listedKey struct {
	Name       string
	Expiration int64
	Metadata   metadata
}

func (k listedKey) pair() pair {
	return pair{Key: k.Name, Expiration: k.Expiration, Metadata: k.Metadata}
}

// metadata is a key's metadata as compact JSON, or empty if it has none.
type metadata string

func (m metadata) MarshalJSON() ([]byte, error) { return []byte(m), nil }

func (m *metadata) UnmarshalJSON(b []byte) error {
	var text bytes.Buffer
	if err := json.Compact(&text, b); err != nil || text.String() == "null" {
		*m = ""
		return err
	}
	*m = metadata(unescape.Replace(text.String()))
	return nil
}

// unescape reverses the HTML escaping that Go's JSON encoder applies by default. That escaping
// could push metadata over its size limit.
var unescape = strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&", `\u2028`, "\u2028", `\u2029`, "\u2029")

// marshal encodes v as JSON without HTML escaping.
func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}

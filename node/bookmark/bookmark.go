// Package bookmark encodes bookmarks as text for URLs and headers. The text is
// signed, because a forged bookmark could make other clients wait for writes
// that never happened.
package bookmark

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"

	"hearsay/store"
	"hearsay/store/msgpack"
)

// ErrInvalid is returned for text that was not issued by a node of this
// cluster.
var ErrInvalid = errors.New("not a bookmark of this cluster")

// The text is the base64 encoding of a version byte, the bookmark as encoded by
// store.Codec, and a signature.
const (
	version   = 3
	signature = 16 // length in bytes: an HMAC-SHA256 truncated to half
)

// maxText is an upper bound on the length of an encoded bookmark, in bytes.
const maxText = (1 + 4*10 + store.MaxDots*(1+store.MaxNodeID+6*10) + signature) * 4 / 3

// A Key signs the bookmarks of a cluster.
type Key struct{ macs [][]byte }

// NewKey returns the key of a cluster. It signs with the first secret, which
// must be given, and accepts the signatures of all. If a secret is empty, anyone
// can forge a bookmark.
func NewKey(cluster string, secrets ...[]byte) Key {
	var k Key
	for _, secret := range secrets {
		h := hmac.New(sha256.New, secret)
		h.Write([]byte("hearsay bookmark\x00" + cluster))
		k.macs = append(k.macs, h.Sum(nil))
	}
	return k
}

// Seal encodes and signs b.
func (k Key) Seal(b store.Bookmark) string {
	out := append(make([]byte, 0, 32+80*len(b.Dots)+sha256.Size), version) // the capacity fits a typical bookmark
	c := store.Codec{Cursor: msgpack.Writer(out, msgpack.Lenient)}
	c.Bookmark("", &b)
	out = c.Written()
	return string(base64.RawURLEncoding.AppendEncode(make([]byte, 0, 1<<10), sign(k.macs[0], out, out))) // a constant size keeps the buffer on the stack
}

// Open verifies and decodes text from Seal. For any other text it returns an
// error that wraps ErrInvalid.
func (k Key) Open(text string) (store.Bookmark, error) {
	body, given, err := split(text)
	if err != nil {
		return store.Bookmark{}, err
	}
	for _, mac := range k.macs {
		if hmac.Equal(given, sign(mac, nil, body)) {
			return parse(body)
		}
	}
	return store.Bookmark{}, fmt.Errorf("%w: signed by another cluster, or with another key", ErrInvalid)
}

// Decode is like Open, but does not verify the signature. It is for tools that
// inspect the bookmarks in a node's responses, and do not have the key.
func Decode(text string) (store.Bookmark, error) {
	body, _, err := split(text)
	if err != nil {
		return store.Bookmark{}, err
	}
	return parse(body)
}

func split(text string) (body, given []byte, err error) {
	if len(text) > maxText {
		return nil, nil, fmt.Errorf("%w: %d bytes, the maximum is %d", ErrInvalid, len(text), maxText)
	}
	in, err := base64.RawURLEncoding.Strict().DecodeString(text)
	// Even a strict decoder skips line breaks, so compare the lengths to ensure
	// that each bookmark has only one valid encoding.
	if err != nil || len(in) <= signature || base64.RawURLEncoding.EncodedLen(len(in)) != len(text) {
		return nil, nil, fmt.Errorf("%w: damaged or truncated", ErrInvalid)
	}
	return in[:len(in)-signature], in[len(in)-signature:], nil
}

func sign(mac, dst, body []byte) []byte {
	h := hmac.New(sha256.New, mac)
	h.Write(body)
	return h.Sum(dst)[:len(dst)+signature]
}

// parse decodes and validates body. A valid signature does not make body
// trustworthy, because the secret may be empty.
func parse(body []byte) (b store.Bookmark, err error) {
	if body[0] != version {
		return b, fmt.Errorf("%w: format version is %d, but this node supports %d", ErrInvalid, body[0], version)
	}
	c := store.Codec{Cursor: msgpack.Reader(body[1:], msgpack.Strict)}
	c.Bookmark("", &b)
	if err := c.Done(); err != nil {
		return store.Bookmark{}, fmt.Errorf("%w: malformed: %w", ErrInvalid, err)
	}
	return b, nil
}

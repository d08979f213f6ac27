// Package bookmark encodes bookmarks as text for URLs and headers. They are
// signed, so that no client can make others wait for writes that never
// happened.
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

// ErrInvalid is returned for text that no node of the cluster issued.
var ErrInvalid = errors.New("not a bookmark of this cluster")

// The format, in base64: version, the bookmark as store.Codec writes it, signature.
const (
	version   = 3
	signature = 16 // bytes; half of a SHA-256
)

// maxText is at least the length of the longest bookmark, in bytes.
const maxText = (1 + 4*10 + store.MaxDots*(1+store.MaxNodeID+6*10) + signature) * 4 / 3

// A Key signs the bookmarks of a cluster.
type Key struct{ mac []byte }

// NewKey returns the key of a cluster. With an empty secret anybody can forge a
// bookmark.
func NewKey(cluster string, secret []byte) Key {
	h := hmac.New(sha256.New, secret)
	h.Write([]byte("hearsay bookmark\x00" + cluster))
	return Key{h.Sum(nil)}
}

// Seal returns the text of b.
func (k Key) Seal(b store.Bookmark) string {
	out := append(make([]byte, 0, 32+80*len(b.Dots)+sha256.Size), version) // typical sizes
	c := store.Codec{Cursor: msgpack.Writer(out, msgpack.Lenient)}
	c.Bookmark("", &b)
	out = c.Written()
	return string(base64.RawURLEncoding.AppendEncode(make([]byte, 0, 1<<10), k.sign(out, out))) // on the stack
}

// Open is the inverse of Seal. It returns ErrInvalid for other text.
func (k Key) Open(text string) (store.Bookmark, error) {
	if len(text) > maxText {
		return store.Bookmark{}, fmt.Errorf("%w: %d bytes, the maximum is %d", ErrInvalid, len(text), maxText)
	}
	in, err := base64.RawURLEncoding.Strict().DecodeString(text)
	// Even a strict decoder skips line breaks, and a bookmark has only one
	// text.
	if err != nil || len(in) <= signature || base64.RawURLEncoding.EncodedLen(len(in)) != len(text) {
		return store.Bookmark{}, fmt.Errorf("%w: damaged or truncated", ErrInvalid)
	}
	body, given := in[:len(in)-signature], in[len(in)-signature:]
	if !hmac.Equal(given, k.sign(nil, body)) {
		return store.Bookmark{}, fmt.Errorf("%w: signed by another cluster, or with another key", ErrInvalid)
	}
	return parse(body)
}

func (k Key) sign(dst, body []byte) []byte {
	h := hmac.New(sha256.New, k.mac)
	h.Write(body)
	return h.Sum(dst)[:len(dst)+signature]
}

// parse validates body although it was signed, because the secret may be empty.
func parse(body []byte) (b store.Bookmark, err error) {
	if body[0] != version {
		return b, fmt.Errorf("%w: format %d, this node reads %d", ErrInvalid, body[0], version)
	}
	c := store.Codec{Cursor: msgpack.Reader(body[1:], msgpack.Strict)}
	c.Bookmark("", &b)
	if err := c.Done(); err != nil {
		return store.Bookmark{}, fmt.Errorf("%w: malformed: %w", ErrInvalid, err)
	}
	return b, nil
}

// Package bookmark encodes bookmarks as text for URLs and headers. The text is signed, because a
// forged bookmark could make other clients wait for writes that never happened.
package bookmark

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"slices"

	"hearsay/store"
	"hearsay/store/msgpack"
)

// ErrInvalid is returned for text that was not issued by a node of this cluster.
var ErrInvalid = errors.New("not a bookmark of this cluster")

// The text is the base64 encoding of a version byte, the bookmark as encoded by store.Codec, and a
// signature.
const (
	version        = 3
	signatureBytes = 16 // an HMAC-SHA256 truncated to half
)

// Upper bounds on the lengths of encodings, in bytes.
const (
	// A number takes at most 9 bytes, which leaves room for the headers of arrays.
	maxNumber = 10
	// A dot has a node ID, two timestamps, a nonce and a sequence number.
	maxDot = 1 + store.MaxNodeID + 6*maxNumber
	// The version byte and two timestamps precede the dots.
	maxBinary = 1 + 4*maxNumber + store.MaxDots*maxDot + signatureBytes
	maxText   = maxBinary * 4 / 3
)

// typicalSize is enough for a signed bookmark with two dots, in bytes.
const typicalSize = 256

// A Key signs the bookmarks of a cluster.
type Key struct {
	secrets [][]byte // HMAC keys, each derived from the cluster's name and one of its secrets
}

// NewKey returns the key of a cluster. It signs with the first secret, which must be given, and
// accepts the signatures of all. If a secret is empty, anyone can forge a bookmark.
func NewKey(cluster string, secrets ...[]byte) Key {
	var k Key
	for _, secret := range secrets {
		h := hmac.New(sha256.New, secret)
		h.Write([]byte("hearsay bookmark\x00" + cluster))
		k.secrets = append(k.secrets, h.Sum(nil))
	}
	return k
}

// Seal encodes and signs b.
func (k Key) Seal(b store.Bookmark) string { return new(Sealer).Seal(k, b) }

// A Sealer seals a series of bookmarks faster than Key.Seal. It reuses its buffers and the state of
// the HMAC, and signs a bookmark only if it differs from the previous one. The zero value is ready
// to use. A Sealer is not safe for concurrent use.
type Sealer struct {
	secret []byte // the key of mac
	mac    hash.Hash
	codec  store.Codec

	// The previous bookmark, and its encodings.
	bookmark       store.Bookmark
	binary, base64 []byte
	text           string
}

// Seal returns k.Seal(b).
func (s *Sealer) Seal(k Key, b store.Bookmark) string {
	switch secret := k.secrets[0]; {
	case !hmac.Equal(secret, s.secret):
		*s = Sealer{
			secret: secret,
			mac:    hmac.New(sha256.New, secret),
			codec:  store.Codec{Cursor: msgpack.Writer(nil, msgpack.Lenient)},
		}
	case b.Equal(s.bookmark):
		return s.text
	default:
		s.mac.Reset()
	}

	s.bookmark = b
	s.codec.Reset(append(slices.Grow(s.binary[:0], typicalSize), version))
	s.codec.Bookmark("", &s.bookmark)
	body := s.codec.Written()
	s.binary = sign(s.mac, body, body)
	s.base64 = base64.RawURLEncoding.AppendEncode(s.base64[:0], s.binary)
	s.text = string(s.base64)
	return s.text
}

// Open verifies and decodes text from Seal. For any other text it returns an error that wraps
// ErrInvalid.
func (k Key) Open(text string) (store.Bookmark, error) {
	body, signature, err := split(text)
	if err != nil {
		return store.Bookmark{}, err
	}
	for _, secret := range k.secrets {
		if hmac.Equal(signature, sign(hmac.New(sha256.New, secret), nil, body)) {
			return parse(body)
		}
	}
	return store.Bookmark{}, fmt.Errorf("%w: signed by another cluster, or with another key", ErrInvalid)
}

// Decode is like Open, but does not verify the signature. It is for tools that inspect the
// bookmarks in a node's responses, and do not have the key.
func Decode(text string) (store.Bookmark, error) {
	body, _, err := split(text)
	if err != nil {
		return store.Bookmark{}, err
	}
	return parse(body)
}

// split decodes text, and separates the signature from the body.
func split(text string) (body, signature []byte, err error) {
	if len(text) > maxText {
		return nil, nil, fmt.Errorf("%w: %d bytes, the maximum is %d", ErrInvalid, len(text), maxText)
	}
	in, err := base64.RawURLEncoding.Strict().DecodeString(text)
	// Even a strict decoder skips line breaks, so compare the lengths to ensure that each bookmark
	// has only one valid encoding.
	if err != nil || len(in) <= signatureBytes || base64.RawURLEncoding.EncodedLen(len(in)) != len(text) {
		return nil, nil, fmt.Errorf("%w: damaged or truncated", ErrInvalid)
	}
	end := len(in) - signatureBytes
	return in[:end], in[end:], nil
}

// sign appends the signature of body to dst.
func sign(mac hash.Hash, dst, body []byte) []byte {
	mac.Write(body)
	return mac.Sum(dst)[:len(dst)+signatureBytes]
}

// parse decodes and validates body. A valid signature does not make body trustworthy, because the
// secret may be empty.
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

package pebblestore

import (
	"encoding/binary"
	"errors"
	"strings"

	"hearsay/clock"
	"hearsay/store"
)

// A key begins with a letter for its kind. A changed layout gets a new letter,
// so that releases never misread each other.
//
//	e text(namespace) name          entry
//	l origin seq                    row of an origin's log
//	w origin                        version vector: seq of origin
//	t origin                        seq up to which the log was trimmed
//	d wall logical text(namespace) name   entry with that GC timestamp, or a superseded one
//	n                               newest timestamp
//	m name                          meta value
//	u boot number                   upload that an entry's manifest names
//	b bucket                        digest of a bucket
//	p hash text(namespace) name     entry, by Key.Hash
//
// Keys sort like what they name: entries by namespace and name, rows by origin
// and seq. An origin is text(node), start, nonce. Numbers are big endian and of
// fixed width.
//
// Text ends with 00 01, and a 00 in it is written 00 ff. So no text is a prefix
// of another. A name ends its key and is written as it is.
const (
	kindEntry   = 'e'
	kindLog     = 'l'
	kindVector  = 'w'
	kindNewest  = 'n'
	kindMeta    = 'm'
	kindUpload  = 'u'
	kindTrimmed = 't'
	kindGC      = 'd'
	kindBucket  = 'b'
	kindHash    = 'p'
)

var errCorrupt = errors.New("pebblestore: corrupt")

const (
	textEnd  = "\x00\x01"
	textZero = "\x00\xff"

	// Bytes of what comes before the namespace in the key of an entry.
	entryPrefix = 1
	hashPrefix  = 1 + 8
	gcPrefix    = 1 + 8 + 4
)

func entryKey(k store.Key) []byte { return appendKey(newKey(kindEntry, k), k) }

// hashKey overwrites b.
func hashKey(b []byte, k store.Key) []byte {
	return appendKey(binary.BigEndian.AppendUint64(append(b[:0], kindHash), k.Hash()), k)
}

func gcKey(t clock.Timestamp, k store.Key) []byte {
	return appendKey(appendTime(newKey(kindGC, k), t), k)
}

func gcKeyPrefix(t clock.Timestamp) []byte { return appendTime([]byte{kindGC}, t) }

func metaKey(name string) []byte { return append([]byte{kindMeta}, name...) }

func uploadKey(u store.Upload) []byte {
	b := binary.BigEndian.AppendUint64([]byte{kindUpload}, u.Boot)
	return binary.BigEndian.AppendUint64(b, u.Number)
}

func originKey(kind byte, o store.Origin) []byte {
	b := make([]byte, 0, 1+len(o.Node)+len(textEnd)+incarnationSize+8) // with room for a seq
	b = appendTime(appendText(append(b, kind), string(o.Node)), o.Incarnation.Start)
	return binary.BigEndian.AppendUint32(b, o.Incarnation.Nonce)
}

func rowKey(o store.Origin, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(originKey(kindLog, o), seq)
}

// parseKey skips the bytes of prefix.
func parseKey(prefix int, b []byte) (store.Key, error) {
	namespace, name, err := cutText(string(b[min(prefix, len(b)):]))
	return store.Key{Namespace: namespace, Name: name}, err
}

const incarnationSize = 8 + 4 + 4

// parseOriginKey returns what follows the origin.
func parseOriginKey(b []byte) (o store.Origin, rest []byte, err error) {
	node, after, err := cutText(string(b[min(1, len(b)):]))
	if err != nil || len(after) < incarnationSize {
		return store.Origin{}, nil, errCorrupt
	}
	rest = b[len(b)-len(after):]
	return store.Origin{
		Node: store.NodeID(node),
		Incarnation: store.Incarnation{
			Start: clock.Timestamp{
				Wall:    int64(binary.BigEndian.Uint64(rest)),
				Logical: binary.BigEndian.Uint32(rest[8:]),
			},
			Nonce: binary.BigEndian.Uint32(rest[12:]),
		},
	}, rest[incarnationSize:], nil
}

func parseRowKey(b []byte) (store.Origin, uint64, error) {
	o, seq, err := parseOriginKey(b)
	if err != nil || len(seq) != 8 {
		return store.Origin{}, 0, errCorrupt
	}
	return o, binary.BigEndian.Uint64(seq), nil
}

func appendTime(b []byte, t clock.Timestamp) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, uint64(t.Wall)), t.Logical)
}

// newKey returns the start of a key with room for all of it.
func newKey(kind byte, k store.Key) []byte {
	return append(make([]byte, 0, gcPrefix+len(k.Namespace)+len(textEnd)+len(k.Name)), kind)
}

func appendKey(b []byte, k store.Key) []byte {
	return append(appendText(b, k.Namespace), k.Name...)
}

func appendText(b []byte, s string) []byte {
	return append(append(b, strings.ReplaceAll(s, "\x00", textZero)...), textEnd...)
}

// cutText splits s after its first text.
func cutText(s string) (text, rest string, err error) {
	text, rest, found := strings.Cut(s, textEnd)
	zeros := strings.Count(text, "\x00")
	if !found || zeros > 0 && zeros != strings.Count(text, textZero) {
		return "", "", errCorrupt
	}
	return strings.Replace(text, textZero, "\x00", zeros), rest, nil
}

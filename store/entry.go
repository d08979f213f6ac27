package store

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"hearsay/clock"
)

// A NodeID names a node for life: random text of at most MaxNodeID bytes in its
// data directory. A node that lost its disk gets a new one.
type NodeID string

// MaxNodeID bounds a NodeID, in bytes.
const MaxNodeID = 64

// An Incarnation begins with a node's first write after a start. The nonce
// tells apart processes that started at one time on copies of a disk. It also
// separates a node's memberships (see membership.Nonce).
type Incarnation struct {
	Start clock.Timestamp // of the first write
	Nonce uint32
}

// Compare orders incarnations by their start.
func (i Incarnation) Compare(j Incarnation) int {
	if c := i.Start.Compare(j.Start); c != 0 {
		return c
	}
	return cmp.Compare(i.Nonce, j.Nonce)
}

// An Origin is the incarnation of a node that accepted a write. Its writes are
// numbered 1, 2, 3 … without gaps. Each restart begins a new origin, so no
// crash, restored backup or copied disk can reuse a number.
type Origin struct {
	Node        NodeID
	Incarnation Incarnation
}

// Compare orders origins by node, then by incarnation.
func (o Origin) Compare(p Origin) int {
	if c := strings.Compare(string(o.Node), string(p.Node)); c != 0 {
		return c
	}
	return o.Incarnation.Compare(p.Incarnation)
}

// before is Compare(*p) < 0 without copies.
func (o *Origin) before(p *Origin) bool {
	if c := strings.Compare(string(o.Node), string(p.Node)); c != 0 {
		return c < 0
	}
	return o.Incarnation.Compare(p.Incarnation) < 0
}

func (o Origin) String() string { return string(o.appendText(nil)) }

func (o Origin) appendText(b []byte) []byte {
	b = append(append(b, o.Node...), '/')
	b = append(o.Incarnation.Start.Append(b), '/')
	return hex.AppendEncode(b, binary.BigEndian.AppendUint32(make([]byte, 0, 4), o.Incarnation.Nonce))
}

// A Version orders all writes to a key: by timestamp, then by origin. No two
// writes share one.
type Version struct {
	Timestamp clock.Timestamp
	Origin    Origin
}

// Compare returns -1, 0 or +1 if v loses to, is, or wins over w.
func (v Version) Compare(w Version) int {
	if c := v.Timestamp.Compare(w.Timestamp); c != 0 {
		return c
	}
	return v.Origin.Compare(w.Origin)
}

func (v Version) String() string {
	b := append(v.Timestamp.Append(make([]byte, 0, 128)), '@')
	return string(v.Origin.appendText(b))
}

// ParseVersion is the inverse of String.
func ParseVersion(text string) (v Version, err error) {
	written, origin, _ := strings.Cut(text, "@")
	node, incarnation, _ := strings.Cut(origin, "/")
	start, nonce, _ := strings.Cut(incarnation, "/")
	n, err := strconv.ParseUint(nonce, 16, 32)
	v.Origin.Node, v.Origin.Incarnation.Nonce = NodeID(node), uint32(n)
	if err == nil {
		v.Timestamp, err = clock.ParseTimestamp(written)
	}
	if err == nil {
		v.Origin.Incarnation.Start, err = clock.ParseTimestamp(start)
	}
	if err != nil {
		return Version{}, fmt.Errorf("version %q: %w", text, err)
	}
	return v, nil
}

// A Key names an entry: a namespace's id and a name in it.
type Key struct {
	Namespace string
	Name      string
}

// Compare orders keys by the bytes of the namespace, then of the name.
func (k Key) Compare(l Key) int {
	if c := strings.Compare(k.Namespace, l.Namespace); c != 0 {
		return c
	}
	return strings.Compare(k.Name, l.Name)
}

func (k Key) String() string { return k.Namespace + "/" + k.Name }

// Bounds of a key, in bytes. Workers KV allows names of 512.
const (
	MaxNamespace = 64
	MaxName      = 512
)

// Bounds of an entry's fields, in bytes.
const (
	MaxRequest  = 96
	MaxMetadata = 1024 // the limit of Workers KV
)

// An Entry is the outcome of one write. Value, metadata, expiration and
// deletion win or lose together. Entries are immutable and shared by pointer.
type Entry struct {
	Key   Key
	Value []byte // nil in a tombstone and beside a Manifest
	// Manifest describes a value above MaxInline bytes, else nil.
	Manifest *Manifest
	// Metadata is JSON, nil for none.
	Metadata []byte
	// Expires is in seconds since the Unix epoch, 0 for never. Reads check it:
	// expiry is not a write.
	Expires   int64
	Tombstone bool
	Version   Version
	Seq       uint64        // number of the write at Version.Origin, from 1
	Request   string        // identifies the client's request for retries, may be empty
	Context   CausalContext // versions of Key that the origin knew
	// Bookmark is the client's. A client that reads the entry has seen those
	// writes too.
	Bookmark Bookmark
}

// Supersedes reports whether e wins over old, which may be nil.
func (e *Entry) Supersedes(old *Entry) bool {
	return old == nil || e.Version.Compare(old.Version) > 0
}

// Live reports whether e is neither deleted nor expired at wall, in nanoseconds
// since the Unix epoch.
func (e *Entry) Live(wall int64) bool {
	if e.Tombstone {
		return false
	}
	return e.Expires == 0 || e.Expires > wall/int64(time.Second)
}

// ValueSize returns the length of the value, inline or not.
func (e *Entry) ValueSize() int64 {
	if e.Manifest != nil {
		return e.Manifest.Size
	}
	return int64(len(e.Value))
}

// Approximate sizes in memory, in bytes.
const (
	entryOverhead    = 64 // version, number and lengths
	contextOverhead  = 32 // a known version, beside the node id
	dotOverhead      = 40 // a seen write, beside the node id
	manifestOverhead = 32 // a manifest, beside its hashes
)

// Size returns the bytes that e counts for against a budget, without those of a
// large value.
func (e *Entry) Size() int {
	n := entryOverhead + len(e.Key.Namespace) + len(e.Key.Name) + len(e.Value) + len(e.Metadata) + len(e.Version.Origin.Node) + len(e.Request)
	for _, v := range e.Context.Versions {
		n += contextOverhead + len(v.Origin.Node)
	}
	if e.Manifest != nil {
		n += manifestOverhead + len(e.Manifest.Hashes)*len(Hash{})
	}
	for _, s := range e.Bookmark.Dots {
		n += dotOverhead + len(s.Origin.Node)
	}
	return n
}

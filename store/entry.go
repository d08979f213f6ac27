package store

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"hearsay/clock"
)

// A NodeID identifies a node permanently. It is a random string of at most MaxNodeID bytes that is
// stored in the node's data directory, so a node that loses its disk gets a new ID.
type NodeID string

// MaxNodeID is the maximum length of a NodeID, in bytes.
const MaxNodeID = 64

// MaxExpires is the latest expiration that a write may have, in seconds since the Unix epoch. It is
// the end of the year 9999, the last time that RFC 3339 can express. A current time in milliseconds
// exceeds it.
const MaxExpires = 253402300799

// An Incarnation identifies one run of a node's process. It begins with the node's first write
// after a start. The nonce distinguishes processes that started at the same time from copies of one
// disk.
type Incarnation struct {
	Start clock.Timestamp // the timestamp of the first write
	Nonce uint32
}

// Compare orders incarnations by start time, then by nonce.
func (i Incarnation) Compare(j Incarnation) int {
	if c := i.Start.Compare(j.Start); c != 0 {
		return c
	}
	return cmp.Compare(i.Nonce, j.Nonce)
}

// An Origin is the source of a write: one incarnation of one node. An origin numbers its writes 1,
// 2, 3 and so on, without gaps. Every restart begins a new origin, so a sequence number is never
// reused, even after a crash, a restore from backup or a copy of the disk.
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

// before reports whether o sorts before p. Unlike Compare, it does not copy its operands.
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

// A Version identifies a write and determines which write to a key wins. Versions are totally
// ordered by timestamp, then by origin, and no two writes have the same version.
type Version struct {
	Timestamp clock.Timestamp
	Origin    Origin
}

// Compare returns -1 if v loses to w, 0 if they are equal, and +1 if v wins.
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

// Validate returns an error if v cannot be the version of a write.
func (v Version) Validate() error {
	switch n := len(v.Origin.Node); {
	case n == 0 || n > MaxNodeID:
		return fmt.Errorf("version has a node ID of %d bytes, must have 1 to %d", n, MaxNodeID)
	case v.Timestamp.Wall < 0 || v.Origin.Incarnation.Start.Wall < 0:
		return errors.New("version has a negative time")
	}
	return nil
}

// ParseVersion parses the format of Version.String.
func ParseVersion(text string) (v Version, err error) {
	written, origin, _ := strings.Cut(text, "@")
	node, incarnation, _ := strings.Cut(origin, "/")
	start, nonce, _ := strings.Cut(incarnation, "/")
	n, err := strconv.ParseUint(nonce, 16, 32)
	v.Origin.Node = NodeID(node)
	v.Origin.Incarnation.Nonce = uint32(n)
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

// A Key identifies an entry by the ID of its namespace and its name within that namespace.
type Key struct {
	Namespace string
	Name      string
}

// Compare orders keys bytewise by namespace, then by name.
func (k Key) Compare(l Key) int {
	if c := strings.Compare(k.Namespace, l.Namespace); c != 0 {
		return c
	}
	return strings.Compare(k.Name, l.Name)
}

func (k Key) String() string { return k.Namespace + "/" + k.Name }

// Maximum lengths of the parts of a key, in bytes. MaxName is the limit of Workers KV.
const (
	MaxNamespace = 64
	MaxName      = 512
)

// Maximum lengths of Entry.Request and Entry.Metadata, in bytes.
const (
	MaxRequest  = 96
	MaxMetadata = 1024 // the limit of Workers KV
)

// An Entry is the result of one put or delete. Conflicts are resolved for the entry as a whole, so
// its value, metadata and expiration always come from the same write. Entries are immutable and are
// shared by pointer.
type Entry struct {
	Key   Key
	Value []byte // nil if Tombstone or Manifest is set
	// Manifest describes the value if it is longer than MaxInline bytes. Otherwise it is nil.
	Manifest *Manifest
	// Metadata is JSON, or nil if the key has none.
	Metadata []byte
	// Expires is the expiration time in seconds since the Unix epoch, or 0 if the entry never
	// expires. Expiring does not write anything; reads compare this field with their clock.
	Expires   int64
	Tombstone bool
	Version   Version
	Seq       uint64        // the write's sequence number at Version.Origin, starting at 1
	Request   string        // identifies the client's request, to detect retries; may be empty
	Context   CausalContext // the versions of Key that the writing node knew
	// Bookmark is the bookmark of the client that wrote the entry. A client that reads the entry
	// adds it to its own bookmark.
	Bookmark Bookmark
	// Restored is set if a restore copied the entry from a backup. It is nil for the writes of
	// clients, and for those of a restore that overwrites unconditionally. Replication ignores it:
	// Version alone decides which entry wins.
	Restored *Restoration
}

// A Restoration records the past of an entry that was restored from a backup, for later restores.
type Restoration struct {
	// Original is the version with which a client wrote the entry's content, possibly in another
	// cluster. It stays the same through any number of backups and restores.
	Original Version
	// Placeholder is true for a tombstone that was written for an absent key, or over another
	// placeholder. The key may have had a later deletion, whose tombstone had been garbage
	// collected.
	Placeholder bool
}

// Original returns the version with which a client wrote the content of e.
func (e *Entry) Original() Version {
	if e.Restored != nil {
		return e.Restored.Original
	}
	return e.Version
}

// Supersedes reports whether e wins over old, which may be nil.
func (e *Entry) Supersedes(old *Entry) bool {
	return old == nil || e.Version.Compare(old.Version) > 0
}

// Live reports whether e is neither deleted nor expired at the time wall, given in nanoseconds
// since the Unix epoch.
func (e *Entry) Live(wall int64) bool {
	if e.Tombstone {
		return false
	}
	return e.Expires == 0 || e.Expires > wall/int64(time.Second)
}

// ValueSize returns the length of the value in bytes, whether it is inline or described by a
// manifest.
func (e *Entry) ValueSize() int64 {
	if e.Manifest != nil {
		return e.Manifest.Size
	}
	return int64(len(e.Value))
}

// Approximate sizes in memory, in bytes.
const (
	entryOverhead    = 64 // the version, sequence number and lengths
	contextOverhead  = 32 // a version in the causal context, excluding its node ID
	dotOverhead      = 40 // a dot in the bookmark, excluding its node ID
	manifestOverhead = 32 // a manifest, excluding its hashes
	restoredOverhead = 40 // a Restoration, excluding its node ID
)

// Size returns the approximate size of e in bytes, for limiting batches and queues. For a large
// value, it counts only the manifest.
func (e *Entry) Size() int {
	n := entryOverhead + len(e.Key.Namespace) + len(e.Key.Name) + len(e.Value) +
		len(e.Metadata) + len(e.Version.Origin.Node) + len(e.Request)
	for _, v := range e.Context.Versions {
		n += contextOverhead + len(v.Origin.Node)
	}
	if e.Manifest != nil {
		n += manifestOverhead + len(e.Manifest.Hashes)*len(Hash{})
	}
	n += e.Bookmark.Size()
	if e.Restored != nil {
		n += restoredOverhead + len(e.Restored.Original.Origin.Node)
	}
	return n
}

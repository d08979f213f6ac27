// Package backup writes a node's content to a stream, and restores such a
// stream to a cluster as new writes.
//
// Writer and Reader implement the format. They work like those of archive/tar:
// an entry, then its value.
//
//	backup  magic header {entry {value}} footer
//	piece   kind, length of payload, payload, CRC-32C of the three
//
// Header, entry, value and footer are pieces. A long value has several. Header,
// entry and footer are JSON. The footer ends the stream with the SHA-256 of all
// before it, so that a truncated backup is detected.
package backup

import (
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// ErrDamaged is returned for a stream that is not a complete backup.
var ErrDamaged = errors.New("backup is damaged or incomplete")

const (
	// magic is a line, so that `head -1` shows the format.
	magic       = magicPrefix + "1\n"
	magicPrefix = "hearsay backup "

	kindHeader = 'h'
	kindEntry  = 'e'
	kindValue  = 'v'
	kindFooter = 'f'

	prefixBytes = 1 + 4 // kind and length
	sumBytes    = 4

	// maxJSON bounds a header, entry or footer, maxValue a piece of a value.
	maxJSON  = 4 << 20
	maxValue = 256 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A Header describes a backup.
type Header struct {
	Cluster string `json:"cluster"` // the value of --cluster
	// Identity tells apart clusters of the same name; see membership.Epoch.Cluster. It is 0 if unknown.
	Identity uint64              `json:"identity,string,omitempty"`
	Node     store.NodeID        `json:"node"` // that took it
	Name     string              `json:"name"`
	Taken    time.Time           `json:"taken"` // by the node's clock
	Resolved clock.Timestamp     `json:"w"`     // zero if unknown
	Vector   store.VersionVector `json:"marks"`
}

// An Entry is the last write of a key. The value follows it.
type Entry struct {
	Namespace string        `json:"namespace"` // id
	Name      []byte        `json:"name"`      // any bytes
	Metadata  []byte        `json:"metadata,omitempty"`
	Expires   int64         `json:"expires,omitempty"` // seconds since the Unix epoch, 0 for never
	Tombstone bool          `json:"tombstone,omitempty"`
	Version   store.Version `json:"version"`
	Seq       uint64        `json:"seq"`  // the write's number at its origin
	Size      int64         `json:"size"` // of the value
}

// Key returns the key of e.
func (e *Entry) Key() store.Key { return store.Key{Namespace: e.Namespace, Name: string(e.Name)} }

func (e *Entry) validate() error {
	switch {
	case e.Namespace == "" || len(e.Namespace) > store.MaxNamespace:
		return fmt.Errorf("namespace of %d bytes, must have 1 to %d", len(e.Namespace), store.MaxNamespace)
	case len(e.Name) == 0 || len(e.Name) > store.MaxName:
		return fmt.Errorf("key of %d bytes, must have 1 to %d", len(e.Name), store.MaxName)
	case e.Size < 0 || e.Size > store.MaxValue:
		return fmt.Errorf("value of %d bytes, must have at most %d", e.Size, store.MaxValue)
	case e.Tombstone && e.Size > 0:
		return errors.New("deleted key has a value")
	case e.Expires < 0:
		return fmt.Errorf("expiration %d is negative", e.Expires)
	}
	return nil
}

// Totals counts the content of a backup.
type Totals struct {
	Entries    uint64 `json:"entries"` // with a value
	Tombstones uint64 `json:"tombstones"`
	Bytes      int64  `json:"bytes"` // of values
}

func (t *Totals) add(e *Entry) {
	if e.Tombstone {
		t.Tombstones++
		return
	}
	t.Entries++
	t.Bytes += e.Size
}

type footer struct {
	Totals
	SHA256 []byte `json:"sha256"` // of all before it
}

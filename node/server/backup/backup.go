package backup

import (
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// ErrDamaged is wrapped by the error for a stream that is not a complete, valid
// backup.
var ErrDamaged = errors.New("backup is damaged or incomplete")

const (
	// magic is a line of text, so that "head -1" shows the format version.
	magic       = magicPrefix + "1\n"
	magicPrefix = "hearsay backup "

	kindHeader = 'h'
	kindEntry  = 'e'
	kindValue  = 'v'
	kindFooter = 'f'

	prefixBytes = 1 + 4 // kind and length
	sumBytes    = 4

	// maxJSON is the maximum length of the JSON of a header, an entry or a
	// footer. maxValue is the maximum length of each of the pieces into which a
	// value is split. Both are in bytes.
	maxJSON  = 4 << 20
	maxValue = 256 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A Header describes a backup.
type Header struct {
	Cluster string `json:"cluster"` // the value of --cluster
	// Identity distinguishes clusters with the same name; see
	// membership.Epoch.Cluster. It is 0 if unknown.
	Identity uint64              `json:"identity,string,omitempty"`
	Node     store.NodeID        `json:"node"` // the node that took the backup
	Name     string              `json:"name"`
	Taken    time.Time           `json:"taken"` // according to that node's clock
	Resolved clock.Timestamp     `json:"w"`     // resolved timestamp of that node; zero if unknown
	Vector   store.VersionVector `json:"marks"`
}

// An Entry describes the latest write of a key. In the stream it is followed by
// its value.
type Entry struct {
	Namespace string        `json:"namespace"` // namespace ID
	Name      []byte        `json:"name"`      // arbitrary bytes
	Metadata  []byte        `json:"metadata,omitempty"`
	Expires   int64         `json:"expires,omitempty"` // seconds since the Unix epoch; 0 means never
	Tombstone bool          `json:"tombstone,omitempty"`
	Version   store.Version `json:"version"`
	Seq       uint64        `json:"seq"`  // sequence number in the origin's log
	Size      int64         `json:"size"` // length of the value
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
	Entries    uint64 `json:"entries"` // entries other than tombstones
	Tombstones uint64 `json:"tombstones"`
	Bytes      int64  `json:"bytes"` // total length of the values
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
	SHA256 []byte `json:"sha256"` // hash of the stream up to the footer
}

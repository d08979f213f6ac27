package kv

import (
	"fmt"
	"strings"

	"hearsay/node"
	"hearsay/store"
)

// MaxRecord is the maximum length of the record that a restore writes for a namespace, in bytes. It
// fits a title of MaxTitle escaped characters, and the IDs that conflicts have added to it.
const MaxRecord = 4 << 10

// IsNamespace reports whether key is the key of one of the entries that define a namespace. The
// name of such a key is the namespace's ID.
func IsNamespace(key store.Key) bool {
	return key.Namespace == systemDeleted || key.Namespace == systemTitles || key.Namespace == systemCreated
}

// IsRename reports whether key is the key of the entry that a rename or a restore writes.
func IsRename(key store.Key) bool { return key.Namespace == systemTitles }

// ValidateNamespace returns an error if e, for whose key IsNamespace is true, is not an entry that
// this package writes.
func ValidateNamespace(e *store.Entry) error {
	id := e.Key.Name
	switch {
	case len(id) != idLen || strings.Trim(id, "0123456789abcdef") != "":
		return fmt.Errorf("the namespace ID %q does not have %d hexadecimal digits", id, idLen)
	case e.Tombstone != (e.Key.Namespace == systemDeleted) || e.Expires != 0:
		return fmt.Errorf("namespace %s has an invalid entry in %s", id, e.Key.Namespace)
	case e.Tombstone:
		return nil
	}
	n, err := parseNamespace(e)
	if err == nil && (n.Title == "" || len(n.write().Value) > MaxRecord) {
		return fmt.Errorf("namespace %s has a title of %d bytes, which is empty or does not fit into %d bytes of JSON",
			id, len(n.Title), MaxRecord)
	}
	return err
}

// Retitle returns the writes that give the namespace n.ID the title of n, and that create it if the
// ID is unused. It does not check that the title is free.
//
// The last write stores the record. The entry in systemRenamed precedes it, so that replicas have
// that entry by the time they have the title.
func (n Namespace) Retitle() []node.Write {
	n.Renamed = true
	return []node.Write{{Key: renamedKey(n.Title)}, n.write()}
}

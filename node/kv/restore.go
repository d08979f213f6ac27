package kv

import (
	"hearsay/node"
	"hearsay/store"
)

// IsNamespace reports whether key is the key of a namespace record.
func IsNamespace(key store.Key) bool { return key.Namespace == systemNamespaces }

// RestoreNamespace prepares the restore of a namespace, given its ID and its
// record text from a backup. It returns the ID under which to restore the
// namespace's keys, and the writes to make first:
//   - If a live namespace has the same ID, it returns that ID and no writes.
//   - If the namespace was deleted and undelete is false, it returns an empty
//     ID.
//   - If another namespace has the same title, it returns that namespace's ID.
//   - Otherwise it returns the same ID and the writes that create the
//     namespace.
func (v *View) RestoreNamespace(id string, text []byte, undelete bool) (here string, ws []node.Write, err error) {
	key := namespaceKey(id)
	if len(id) != idLen {
		return "", nil, errNamespaceNotFound()
	}
	held, err := v.entry(key)
	if err != nil {
		return "", nil, err
	}
	if held != nil && held.Live(v.Wall()) {
		return id, nil, nil
	}
	n, err := parseNamespace(&store.Entry{Key: key, Value: text})
	if err != nil {
		return "", nil, err
	}
	if held != nil && !undelete {
		return "", nil, nil
	}
	if other, err := v.ByTitle(n.Title); err == nil {
		return other.ID, nil, nil
	}
	if err := v.checkTitle(n.Title, id); err != nil {
		return "", nil, err
	}
	// An ID from another cluster cannot be derived from the title, so ByTitle
	// needs an entry in systemRenamed to find it.
	return id, []node.Write{{Key: renamedKey(n.Title)}, n.write()}, nil
}

package kv

import (
	"hearsay/node"
	"hearsay/store"
)

// maxReaped is the number of entries after which a call to Reap stops.
const maxReaped = 1024

// Reapable returns the IDs of the namespaces whose keys may be removed, which are those whose
// deletion is at or below the stable timestamp. A more recent deletion may not have reached every
// member, or may yet be discarded with its node, and removing keys would then leave clients with
// half a namespace.
//
// An ID stays in the result forever, because a write that began before the deletion may add a key
// at any time.
//
// Reapable examines one page of deletions, beginning at the ID start. next is the start of the
// following page, or empty after the last one.
func (v *View) Reapable(start string) (ids []string, next string, err error) {
	deletions, after, err := v.scanNamespace(store.Key{Namespace: systemDeleted, Name: start})
	if err != nil {
		return nil, "", err
	}
	for _, e := range deletions {
		if e.Version.Timestamp.Compare(v.ReadView.Stable) <= 0 {
			ids = append(ids, e.Key.Name)
		}
	}
	return ids, after.Name, nil
}

// Reap returns the writes that delete one page of the keys of a namespace that Reapable has
// returned, beginning at start. next is the start of the following page, or the zero Key after the
// last one. The writes wait for all members, so that reaping cannot outrun replication.
func (v *View) Reap(start store.Key) (ws []node.Write, next store.Key, err error) {
	next = start
	for visited := 0; visited < maxReaped && next != (store.Key{}); visited += scanStep {
		var page []*store.Entry
		if page, next, err = v.scanNamespace(next); err != nil {
			return nil, store.Key{}, err
		}
		for _, e := range page {
			if !e.Tombstone {
				ws = append(ws, node.Write{Key: e.Key, Delete: true, Ack: node.AckAll})
			}
		}
	}
	return ws, next, nil
}

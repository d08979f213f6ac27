package memstore

import (
	"github.com/tidwall/btree"

	"hearsay/store"
)

// A gcIndex is a copy-on-write B-tree of the entries that have a GC timestamp, in that order.
type gcIndex = btree.BTreeG[*store.Entry]

func newGCIndex() *gcIndex {
	return btree.NewBTreeGOptions(byGCTimestamp, btree.Options{NoLocks: true})
}

func byGCTimestamp(a, b *store.Entry) bool {
	s, _ := a.GCTimestamp()
	t, _ := b.GCTimestamp()
	if s != t {
		return s.Compare(t) < 0
	}
	return a.Key.Compare(b.Key) < 0
}

func hasGCTimestamp(e *store.Entry) bool {
	if e == nil {
		return false
	}
	_, ok := e.GCTimestamp()
	return ok
}

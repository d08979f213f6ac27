package memstore

import (
	"github.com/tidwall/btree/v2"

	"hearsay/store"
)

// A gcIndex is a copy-on-write B-tree of the entries that have a GC timestamp, in that order.
type gcIndex = btree.Table[*store.Entry]

func newGCIndex() *gcIndex {
	return btree.NewTableOptions(btree.TableOptions[*store.Entry]{Compare: byGCTimestamp})
}

func byGCTimestamp(a, b *store.Entry) int {
	s, _ := a.GCTimestamp()
	t, _ := b.GCTimestamp()
	if s != t {
		return s.Compare(t)
	}
	return a.Key.Compare(b.Key)
}

func hasGCTimestamp(e *store.Entry) bool {
	if e == nil {
		return false
	}
	_, ok := e.GCTimestamp()
	return ok
}

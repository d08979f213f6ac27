package memstore

import (
	"iter"

	"github.com/tidwall/btree/v2"

	"hearsay/store"
)

// A gcIndex is a copy-on-write B-tree of the entries that have a GC timestamp, in that order.
//
// Every package that can reach a generic type through the fields of a Store compiles all its
// methods again, which takes seconds for the B-tree. The interface hides it.
type gcIndex interface {
	Set(*store.Entry)
	Delete(*store.Entry)
	All() iter.Seq[*store.Entry]
	Clone() gcIndex
}

//go:noinline
func newGCIndex() gcIndex {
	return gcTree{btree.NewTableOptions(btree.TableOptions[*store.Entry]{Compare: byGCTimestamp})}
}

type gcTree struct{ table *btree.Table[*store.Entry] }

func (t gcTree) Set(e *store.Entry)          { t.table.Set(e) }
func (t gcTree) Delete(e *store.Entry)       { t.table.Delete(e) }
func (t gcTree) All() iter.Seq[*store.Entry] { return t.table.All() }
func (t gcTree) Clone() gcIndex              { return gcTree{t.table.Clone()} }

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

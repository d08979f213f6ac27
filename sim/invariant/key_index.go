package invariant

import (
	"iter"

	"github.com/tidwall/btree/v2"
)

// A keyIndex has key histories in the order of their keys. It is an interface for the same reason
// as the gcIndex of package memstore.
type keyIndex interface {
	Len() int
	Set(*keyHistory) (*keyHistory, bool)
	Ascend(from *keyHistory) iter.Seq[*keyHistory]
}

//go:noinline
func newKeyIndex() keyIndex {
	return btree.NewTableOptions(btree.TableOptions[*keyHistory]{
		Compare: func(a, b *keyHistory) int { return a.key.Compare(b.key) },
	})
}

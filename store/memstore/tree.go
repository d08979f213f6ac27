package memstore

import (
	"github.com/tidwall/btree"

	"hearsay/store"
)

// A tree is a copy-on-write B-tree of entries.
type tree = btree.BTreeG[item]

// An item is an entry in a tree. The key has a pointer of its own, so that a search needs to
// allocate only a key instead of a whole entry.
type item struct {
	key   *store.Key
	entry *store.Entry // nil in the argument of a search by key
}

func itemOf(e *store.Entry) item { return item{key: &e.Key, entry: e} }

// degree keeps the nodes of a tree small, because the first write after each snapshot copies the
// nodes on its path.
const degree = 8

func newTree(less func(a, b item) bool) *tree {
	return btree.NewBTreeGOptions(less, btree.Options{Degree: degree, NoLocks: true})
}

func byKey(a, b item) bool { return a.key.Compare(*b.key) < 0 }

func byGCTimestamp(a, b item) bool {
	s, _ := a.entry.GCTimestamp()
	t, _ := b.entry.GCTimestamp()
	if s != t {
		return s.Compare(t) < 0
	}
	return byKey(a, b)
}

// A snapshot implements store.Snapshot, and also the Reader of a Store.
type snapshot struct {
	entries *tree // nil once closed
}

func (s *snapshot) usable() error {
	if s.entries == nil {
		return store.ErrClosed
	}
	return nil
}

// Get implements store.Reader.
func (s *snapshot) Get(key store.Key) (*store.Entry, error) {
	if err := s.usable(); err != nil {
		return nil, err
	}
	found, ok := s.entries.Get(item{key: &key})
	if !ok {
		return nil, store.ErrNotFound
	}
	return found.entry, nil
}

// Scan implements store.Reader.
func (s *snapshot) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	if err := s.usable(); err != nil || limit <= 0 {
		return nil, err
	}
	var found []*store.Entry
	s.entries.Ascend(item{key: &start}, func(it item) bool {
		if end != (store.Key{}) && it.key.Compare(end) >= 0 {
			return false
		}
		found = append(found, it.entry)
		return len(found) < limit
	})
	return found, nil
}

// Close implements store.Snapshot.
func (s *snapshot) Close() error {
	err := s.usable()
	s.entries = nil
	return err
}

package memstore

import (
	"cmp"

	"github.com/tidwall/btree"

	"hearsay/store"
)

// A tree is a copy-on-write B-tree of entries.
type tree = btree.BTreeG[*store.Entry]

func newTree(compare func(a, b *store.Entry) int) *tree {
	less := func(a, b *store.Entry) bool { return compare(a, b) < 0 }
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

func byKey(a, b *store.Entry) int { return a.Key.Compare(b.Key) }

func byGCTimestamp(a, b *store.Entry) int {
	s, _ := a.GCTimestamp()
	t, _ := b.GCTimestamp()
	return cmp.Or(s.Compare(t), byKey(a, b))
}

func get(t *tree, seek *store.Entry) (*store.Entry, error) {
	e, ok := t.Get(seek)
	if !ok {
		return nil, store.ErrNotFound
	}
	return e, nil
}

type snapshot struct{ entries *tree } // nil once closed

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
	return get(s.entries, &store.Entry{Key: key})
}

// Scan implements store.Reader.
func (s *snapshot) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	if err := s.usable(); err != nil || limit <= 0 {
		return nil, err
	}
	var found []*store.Entry
	s.entries.Ascend(&store.Entry{Key: start}, func(e *store.Entry) bool {
		if end != (store.Key{}) && e.Key.Compare(end) >= 0 {
			return false
		}
		found = append(found, e)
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

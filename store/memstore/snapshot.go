package memstore

import "hearsay/store"

// A snapshot implements store.Snapshot, and also the Reader of a Store.
type snapshot struct {
	entries trie
	closed  bool
}

func (s *snapshot) usable() error {
	if s.closed {
		return store.ErrClosed
	}
	return nil
}

// Get implements store.Reader.
func (s *snapshot) Get(key store.Key) (*store.Entry, error) {
	if err := s.usable(); err != nil {
		return nil, err
	}
	e := s.entries.get(&key)
	if e == nil {
		return nil, store.ErrNotFound
	}
	return e, nil
}

// Scan implements store.Reader.
func (s *snapshot) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	if err := s.usable(); err != nil || limit <= 0 {
		return nil, err
	}
	var found []*store.Entry
	s.entries.eachFrom(&start, func(e *store.Entry) bool {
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
	*s = snapshot{closed: true}
	return err
}

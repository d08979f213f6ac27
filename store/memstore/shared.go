package memstore

import (
	"bytes"
	"cmp"
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// A Shared lets the stores of a simulation share memory and work, because all of them save the same
// list of members and have the same entries and logs. The stores must all be used by the same
// goroutine. The zero value is ready to use.
type Shared struct {
	metas        map[string][]byte // the last value that any store saved under each name
	fingerprints [1 << slotBits]fingerprinted
	lines        [1 << slotBits]*line
	// keys has every key that any store has ever had, by bucket and in the order of Store.Bucket.
	keys map[int][]hashedKey
}

type hashedKey struct {
	hash uint64
	key  store.Key
}

func (a hashedKey) compare(b hashedKey) int {
	if a.hash != b.hash {
		return cmp.Compare(a.hash, b.hash)
	}
	return a.key.Compare(b.key)
}

// slotBits sizes the caches for the writes that are spreading at one time, and for the entries that
// they replace. Nothing depends on the exact value.
const slotBits = 10

// slotOf returns the place in a cache for the write with that timestamp and sequence number.
func slotOf(t clock.Timestamp, seq uint64) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15 // for Fibonacci hashing
	return (uint64(t.Wall) + seq) * goldenRatio >> (64 - slotBits)
}

type fingerprinted struct {
	entry       *store.Entry
	fingerprint store.Fingerprint
}

// New returns an empty store that shares values with the other stores of s.
func (s *Shared) New() *Store {
	if s.metas == nil {
		s.metas = map[string][]byte{}
		s.keys = map[int][]hashedKey{}
	}
	return &Store{
		gcIndex:  newGCIndex(),
		logs:     map[store.Origin]*log{},
		metas:    map[string][]byte{},
		shared:   s,
		staged:   map[store.Upload]*staged{},
		retained: map[store.Upload]bool{},
	}
}

// addKey records that a store has key.
func (s *Shared) addKey(key store.Key) {
	bucket := key.Bucket()
	added := hashedKey{hash: key.Hash(), key: key}
	if i, found := slices.BinarySearchFunc(s.keys[bucket], added, hashedKey.compare); !found {
		s.keys[bucket] = slices.Insert(s.keys[bucket], i, added)
	}
}

// intern returns value, or an equal slice that another store already has.
func (s *Shared) intern(name string, value []byte) []byte {
	if last := s.metas[name]; len(value) > 0 && bytes.Equal(last, value) {
		return last
	}
	s.metas[name] = value
	return value
}

// fingerprint returns e.Fingerprint(), from a cache. Entries are immutable, so nothing in that
// cache becomes invalid.
func (s *Shared) fingerprint(e *store.Entry) store.Fingerprint {
	slot := &s.fingerprints[slotOf(e.Version.Timestamp, e.Seq)]
	if slot.entry != e {
		*slot = fingerprinted{entry: e, fingerprint: e.Fingerprint()}
	}
	return slot.fingerprint
}

// lineOf returns the line for row, which is usually the one that another store already has.
func (s *Shared) lineOf(row store.Row) *line {
	want := line{key: row.Key, timestamp: row.Timestamp}
	slot := &s.lines[slotOf(row.Timestamp, row.Seq)]
	if *slot == nil || **slot != want {
		*slot = new(want)
	}
	return *slot
}

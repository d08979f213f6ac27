package memstore

import (
	"bytes"

	"hearsay/store"
)

// A Shared lets the stores of a simulation share memory and work, because all of them save the same
// list of members and hash the same entries. The stores must all be used by the same goroutine. The
// zero value is ready to use.
type Shared struct {
	metas        map[string][]byte // the last value that any store saved under each name
	fingerprints [1 << fingerprintBits]fingerprinted
}

// fingerprintBits allows for the writes that are spreading at one time, and for the entries that
// they replace. Nothing depends on the exact value.
const fingerprintBits = 10

type fingerprinted struct {
	entry       *store.Entry
	fingerprint store.Fingerprint
}

// New returns an empty store that shares values with the other stores of s.
func (s *Shared) New() *Store {
	st := New()
	st.shared = s
	return st
}

// intern returns value, or an equal slice that another store already has. s may be nil.
func (s *Shared) intern(name string, value []byte) []byte {
	if s == nil {
		return value
	}
	if last := s.metas[name]; len(value) > 0 && bytes.Equal(last, value) {
		return last
	}
	if s.metas == nil {
		s.metas = map[string][]byte{}
	}
	s.metas[name] = value
	return value
}

// fingerprint returns e.Fingerprint(), from a cache unless s is nil. Entries are immutable, so
// nothing in that cache becomes invalid.
func (s *Shared) fingerprint(e *store.Entry) store.Fingerprint {
	if s == nil {
		return e.Fingerprint()
	}
	const goldenRatio = 0x9e3779b97f4a7c15 // for Fibonacci hashing
	slot := &s.fingerprints[(uint64(e.Version.Timestamp.Wall)+e.Seq)*goldenRatio>>(64-fingerprintBits)]
	if slot.entry != e {
		*slot = fingerprinted{entry: e, fingerprint: e.Fingerprint()}
	}
	return slot.fingerprint
}

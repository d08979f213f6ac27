// Package storetest is the conformance test suite for implementations of store.Store.
package storetest

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

// An Opener returns an empty store, and a function that crashes that store and returns it after the
// restart. The suite closes the store.
type Opener func(t *testing.T) (s store.Store, crash func() store.Store)

// Run checks that the stores returned by open satisfy the contract of store.Store. In particular, a
// crash must preserve every commit up to the last synced one, followed by some prefix of the later
// commits.
func Run(t *testing.T, open Opener) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s, crash := open(t)
			c.test(t, s, func() store.Store {
				s = crash()
				return s
			})
			if err := s.Close(); err != nil && !errors.Is(err, store.ErrClosed) {
				t.Errorf("Close() = %v", err)
			}
		})
	}
	t.Run("random operations", func(t *testing.T) { testRandom(t, open) })
}

// tb is the part of testing.TB that *rapid.T also implements.
type tb interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

func must(t tb, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("unexpected error: %v", err)
	}
}

// commit creates a batch, passes it to fill, and commits it.
func commit(t tb, s store.Store, sync bool, fill func(b store.Batch) error) {
	t.Helper()
	b := s.NewBatch()
	defer b.Close()
	must(t, fill(b))
	must(t, b.Commit(sync))
}

var fra = store.Origin{Node: "fra", Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 1}, Nonce: 7}}

func key(name string) store.Key { return store.Key{Namespace: "ns", Name: name} }

func put(name, value string, wall int64) *store.Entry {
	return &store.Entry{
		Key:     key(name),
		Value:   []byte(value),
		Version: store.Version{Timestamp: clock.Timestamp{Wall: clock.Time(wall)}, Origin: fra},
		Seq:     uint64(wall),
	}
}

// equal reports whether two entries are equal, treating a nil value like an empty one.
func equal(a, b *store.Entry) bool {
	sameValue := a.Tombstone == b.Tombstone && bytes.Equal(a.Value, b.Value) && a.Manifest.Equal(b.Manifest)
	sameMetadata := bytes.Equal(a.Metadata, b.Metadata) && (a.Metadata == nil) == (b.Metadata == nil)
	sameWrite := a.Version == b.Version && a.Seq == b.Seq && a.Request == b.Request
	samePast := a.Context.Equal(b.Context) && a.Bookmark.Equal(b.Bookmark) && reflect.DeepEqual(a.Restored, b.Restored)
	return a.Key == b.Key && a.Expires == b.Expires && sameValue && sameMetadata && sameWrite && samePast
}

func show(e *store.Entry) string {
	if e == nil {
		return "no entry"
	}
	return fmt.Sprintf("%q: %+v", e.Key, *e)
}

func showAll(entries []*store.Entry) string {
	var b bytes.Buffer
	for _, e := range entries {
		fmt.Fprintf(&b, "\n\t%s", show(e))
	}
	return b.String()
}

func wantEntry(t tb, r getter, want *store.Entry) {
	t.Helper()
	if got, err := r.Get(want.Key); err != nil || !equal(got, want) {
		t.Fatalf("Get(%q) = %s, %v, want %s", want.Key, show(got), err, show(want))
	}
}

func wantError(t tb, call string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s = %v, want %v", call, err, want)
	}
}

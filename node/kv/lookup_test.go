package kv_test

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"

	"hearsay/node/kv"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

var lookups = map[string]func(v *kv.View, ref string) (string, error){
	"Resolve":        (*kv.View).Resolve,
	"Title":          (*kv.View).Title,
	"CheckNamespace": func(v *kv.View, id string) (string, error) { return "", v.CheckNamespace(id) },
}

// unreadable is a snapshot whose reads fail.
type unreadable struct{ store.Snapshot }

func (unreadable) Get(store.Key) (*store.Entry, error) { return nil, errors.New("read from the store") }

func TestCachedLookupHasTheSameResultAndBookmark(t *testing.T) {
	b := apitest.New(t)
	remove(t, b, create(t, b, "notes").ID)
	notes := create(t, b, "notes")
	renamed := create(t, b, "old")
	rename(t, b, renamed.ID, "new")
	cache := new(sync.Map)
	for name, lookUp := range lookups {
		for _, ref := range []string{"notes", notes.ID, "new", renamed.ID, "old", ns} {
			plain := viewOf(t, b)
			plain.TrackReads(store.Bookmark{})
			want, wantErr := lookUp(plain, ref)

			// The first lookup fills the cache. The second must not read the store, unless the
			// lookup fails.
			for _, cached := range []bool{false, wantErr == nil} {
				v := viewOf(t, b)
				v.Lookups = cache
				if cached {
					view := *v.ReadView
					view.Entries = unreadable{}
					v.ReadView = &view
				}
				v.TrackReads(store.Bookmark{})
				got, err := lookUp(v, ref)
				call := fmt.Sprintf("%s(%q), cached %v", name, ref, cached)
				if got != want || (err == nil) != (wantErr == nil) {
					t.Errorf("%s = %q, %v, want %q, %v", call, got, err, want, wantErr)
				}
				if !v.Seen().Equal(plain.Seen()) {
					t.Errorf("%s gives the bookmark %+v, want %+v", call, v.Seen(), plain.Seen())
				}
			}
		}
	}
}

// Clients choose the names, so caching failures would let them fill the memory.
func TestFailedLookupsAreNotCached(t *testing.T) {
	v := viewOf(t, apitest.New(t))
	cache := new(sync.Map)
	v.Lookups = cache
	for name, lookUp := range lookups {
		for i := range 3 {
			_, err := lookUp(v, strconv.Itoa(i))
			wantRefusal(t, name, err, notFound)
		}
	}
	for key := range cache.Range {
		t.Errorf("the cache has %T %q", key, key)
	}
}

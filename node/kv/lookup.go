package kv

import (
	"strings"

	"hearsay/node"
	"hearsay/store"
)

// A LookupCache stores the results of View.CheckNamespace, View.Resolve and View.Title, one of
// which precedes every read and write. A *sync.Map is suitable. Only views with the same entries in
// system namespaces may share a cache, so it needs no invalidation. It stores no failures, and
// therefore has only a few elements for each live namespace.
type LookupCache interface {
	Load(key any) (value any, ok bool)
	Store(key, value any)
}

// The keys of a LookupCache. Each kind of lookup has its own type.
type (
	checkLookup   string // an ID
	resolveLookup string // an ID or a title
	titleLookup   string // an ID
)

type lookupResult struct {
	text string
	// seen has the entries that the lookup read. A client that gets the result from the cache
	// depends on them too.
	seen store.Bookmark
}

// lookUp returns the result of find(v, ref), from v.Lookups if possible.
func lookUp[Key ~string](v *View, ref Key, find func(v *View, ref string) (string, error)) (string, error) {
	if v.Lookups == nil {
		return find(v, string(ref))
	}
	if cached, ok := v.Lookups.Load(ref); ok {
		result := cached.(*lookupResult)
		v.see(result.seen)
		return result.text, nil
	}

	// A second tracker collects the reads of this lookup alone.
	tracker := &node.ReadTracker{Snapshot: v.ReadView.Entries}
	tracked := *v.ReadView
	tracked.Entries = tracker
	owned := strings.Clone(string(ref)) // so that the cache does not retain the request's buffer
	inner := &View{Now: v.Now, ReadView: &tracked, Cluster: v.Cluster, Index: v.Index, tracker: tracker}
	text, err := find(inner, owned)
	v.see(tracker.Bookmark)
	if err == nil {
		v.Lookups.Store(Key(owned), &lookupResult{text: text, seen: tracker.Bookmark})
	}
	return text, err
}

// see adds entries to the client's bookmark. It is for results from the Index or the LookupCache,
// which depend on entries that this view has not read itself.
func (v *View) see(entries store.Bookmark) {
	if v.tracker != nil {
		v.tracker.Bookmark = v.tracker.Bookmark.Merge(entries)
	}
}

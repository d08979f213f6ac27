// Package kv has the rules of Workers KV: limits, error texts, expiration, listings, bulk reads
// and namespaces.
//
// It is pure: it answers reads from a View, and returns writes for the caller to execute.
package kv

import (
	"unicode/utf8"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/profile"
	"hearsay/store"
)

// Limits of Workers KV. Lengths are in bytes.
const (
	MaxKey      = store.MaxName
	MaxMetadata = node.MaxMetadata
	MaxValue    = node.MaxValue
	// MinTTL is in seconds.
	MinTTL = 60
	// MinCacheTTL is in seconds.
	MinCacheTTL = 30
	// MaxList bounds a page of a listing, and is the default.
	MaxList = 1000
	// MaxBulkKeys and MaxBulkBytes bound a bulk read.
	MaxBulkKeys  = 100
	MaxBulkBytes = 25 << 20
)

// A View is a replica at one moment, safe for concurrent use until Close. Read the clock before
// you take the read view.
type View struct {
	Now      clock.Reading
	ReadView *node.ReadView
	// Cluster is an id. Namespace ids depend on it.
	Cluster string
	Staging store.Staging
	// Request is the client's id for the write that is planned on this view, empty for none. It lets a retry
	// create or delete a namespace that its first try has already created or deleted.
	Request string
	// Release may be nil.
	Release func()

	tracker *node.ReadTracker
	reader  *profile.Reader // nil shows what the replica holds
}

// Watch makes v track the reads of a client whose bookmark is seen.
func (v *View) Watch(seen store.Bookmark) {
	v.ReadView, v.tracker = v.ReadView.TrackReads(seen)
}

// Through makes all further reads go through r. Call it after Watch, and read only r's namespace.
func (v *View) Through(r *profile.Reader) { v.reader, v.tracker.Snapshot = r, r }

// Seen returns what the client of Watch has seen, except what every member has.
func (v *View) Seen() store.Bookmark {
	seen := v.ReadView.ShortenBookmark(v.tracker.Bookmark)
	if v.reader != nil {
		seen.Stable = clock.Later(seen.Stable, v.reader.Stable())
	}
	return seen
}

// Close must be called once.
func (v *View) Close() {
	if v.Release != nil {
		v.Release()
	}
}

// Get returns a live entry, store.ErrNotFound, or an *Error for an invalid key.
func (v *View) Get(ns, key string) (*store.Entry, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	return node.Read(v.Now, v.ReadView, store.Key{Namespace: ns, Name: key})
}

// Version returns the version of a key, also of a deleted or expired one, and the zero Version for
// an absent key.
func (v *View) Version(ns, key string) (store.Version, error) {
	e, err := v.entry(store.Key{Namespace: ns, Name: key})
	if e == nil {
		return store.Version{}, err
	}
	return e.Version, nil
}

// GetCached is Get with a cache TTL as the client wrote it. Only profile.WorkersKV uses the TTL.
func (v *View) GetCached(ns, key, cacheTTL string) (*store.Entry, error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	ttl, err := parseCacheTTL(cacheTTL)
	if err != nil {
		return nil, err
	}
	if v.reader != nil {
		v.reader.CacheTTL = ttl
	}
	return v.Get(ns, key)
}

// Wall is the time for expirations, in Unix nanoseconds. It never runs back.
func (v *View) Wall() int64 { return max(v.Now.Wall, v.Now.Latest, v.ReadView.Wall) }

func checkKey(key string) error {
	switch {
	case !utf8.ValidString(key):
		return refuse(400, CodeInvalid, "Could not URL-decode key name")
	case key == "":
		return refuse(400, CodeInvalid, "Key names must not be empty")
	case key == "." || key == "..":
		return refuse(400, CodeInvalid, `Illegal key name "%s". Please use a different name.`, key)
	}
	return checkKeyLength(key)
}

func checkKeyLength(key string) error {
	if len(key) > MaxKey {
		return refuse(414, CodeInvalid, "UTF-8 encoded length of %d exceeds key length limit of %d.", len(key), MaxKey)
	}
	return nil
}

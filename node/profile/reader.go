package profile

import (
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/node"
	"hearsay/store"
)

// MaxStaleReads bounds Reader.Stale.
const MaxStaleReads = 16

// A StaleRead is a key that a profile showed older than the node held it.
type StaleRead struct {
	Key store.Key
	// Shown and Held may be deleted or expired. They are nil for no entry.
	Shown, Held *store.Entry
	Profile     Profile
	List        bool // else a get or a bulk get
}

// A Request is a client's read of one namespace.
type Request struct {
	Namespace string // id
	Now       clock.Reading
	// The client's conditions: it has passed a bookmark, set a maximum staleness, or refuses `stale`.
	Bookmark, MaxStaleness, Region bool
}

// An Access calls f while nothing else uses the table, and returns its error.
type Access func(f func(*Table) error) error

// A Reader is a store.Snapshot that shows what a profile allows, for one request in one goroutine.
//
// It reads the table's view, which may be newer than the request's. Otherwise a slow request could cache
// a value after the write that should have ended its caching.
type Reader struct {
	Profile Profile
	// CacheTTL is for the next gets. It begins as DefaultCacheTTL.
	CacheTTL time.Duration
	// CacheStatus is HIT or MISS for the last get under WorkersKV, else empty.
	CacheStatus string
	// Stale has the first keys that were shown older than the node held them.
	Stale []StaleRead

	access    Access
	now       clock.Reading
	region    bool            // the client refuses a response that is marked stale
	markStale bool            // the response may lack writes of the node's own region
	oldest    *pin            // of those shown
	stable    clock.Timestamp // of the newest view that was read
	listed    bool
	lastKey   store.Key // a request that gets a key twice is one read
	last      *store.Entry
}

// NewReader returns the reader for q, or nil if q is shown what the node holds.
func (s *Settings) NewReader(access Access, q Request) *Reader {
	p := s.Of(q.Namespace)
	unpromised := p == WorkersKV && s.OwnWrites == Unpromised
	if p == Fast || q.Bookmark || q.MaxStaleness || q.Region && unpromised {
		return nil
	}
	return &Reader{Profile: p, CacheTTL: DefaultCacheTTL, access: access, now: q.Now, region: q.Region, markStale: unpromised}
}

// Get implements store.Reader. It may return a QuotaError.
func (r *Reader) Get(key store.Key) (*store.Entry, error) {
	if key != r.lastKey {
		if err := r.access(func(t *Table) error { return r.get(t, key) }); err != nil {
			return nil, err
		}
	}
	if r.last == nil {
		return nil, store.ErrNotFound
	}
	return r.last, nil
}

func (r *Reader) get(t *Table, key store.Key) error {
	key = store.Key{Namespace: strings.Clone(key.Namespace), Name: strings.Clone(key.Name)} // a pin must not keep the whole request
	held, err := entry(t.view, key)
	if err != nil {
		return err
	}
	if r.Profile == WorkersKV {
		if err := t.usage.Charge(r.now, t.settings.Quota, Quota{Reads: 1}); err != nil {
			return err
		}
		r.CacheStatus = r.cache(t, key, held)
	}
	r.stable = t.view.Stable
	r.lastKey, r.last = key, r.show(key, held, t.pinned(r.now, key))
	return nil
}

// cache pins what an uncached get of key shows, unless key has a cached pin that is younger than the
// cache TTL. That is held, except while a write of another region is hidden.
func (r *Reader) cache(t *Table, key store.Key, held *store.Entry) (status string) {
	if p := t.cached.find(r.now, key); p != nil {
		p.ttl = min(p.ttl, r.CacheTTL)
	}
	if t.cached.find(r.now, key) != nil {
		return "HIT"
	}
	if p := t.hiding(&t.hidden, r.now, key); p != nil {
		t.cached.add(key, t.extend(r.now, p, r.CacheTTL))
	} else {
		t.cached.add(key, t.newPin(r.now, t.view, held, r.CacheTTL))
	}
	return "MISS"
}

// Scan implements store.Reader. Lists lag behind the writes of the node's own region too, so a list that
// lags is marked stale, and a client that refuses that gets the newest entries. Scan may return a
// QuotaError.
func (r *Reader) Scan(start, end store.Key, limit int) (shown []*store.Entry, err error) {
	err = r.access(func(t *Table) error {
		shown, err = r.scan(t, start, end, limit)
		return err
	})
	return shown, err
}

func (r *Reader) scan(t *Table, start, end store.Key, limit int) ([]*store.Entry, error) {
	if r.Profile == WorkersKV && !r.listed {
		if err := t.usage.Charge(r.now, t.settings.Quota, Quota{Lists: 1}); err != nil {
			return nil, err
		}
	}
	r.listed, r.stable = true, t.view.Stable
	entries, err := t.view.Entries.Scan(start, end, limit)
	if r.region {
		return entries, err
	}
	for i, held := range entries {
		p := t.hiding(&t.unlisted, r.now, held.Key)
		r.markStale = r.markStale || p != nil
		if entries[i] = r.show(held.Key, held, p); entries[i] == nil {
			// The key keeps its place, because a short page would end the list.
			entries[i] = &store.Entry{Key: held.Key, Tombstone: true}
		}
	}
	return entries, err
}

// show returns the entry of p, or held if p is nil.
func (r *Reader) show(key store.Key, held *store.Entry, p *pin) *store.Entry {
	if p == nil {
		return held
	}
	if r.oldest == nil || p.ackedThrough.Compare(r.oldest.ackedThrough) < 0 {
		r.oldest = p
	}
	live := func(e *store.Entry) bool { return e != nil && e.Live(r.now.Wall) }
	if version(p.entry) != version(held) && (live(p.entry) || live(held)) && len(r.Stale) < MaxStaleReads {
		r.Stale = append(r.Stale, StaleRead{Key: key, Shown: p.entry, Held: held, Profile: r.Profile, List: r.listed})
	}
	return p.entry
}

// Close implements store.Snapshot. A Reader holds no resources.
func (*Reader) Close() error { return nil }

// Amend makes the request's own copy of its view true for the reads so far. Afterwards Staleness and
// LeaseValid of view say what the answer may claim.
func (r *Reader) Amend(view *node.ReadView) {
	if r.oldest != nil && r.oldest.ackedThrough.Compare(view.AckedThrough) < 0 {
		view.AckedThrough = r.oldest.ackedThrough
	}
	if r.markStale {
		view.Lease = lease.Lease{}
	}
}

// Stable returns the stable timestamp that the client has seen; see node.ReadView.TrackReads.
func (r *Reader) Stable() clock.Timestamp { return r.stable }

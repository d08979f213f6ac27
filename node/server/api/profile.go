package api

import (
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/profile"
	"hearsay/store"
)

// maxHidden is the maximum total size of the values of headerHidden, in bytes. That is enough for
// the longest key, and stays below the header limits of nginx (4 KiB) and Node.js (16 KiB).
const maxHidden = 2 << 10

// Profiles synchronizes access to a profile.Table between a node's steps and its requests. Requests
// under profile.Fast take no lock.
type Profiles struct {
	// Evicted is called when the table was full and had to evict old entries that it kept for stale
	// reads. total is the number of evictions so far. It may be nil. It must be set before the
	// first use, and must not call the methods of Profiles.
	Evicted func(total uint64)

	settings  atomic.Pointer[profile.Settings]
	evictions atomic.Uint64

	mu    sync.Mutex
	table *profile.Table // nil after Close
}

// NewProfiles wraps t. The caller must still pass arrivals and events directly to t.
func NewProfiles(t *profile.Table) *Profiles {
	p := &Profiles{table: t}
	p.settings.Store(t.Settings())
	return p
}

// Advance calls profile.Table.Advance. An error closes p.
func (p *Profiles) Advance(view *node.ReadView) error {
	return p.access(func(t *profile.Table) error {
		if err := t.Advance(view); err != nil {
			p.table = nil
			return err
		}
		p.settings.Store(t.Settings())
		return nil
	})
}

// Age makes every cached read older by d and shows all hidden writes, without changing the clock.
// It returns node.ErrStopping after Close.
func (p *Profiles) Age(d time.Duration) error {
	return p.access(func(t *profile.Table) error {
		t.Age(d)
		return nil
	})
}

// Peek calls profile.Table.Peek.
func (p *Profiles) Peek(now clock.Reading, key store.Key) (e *store.Entry, pinned bool, err error) {
	err = p.access(func(t *profile.Table) error {
		e, pinned = t.Peek(now, key)
		return nil
	})
	return e, pinned, err
}

// Evictions returns the value of profile.Table.Evictions. It may also be called after Close.
func (p *Profiles) Evictions() uint64 { return p.evictions.Load() }

// Close stops using the table, so that its view can be closed. Later operations on the table return
// node.ErrStopping.
func (p *Profiles) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.table = nil
}

// Of returns the profile of scope, which is a namespace ID or profile.Cluster.
func (p *Profiles) Of(scope string) profile.Profile { return p.settings.Load().Of(scope) }

// SetHeader sets the profile header of a response to the profile of scope.
func (p *Profiles) SetHeader(h http.Header, scope string) {
	i := p.Of(scope)
	h[headerProfile] = profileNames[i : i+1 : i+1] // without spare capacity, so that an append copies it
}

// profileNames lets SetHeader avoid an allocation for each response.
var profileNames = profile.Names()

// access calls f with the table locked, and then reports any new evictions.
func (p *Profiles) access(f func(*profile.Table) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.table == nil {
		return node.ErrStopping
	}
	t := p.table
	err := f(t)
	if total := t.Evictions(); p.evictions.Swap(total) != total && p.Evicted != nil {
		p.Evicted(total)
	}
	return err
}

// reader returns the profile reader for r, or nil if r should see the newest entries. AwaitView
// must already have validated the headers.
func (p *Profiles) reader(r *http.Request, v *kv.View, ns string) *profile.Reader {
	if p.Of(ns) == profile.Fast {
		return nil
	}
	return p.settings.Load().NewReader(p.access, profile.Request{
		Namespace:    ns,
		Now:          v.Now,
		Bookmark:     r.Header.Get(headerBookmark) != "",
		MaxStaleness: r.Header.Get(headerMaxStaleness) != "",
		Region:       r.Header.Get(headerOnStale) == "refuse",
	})
}

// admit calls profile.Table.Admit. All of ws must be in the same namespace.
func (p *Profiles) admit(v *kv.View, ws []node.Write) error {
	if len(ws) == 0 || p.Of(ws[0].Key.Namespace) == profile.Fast {
		return nil
	}
	return p.access(func(t *profile.Table) error { return t.Admit(v.Now, ws) })
}

// describeReads updates the response headers to account for the stale entries that reader returned.
func (f *Frontend) describeReads(h http.Header, r *http.Request, v *kv.View, reader *profile.Reader) {
	claims := *v.ReadView // the bookmark still needs the original
	reader.Amend(&claims)
	ofRegion, _ := parseStalenessOf(r.Header) // AwaitView has validated it
	setStaleness(h, &kv.View{ReadView: &claims, Now: v.Now}, ofRegion)
	if reader.CacheStatus != "" {
		h.Set(headerCacheStatus, reader.CacheStatus)
	}
	size := 0
	for _, s := range reader.Stale {
		text := url.Values{"key": {s.Key.Name}, "shown": {versionText(s.Shown)}, "held": {versionText(s.Held)}}.Encode()
		size += len(text)
		if size <= maxHidden {
			h.Add(headerHidden, text)
		}
		if f.StaleRead != nil {
			f.StaleRead(s)
		}
	}
}

func versionText(e *store.Entry) string {
	if e == nil {
		return ""
	}
	return e.Version.String()
}

package suite

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/cmd/internal/worker"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/bookmark"
	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/node/server/binding"
	"hearsay/store"
	"hearsay/store/memstore"
)

// serve responds to one call with the handler of a real node, so that a test meets the same
// protocol, limits and error messages as on a cluster. It returns the backend, which knows what the
// call has read and written.
func serve(w http.ResponseWriter, r *http.Request, s *lagStore, c *worker.Call) *backend {
	b := &backend{store: s, call: c, staging: staging{memstore.New()}}
	r.Header.Set(api.HeaderNamespace, namespaceID)
	binding.New(b, api.Options{}).ServeHTTP(w, r)
	return b
}

var (
	// namespaceID is the ID of the only namespace that a backend has. The lagStore takes the real
	// namespace from the call instead.
	namespaceID = strings.Repeat("0", 32)
	// noProfiles applies no profile, because the lagStore alone decides which reads are stale.
	noProfiles  = api.NewProfiles(profile.NewTable(profile.Config{}, node.Config{}, nil))
	bookmarkKey = bookmark.NewKey("test", nil)
)

// A backend adapts a lagStore to api.Backend for the duration of one KV call, so that the handler
// of a real node can serve the call. It appears as a node with a single namespace. It also
// implements store.Snapshot, the interface through which that handler reads entries.
type backend struct {
	store   *lagStore
	call    *worker.Call
	staging staging
	reads   []worker.Read
	written *node.Write
}

func (b *backend) View() *kv.View {
	now := clock.Reading{Wall: time.Now().UnixNano()}
	view := &node.ReadView{Entries: b, Clock: now, Wall: now.Wall, Currency: node.NewCurrency(now, now)}
	view.Resolved.Wall = clock.TimeOf(now.Wall)
	return &kv.View{Now: now, ReadView: view}
}

func (*backend) Alive() error                 { return nil }
func (*backend) ViewChanged() <-chan struct{} { return nil }
func (*backend) WaitIsStuck(bool) bool        { return false }
func (*backend) MemberIsSilent() bool         { return false }
func (*backend) Flush()                       {}
func (*backend) Identity() api.Identity       { return api.Identity{} }
func (*backend) BookmarkKey() bookmark.Key    { return bookmarkKey }
func (*backend) Profiles() *api.Profiles      { return noProfiles }
func (b *backend) Staging() api.Staging       { return b.staging }
func (*backend) Close() error                 { return nil }

// staging keeps a large value until the call has written it.
type staging struct{ *memstore.Store }

func (staging) NewUpload() store.Upload { return store.Upload{Boot: 1, Number: 1} }

// Write implements api.Backend. A call makes exactly one write.
func (b *backend) Write(_ context.Context, ws []node.Write) ([]node.Reply, error) {
	w := ws[0]
	if w.Manifest != nil {
		w.Value = make([]byte, w.Manifest.Size)
		if err := b.staging.ReadStaged(w.Manifest.Upload, 0, w.Value); err != nil {
			return nil, err
		}
	}
	b.written = &w
	version, err := b.store.write(b.call, w)
	return []node.Reply{{Version: version}}, err
}

// Get implements store.Reader.
func (b *backend) Get(key store.Key) (*store.Entry, error) {
	if key.Namespace != namespaceID {
		return &store.Entry{Key: key}, nil // the handler is looking up the namespace's record, so pretend that it exists
	}
	i := slices.IndexFunc(b.reads, func(r worker.Read) bool { return r.Key == key.Name })
	if i < 0 {
		i = len(b.reads)
		b.reads = append(b.reads, b.store.get(b.call, key.Name))
	}
	if b.reads[i].Shown == nil {
		return nil, store.ErrNotFound
	}
	return b.reads[i].Shown, nil
}

// Scan implements store.Reader. It leaves out deleted and expired keys, so that pages are as full
// as Miniflare's.
func (b *backend) Scan(start, end store.Key, limit int) (entries []*store.Entry, err error) {
	now := time.Now().UnixNano()
	b.store.scan(b.call, start.Name, end.Name, func(r worker.Read) bool {
		if r.Stale(worker.List) {
			b.reads = append(b.reads, r)
		}
		if r.Shown != nil && r.Shown.Live(now) {
			r.Shown.Key.Namespace = namespaceID
			entries = append(entries, r.Shown)
		}
		return len(entries) < limit
	})
	return entries, nil
}

// Package apitest provides an api.Backend for tests, which runs a real node on an in-memory store.
package apitest

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/bookmark"
	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/store"
	"hearsay/store/memstore"
)

// Epoch is the time at which a Backend's clock starts, in seconds since the Unix epoch.
const Epoch = 1_800_000_000

// A Backend is a single node without peers. Its clock advances only when the test asks for it, and
// while a write waits to reach its level.
type Backend struct {
	t testing.TB

	mu             sync.Mutex
	node           *node.Node
	disk           *memstore.Store
	profiles       *api.Profiles
	lastUpload     uint64
	readView       *node.ReadView
	viewChanged    chan struct{} // closed and replaced for each new read view
	now            clock.Reading
	sizes          []int // number of writes in each call to Write
	fail           error
	callsUntilFail int // calls to Write that succeed before fail is returned
	openViews      int
}

// New returns a Backend for t. The test fails if any view is still open when it ends.
func New(t testing.TB) *Backend {
	t.Helper()
	return NewWithProfile(t, profile.Config{})
}

// NewWithProfile is like New, but uses the given profile configuration.
func NewWithProfile(t testing.TB, profiles profile.Config) *Backend {
	t.Helper()
	cfg := node.DefaultConfig()
	cfg.ID = "n1"
	cfg.Region = "fra"
	cfg.Bootstrap = true
	cfg.Rand = func(_ string, a, b uint64) uint64 { return a ^ b }
	disk := memstore.New()
	table := profile.NewTable(profiles, cfg, disk)
	cfg.Observe = table.Observe
	n, err := node.New(cfg, disk)
	if err != nil {
		t.Fatalf("new node: %v", err)
	}
	b := &Backend{
		t:           t,
		node:        n,
		disk:        disk,
		profiles:    api.NewProfiles(table),
		viewChanged: make(chan struct{}),
		now:         clock.Reading{Wall: Epoch * int64(time.Second)},
	}
	b.step()
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if b.openViews != 0 {
			t.Errorf("%d views were left open", b.openViews)
		}
	})
	return b
}

// Step runs one step of the node.
func (b *Backend) Step() { b.StepLate(0) }

// StepLate runs one step and then advances the clock by d, as if the step had taken that long.
func (b *Backend) StepLate(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.step()
	b.advance(d)
}

// Stop makes the backend behave as if the node had stopped.
func (b *Backend) Stop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.readView = &node.ReadView{Entries: b.readView.Entries}
	close(b.viewChanged)
	b.viewChanged = nil
}

// Advance moves the clock forward by d.
func (b *Backend) Advance(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.advance(d)
}

// StepClock moves only the wall clock, as a wrong time server would.
func (b *Backend) StepClock(d time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.now.Wall += int64(d)
}

func (b *Backend) advance(d time.Duration) {
	b.now.Wall += int64(d)
	b.now.Mono += d
}

// FailAfter makes Write return err after n more successful calls.
func (b *Backend) FailAfter(n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.callsUntilFail = n
	b.fail = err
}

// BatchSizes returns the number of writes in each call to Write so far.
func (b *Backend) BatchSizes() []int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.sizes)
}

// View implements api.Backend.
func (b *Backend) View() *kv.View {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.openViews++
	release := func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.openViews--
	}
	return &kv.View{Now: b.now, ReadView: b.readView, Cluster: "c1", Staging: staging{b}, Release: release}
}

// A Recorder is a response writer that fails the test if it is written to while a view is open,
// because a slow client would then keep that view open.
type Recorder struct {
	*httptest.ResponseRecorder
	backend *Backend
}

// NewRecorder returns an empty Recorder.
func (b *Backend) NewRecorder() Recorder {
	return Recorder{ResponseRecorder: httptest.NewRecorder(), backend: b}
}

func (r Recorder) Write(p []byte) (int, error) {
	r.backend.mu.Lock()
	defer r.backend.mu.Unlock()
	if r.backend.openViews != 0 {
		r.backend.t.Errorf("%d views are open while %.40q is written", r.backend.openViews, p)
	}
	return r.ResponseRecorder.Write(p)
}

// Profiles implements api.Backend.
func (b *Backend) Profiles() *api.Profiles { return b.profiles }

// ViewChanged implements api.Backend.
func (b *Backend) ViewChanged() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.viewChanged
}

// Flush implements api.Backend.
func (*Backend) Flush() {}

// Alive implements api.Backend.
func (*Backend) Alive() error { return nil }

// WaitIsStuck implements api.Backend.
func (*Backend) WaitIsStuck(bool) bool { return false }

// MemberIsSilent implements api.Backend.
func (*Backend) MemberIsSilent() bool { return false }

// BookmarkKey implements api.Backend.
func (b *Backend) BookmarkKey() bookmark.Key { return bookmark.NewKey("c1", nil) }

// Write implements api.Backend.
func (b *Backend) Write(ctx context.Context, ws []node.Write) ([]node.Reply, error) {
	ws, err := api.NewUploads(staging{b}).StageLarge(ctx, ws)
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fail != nil && b.callsUntilFail == 0 {
		return nil, b.fail
	}
	b.callsUntilFail--
	b.sizes = append(b.sizes, len(ws))
	replies := b.step(node.WriteRequest{Writes: ws})
	for len(replies) < len(ws) { // the write is waiting for its region
		b.advance(max(b.node.NextStep()-b.now.Mono, 0))
		replies = append(replies, b.step()...)
	}
	slices.SortFunc(replies, func(a, b node.Reply) int { return cmp.Compare(a.Ticket, b.Ticket) })
	for _, r := range replies {
		if r.Err != nil {
			return nil, r.Err
		}
	}
	return replies, nil
}

// Staging implements api.Backend.
func (b *Backend) Staging() api.Staging { return staging{b} }

// Rows implements node.Log.
func (b *Backend) Rows(origin store.Origin, after uint64, limit int) ([]store.Row, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.disk.Rows(origin, after, limit)
}

// Uploads returns the staged uploads.
func (b *Backend) Uploads() []store.Upload {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.disk.Uploads()
}

type staging struct{ b *Backend }

func (s staging) NewUpload() store.Upload {
	s.b.mu.Lock()
	defer s.b.mu.Unlock()
	s.b.lastUpload++
	return store.Upload{Boot: 1, Number: s.b.lastUpload}
}

func (s staging) locked(f func(*memstore.Store) error) error {
	s.b.mu.Lock()
	defer s.b.mu.Unlock()
	return f(s.b.disk)
}

func (s staging) Stage(u store.Upload, offset int64, data []byte) error {
	return s.locked(func(d *memstore.Store) error { return d.Stage(u, offset, data) })
}

func (s staging) SyncStaged(u store.Upload) error {
	return s.locked(func(d *memstore.Store) error { return d.SyncStaged(u) })
}

func (s staging) ReadStaged(u store.Upload, offset int64, buf []byte) error {
	return s.locked(func(d *memstore.Store) error { return d.ReadStaged(u, offset, buf) })
}

func (s staging) Drop(u store.Upload) error {
	return s.locked(func(d *memstore.Store) error { return d.Drop(u) })
}

func (s staging) Sweep() error { return s.locked((*memstore.Store).Sweep) }

// Identity implements api.Backend.
func (b *Backend) Identity() api.Identity {
	return api.Identity{Cluster: "c1", Node: "n1", Name: "fra-1", Region: "fra"}
}

func (b *Backend) step(inputs ...node.Input) []node.Reply {
	out, err := b.node.Step(b.now, inputs)
	if err != nil {
		b.t.Errorf("step: %v", err)
	}
	if out.ReadView != nil {
		if err := b.profiles.Advance(out.ReadView); err != nil {
			b.t.Errorf("advance profiles: %v", err)
		}
		close(b.viewChanged)
		b.viewChanged = make(chan struct{})
		b.readView = out.ReadView
	}
	return out.Replies
}

// AwaitLease advances the clock until the node holds its region's lease.
func (b *Backend) AwaitLease() {
	b.t.Helper()
	for range 20 {
		b.Advance(50 * time.Millisecond)
		b.Step()
		v := b.View()
		hasLease := v.ReadView.LeaseValid(v.Now)
		v.Close()
		if hasLease {
			return
		}
	}
	b.t.Fatal("the node has no lease in its region after a second")
}

// BookmarkOfOrigins returns the bookmark of a client that has seen n made-up origins just after the
// time at. Each dot is as long as that of a real node after billions of writes. It has the sequence
// number 0, so that no node lacks its write.
func BookmarkOfOrigins(n int, at time.Time) store.Bookmark {
	var b store.Bookmark
	for i := range n {
		t := clock.Timestamp{Wall: clock.TimeOf(at.UnixNano() + int64(i))}
		origin := store.Origin{
			Node:        store.NodeID(fmt.Sprintf("%032x", i)),
			Incarnation: store.Incarnation{Start: t, Nonce: math.MaxUint32},
		}
		t.Logical = math.MaxUint32 // takes the bytes that the sequence number saves
		b = b.WithWrite(store.Version{Timestamp: t, Origin: origin}, 0)
	}
	return b
}

package server

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"hearsay/node"
	"hearsay/store"
)

// testSnapshot fails the test if it is used or closed after Close.
type testSnapshot struct {
	t      *testing.T
	closed atomic.Bool
	err    error // returned by Close
}

func (s *testSnapshot) Get(store.Key) (*store.Entry, error) {
	if s.closed.Load() {
		s.t.Error("a snapshot was read after it was closed")
	}
	return nil, store.ErrNotFound
}

func (s *testSnapshot) Scan(_, _ store.Key, _ int) ([]*store.Entry, error) {
	_, _ = s.Get(store.Key{}) // checks that s is open
	return nil, nil
}

func (s *testSnapshot) Close() error {
	if s.closed.Swap(true) {
		s.t.Error("a snapshot was closed twice")
	}
	return s.err
}

func newTestViews(t *testing.T) *readViews {
	return newReadViews(func(err error) { t.Errorf("closing a snapshot: %v", err) })
}

func TestReadViewsOneReader(t *testing.T) {
	views := newTestViews(t)
	if got := views.acquire(); got != nil {
		t.Errorf("acquire before the first view = %v, want nil", got)
	}
	first, second := &testSnapshot{t: t}, &testSnapshot{t: t}
	views.publish(&node.ReadView{Entries: first})
	reader := views.acquire()
	views.publish(&node.ReadView{Entries: second})
	if first.closed.Load() {
		t.Error("a view was closed while a reader used it")
	}
	reader.release()
	if !first.closed.Load() {
		t.Error("an old view stayed open after its last reader")
	}
	if reader.retain() {
		t.Error("a closed view was revived")
	}
	if second.closed.Load() {
		t.Error("the latest view was closed")
	}

	reader = views.acquire()
	views.close()
	if got := views.acquire(); got != nil {
		t.Errorf("acquire after close = %v, want nil", got)
	}
	select {
	case <-views.drained:
		t.Error("drained while a reader used the last view")
	default:
	}
	reader.release()
	<-views.drained
	if !second.closed.Load() {
		t.Error("drained with the last view open")
	}
}

func TestReadViewsManyReaders(t *testing.T) {
	const readers, published = 8, 2000
	views := newTestViews(t)
	all := make([]*testSnapshot, published)
	for i := range all {
		all[i] = &testSnapshot{t: t}
	}
	views.publish(&node.ReadView{Entries: all[0]})
	var wg sync.WaitGroup
	var reads atomic.Uint64
	for range readers {
		wg.Go(func() {
			for {
				r := views.acquire()
				if r == nil {
					return
				}
				if _, err := r.Entries.Get(store.Key{}); !errors.Is(err, store.ErrNotFound) {
					t.Errorf("Get = %v, want %v", err, store.ErrNotFound)
				}
				reads.Add(1)
				r.release()
			}
		})
	}
	for _, s := range all[1:] {
		views.publish(&node.ReadView{Entries: s})
	}
	for reads.Load() == 0 { // at least one read has to overlap
	}
	views.close()
	wg.Wait()
	<-views.drained
	for i, s := range all {
		if !s.closed.Load() {
			t.Errorf("view %d of %d was never closed", i, published)
		}
	}
}

func TestReadViewsReportCloseErrors(t *testing.T) {
	broken := errors.New("broken")
	var reported error
	views := newReadViews(func(err error) { reported = err })
	views.publish(&node.ReadView{Entries: &testSnapshot{t: t, err: broken}})
	views.close()
	if !errors.Is(reported, broken) {
		t.Errorf("reported %v, want %v", reported, broken)
	}
}

func TestReadViewReleasedTooOften(t *testing.T) {
	views := newTestViews(t)
	views.publish(&node.ReadView{Entries: &testSnapshot{t: t}})
	r := views.acquire()
	views.close()
	r.release()
	defer func() {
		if recover() == nil {
			t.Error("a second release went unnoticed")
		}
	}()
	r.release()
}

func BenchmarkReadViews(b *testing.B) {
	views := newReadViews(func(error) {})
	views.publish(&node.ReadView{Entries: closedSnapshot{store.ErrNotFound}})
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			views.acquire().release()
		}
	})
}

func TestReadViewsSignalEachNewOne(t *testing.T) {
	views := newTestViews(t)
	views.publish(&node.ReadView{Entries: &testSnapshot{t: t}})
	first := views.viewChanged()
	views.publish(&node.ReadView{Entries: &testSnapshot{t: t}})
	select {
	case <-first:
	default:
		t.Error("no signal for a new view")
	}
	second := views.viewChanged()
	views.close()
	select {
	case <-second:
	default:
		t.Error("no signal at the end")
	}
	if views.viewChanged() != nil {
		t.Error("viewChanged returns a channel after close, want nil")
	}
}

func TestViewsShareLookupsUntilASystemEntryChanges(t *testing.T) {
	views := newTestViews(t)
	defer views.close()
	publish := func(systemChanges ...store.Key) *sync.Map {
		views.publish(&node.ReadView{Entries: &testSnapshot{t: t}, SystemChanges: systemChanges})
		return views.latest.Load().lookups
	}
	first := publish()
	if views.latest.Load().index == nil {
		t.Error("the view has no index of the namespaces")
	}
	if publish() != first {
		t.Error("a view with the same system entries got a new cache")
	}
	if publish(store.Key{Namespace: store.SystemPrefix + "renamed"}) == first {
		t.Error("a view with other system entries shares the cache of its predecessor")
	}
}

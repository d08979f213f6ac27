package server

import (
	"sync/atomic"

	"hearsay/node"
	"hearsay/store"
)

// readViews publishes the latest read view. It closes the snapshot of a view
// that is neither the latest nor in use.
//
// Readers count references without a lock. A count never rises from zero: that
// view is closed, and a newer one is published.
type readViews struct {
	latest atomic.Pointer[readView]
	// open counts open snapshots, plus 1 until close.
	open         atomic.Int64
	drained      chan struct{} // closed when open reaches 0
	onCloseError func(error)
}

type readView struct {
	node.ReadView
	refs atomic.Int64
	// replaced is closed when there is a newer view, and at the end.
	replaced chan struct{}
	// release drops one reference. The last one closes the snapshot.
	release func()
}

func newReadViews(closing func(error)) *readViews {
	v := &readViews{drained: make(chan struct{}), onCloseError: closing}
	v.open.Store(1)
	return v
}

// publish takes ownership of v. Calls of publish and close must not overlap.
func (s *readViews) publish(v *node.ReadView) {
	next := &readView{ReadView: *v, replaced: make(chan struct{})}
	next.Entries = &systemCache{Snapshot: v.Entries}
	next.release = func() { s.release(next) }
	next.refs.Store(1) // held by latest
	s.open.Add(1)
	if old := s.latest.Swap(next); old != nil {
		close(old.replaced)
		old.release()
	}
}

// viewChanged returns a channel that is closed when there is a newer view, and
// at the end. It is nil if there will be no other. Call it before acquire.
func (s *readViews) viewChanged() <-chan struct{} {
	if v := s.latest.Load(); v != nil {
		return v.replaced
	}
	return nil
}

// acquire returns the latest view, to be released once. It returns nil before
// the first view and after close.
func (s *readViews) acquire() *readView {
	for {
		v := s.latest.Load()
		if v == nil || v.retain() {
			return v
		}
	}
}

func (s *readViews) release(v *readView) {
	switch n := v.refs.Add(-1); {
	case n > 0:
		return
	case n < 0:
		panic("server: read view released more often than acquired")
	}
	if err := v.Entries.Close(); err != nil {
		s.onCloseError(err)
	}
	s.closeOne()
}

// close withdraws the latest view. Once drained is closed, the store may be
// closed.
func (s *readViews) close() {
	if v := s.latest.Swap(nil); v != nil {
		close(v.replaced)
		v.release()
	}
	s.closeOne()
}

func (s *readViews) count() int64 { return max(s.open.Load()-1, 0) }

func (s *readViews) closeOne() {
	if s.open.Add(-1) == 0 {
		close(s.drained)
	}
}

func (v *readView) retain() bool {
	for {
		n := v.refs.Load()
		if n == 0 {
			return false
		}
		if v.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// closedSnapshot stands for a missing read view.
type closedSnapshot struct{ err error }

func (n closedSnapshot) Get(store.Key) (*store.Entry, error) { return nil, n.err }

func (n closedSnapshot) Scan(_, _ store.Key, _ int) ([]*store.Entry, error) { return nil, n.err }

func (n closedSnapshot) Close() error { return nil }

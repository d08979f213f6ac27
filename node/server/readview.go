package server

import (
	"sync"
	"sync/atomic"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
)

// readViews publishes the latest read view, and closes the Pebble snapshots of older views once
// they are no longer in use.
//
// Views are reference counted without a lock. A count that has reached zero is never incremented
// again: the view is closed, and the reader retries with the newer one.
type readViews struct {
	latest atomic.Pointer[readView]
	// open is the number of views whose Pebble snapshots are still open, plus one until close is
	// called.
	open         atomic.Int64
	drained      chan struct{} // closed when open reaches 0
	onCloseError func(error)
}

type readView struct {
	node.ReadView
	lookups *sync.Map // for kv.View.Lookups; shared by views with the same system entries
	index   *kv.Index // nil if it could not be built
	refs    atomic.Int64
	// replaced is closed when a newer view is published or readViews is closed.
	replaced chan struct{}
	// release drops one reference. Dropping the last one closes the snapshot.
	release func()
}

func newReadViews(onCloseError func(error)) *readViews {
	v := &readViews{drained: make(chan struct{}), onCloseError: onCloseError}
	v.open.Store(1)
	return v
}

// publish makes v the latest view and takes ownership of it. Calls to publish and close must not be
// concurrent.
func (vs *readViews) publish(v *node.ReadView) {
	next := &readView{ReadView: *v, replaced: make(chan struct{})}
	next.follow(vs.latest.Load())
	next.release = func() { vs.release(next) }
	next.refs.Store(1) // the reference held by latest
	vs.open.Add(1)
	if old := vs.latest.Swap(next); old != nil {
		close(old.replaced)
		old.release()
	}
}

// follow derives the index and the lookups of v from those of the previous view, which is nil for
// the first one. It ignores errors, because a request that finds no index tries to build one, and
// reports the error itself.
func (v *readView) follow(previous *readView) {
	unchanged := previous != nil && len(v.SystemChanges) == 0
	switch {
	case previous != nil && previous.index != nil:
		v.index, _ = previous.index.Next(&v.ReadView)
	case !unchanged:
		v.index, _ = kv.NewIndex(&v.ReadView)
	}
	if unchanged && v.index == previous.index {
		v.lookups = previous.lookups
	} else {
		v.lookups = new(sync.Map)
	}
}

// viewChanged returns a channel that is closed when the latest view is replaced or withdrawn, or
// nil if there is no view. Call it before acquire, so that no change is missed.
func (vs *readViews) viewChanged() <-chan struct{} {
	if v := vs.latest.Load(); v != nil {
		return v.replaced
	}
	return nil
}

// acquire returns the latest view, which the caller must release exactly once. It returns nil
// before the first publish and after close.
func (vs *readViews) acquire() *readView {
	for {
		v := vs.latest.Load()
		if v == nil || v.retain() {
			return v
		}
	}
}

func (vs *readViews) release(v *readView) {
	switch n := v.refs.Add(-1); {
	case n > 0:
		return
	case n < 0:
		panic("server: read view released more often than acquired")
	}
	if err := v.Entries.Close(); err != nil {
		vs.onCloseError(err)
	}
	vs.closeOne()
}

// close withdraws the latest view. Once drained is closed, the store may be closed.
func (vs *readViews) close() {
	if v := vs.latest.Swap(nil); v != nil {
		close(v.replaced)
		v.release()
	}
	vs.closeOne()
}

func (vs *readViews) count() int64 { return max(vs.open.Load()-1, 0) }

func (vs *readViews) closeOne() {
	if vs.open.Add(-1) == 0 {
		close(vs.drained)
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

// closedSnapshot is a store.Snapshot whose reads all fail. It is used when there is no read view.
type closedSnapshot struct{ err error }

func (s closedSnapshot) Get(store.Key) (*store.Entry, error) { return nil, s.err }

func (s closedSnapshot) Scan(_, _ store.Key, _ int) ([]*store.Entry, error) { return nil, s.err }

func (s closedSnapshot) Close() error { return nil }

package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"hearsay/node"
	"hearsay/node/client"
)

// limit bounds a queue. An input of any size fits an empty queue.
type limit struct {
	count int
	bytes int64
}

var (
	clientLimit = limit{1 << 16, 64 << 20}
	peerLimit   = limit{1 << 14, 64 << 20}
)

// An inbox queues inputs in order of arrival. Clients and peers have separate
// limits, so neither can block the other.
type inbox struct {
	wake chan struct{} // one slot: there may be inputs

	mu      sync.Mutex
	queue   []item
	clients queueLimit
	peers   queueLimit
}

// A queueLimit counts calls until they are answered, other inputs and all bytes
// until their step is over.
type queueLimit struct {
	limit   limit
	count   int
	bytes   int64
	waiting []*waiter
	closed  error // why it is closed; nil while open
	drained chan struct{}
}

// An item is an input of the node: either news, or a call that waits for
// replies.
type item struct {
	news       node.Input
	call       *call
	size       int64
	queueLimit *queueLimit
}

type waiter struct {
	item
	done chan error // gets one value, nil once accepted
}

func newInbox(clients, peers limit) *inbox {
	return &inbox{
		wake:    make(chan struct{}, 1),
		clients: queueLimit{limit: clients, drained: make(chan struct{})},
		peers:   queueLimit{limit: peers, drained: make(chan struct{})},
	}
}

// put queues an item, and waits for room if needed. It gives up when ctx ends,
// or after patience with timeoutErr. Patience 0 is endless. After an error the
// item is not queued.
func (q *inbox) put(ctx context.Context, it item, patience time.Duration, timeoutErr error) error {
	w, err := q.tryPut(it)
	if w == nil {
		return err
	}
	if patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, patience, timeoutErr)
		defer cancel()
	}
	select {
	case err := <-w.done:
		return err
	case <-ctx.Done():
	}
	if q.withdraw(w) {
		return context.Cause(ctx)
	}
	return <-w.done // accepted at that very moment
}

// tryPut queues an item, or returns a waiter or an error.
func (q *inbox) tryPut(it item) (*waiter, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := it.queueLimit
	if l.closed != nil {
		return nil, l.closed
	}
	if len(l.waiting) == 0 && l.fits(it.size) {
		q.enqueue(it)
		return nil, nil
	}
	w := &waiter{item: it, done: make(chan error, 1)}
	l.waiting = append(l.waiting, w)
	return w, nil
}

// withdraw removes w, and reports whether it still waited.
func (q *inbox) withdraw(w *waiter) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := w.queueLimit
	i := slices.Index(l.waiting, w)
	if i < 0 {
		return false
	}
	l.waiting = slices.Delete(l.waiting, i, i+1)
	q.enqueueWaiters(l)
	return true
}

// take moves the inputs of one step to buf: at least one, up to maxBytes.
func (q *inbox) take(buf []item, maxBytes int64) []item {
	q.mu.Lock()
	defer q.mu.Unlock()
	n, size := 0, int64(0)
	for n < len(q.queue) && (n == 0 || size+q.queue[n].size <= maxBytes) {
		size += q.queue[n].size
		n++
	}
	buf = append(buf, q.queue[:n]...)
	q.queue = slices.Delete(q.queue, 0, n)
	if len(q.queue) > 0 {
		q.signal()
	}
	return buf
}

// release makes room for count inputs and for bytes.
func (q *inbox) release(l *queueLimit, count int, bytes int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l.count -= count
	l.bytes -= bytes
	if count > 0 && l.count == 0 && l.closed != nil {
		close(l.drained)
	}
	q.enqueueWaiters(l)
}

// closeQueue rejects new inputs and waiters with err. l.drained is closed when
// all accepted inputs are done.
func (q *inbox) closeQueue(l *queueLimit, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if l.closed != nil {
		return
	}
	l.closed = err
	for _, w := range l.waiting {
		w.done <- err
	}
	l.waiting = nil
	if l.count == 0 {
		close(l.drained)
	}
}

func (q *inbox) status(name string, l *queueLimit) client.Queue {
	q.mu.Lock()
	defer q.mu.Unlock()
	return client.Queue{Name: name, Count: l.count, Waiting: len(l.waiting), Bytes: l.bytes}
}

func (l *queueLimit) fits(size int64) bool {
	return l.count == 0 || l.count < l.limit.count && l.bytes+size <= l.limit.bytes
}

func (q *inbox) enqueueWaiters(l *queueLimit) {
	for len(l.waiting) > 0 && l.fits(l.waiting[0].size) {
		w := l.waiting[0]
		l.waiting = slices.Delete(l.waiting, 0, 1)
		q.enqueue(w.item)
		w.done <- nil
	}
}

func (q *inbox) enqueue(it item) {
	it.queueLimit.count++
	it.queueLimit.bytes += it.size
	q.queue = append(q.queue, it)
	q.signal()
}

func (q *inbox) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

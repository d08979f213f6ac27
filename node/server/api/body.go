package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"hearsay/node/kv"
)

// Default arguments for NewMemoryBudget. The budget fits two bulk writes of the
// maximum size.
const (
	DefaultBodyBytes = 200 << 20
	DefaultBodyWait  = 10 * time.Second
)

const maxWaiting = 1024

// maxDiscard is the most that the server reads and discards of an unwanted
// body, in bytes. It reads the body at all because a client may miss a response
// that arrives before it has finished sending.
const maxDiscard = 256 << 20

// A MemoryBudget limits the total memory that a node's front ends use for
// request bodies, or for responses. Requests that have to wait for memory are
// served in order of arrival.
type MemoryBudget struct {
	limit   int64
	wait    time.Duration
	free    *semaphore.Weighted
	waiting atomic.Int64 // number of waiting requests
}

// NewMemoryBudget returns a budget of limit bytes. A request that gets no
// memory within wait fails with ErrOverloaded.
func NewMemoryBudget(limit int64, wait time.Duration) *MemoryBudget {
	return &MemoryBudget{limit: limit, wait: wait, free: semaphore.NewWeighted(limit)}
}

// Reserve reserves memory for the body of r, or returns ErrOverloaded. keep is
// the greatest number of bytes that the caller will keep in memory. Decoding
// the body may take as much memory again, which is not counted. The caller must
// call release once, when it no longer needs the body.
func (b *MemoryBudget) Reserve(r *http.Request, keep int64) (release func(), err error) {
	n := keep
	if r.ContentLength >= 0 {
		n = min(n, r.ContentLength)
	}
	n = min(n, b.limit) // a body larger than the budget takes the whole budget
	return b.acquire(r.Context(), n)
}

// BulkGet calls v.BulkGet and charges the values to the budget. The caller must
// call release once, when it no longer needs found.
func (b *MemoryBudget) BulkGet(ctx context.Context, v *kv.View, ns string, q kv.BulkGet) (found []kv.Found, release func(), err error) {
	if _, err := b.acquire(ctx, kv.MaxBulkBytes); err != nil {
		return nil, nil, err
	}
	found, err = v.BulkGet(ns, q)
	size := int64(0)
	for _, f := range found {
		if f.Entry != nil {
			size += int64(len(f.Entry.Value))
		}
	}
	b.free.Release(kv.MaxBulkBytes - size)
	return found, func() { b.free.Release(size) }, err
}

func (b *MemoryBudget) acquire(ctx context.Context, n int64) (release func(), err error) {
	release = func() { b.free.Release(n) }
	if b.free.TryAcquire(n) {
		return release, nil
	}
	defer b.waiting.Add(-1)
	if b.waiting.Add(1) > maxWaiting {
		return nil, fmt.Errorf("%w: %d requests are waiting for memory", ErrOverloaded, maxWaiting)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, b.wait, fmt.Errorf("%w: no memory within %v", ErrOverloaded, b.wait))
	defer cancel()
	if b.free.Acquire(ctx, n) != nil {
		return nil, context.Cause(ctx)
	}
	return release, nil
}

// initialSize is the size of the first buffer for a body of unknown length.
const initialSize = 64 << 10

// ReadAll reads body to the end. It returns at most keep bytes from the start
// of the body, and the number of further bytes that it discarded. size is an
// upper bound on the body's length, or negative if that is unknown. A read
// error is returned as a *kv.Error.
func ReadAll(body io.Reader, size, keep int64) (data []byte, excess int64, err error) {
	room := min(keep, initialSize)
	if size >= 0 {
		keep = min(keep, size)
		room = keep
	}
	data, more, err := readFull(body, make([]byte, 0, room))
	if more && room < keep {
		// Grow the buffer to its final size at once, because doubling would briefly
		// need two copies of a large body.
		data, more, err = readFull(body, append(make([]byte, 0, keep), data...))
	}
	if more {
		excess, err = discardRest(body)
	}
	if err != nil {
		return nil, 0, err
	}
	if len(data) < cap(data)/2 {
		data = slices.Clone(data)
	}
	return data, excess, nil
}

// readFull reads from body until buf is at capacity or the body ends. more is
// false at the end of the body and on error. Unlike io.ReadFull, it
// distinguishes a short body from a broken connection.
func readFull(body io.Reader, buf []byte) (data []byte, more bool, err error) {
	for len(buf) < cap(buf) && err == nil {
		var n int
		n, err = body.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
	}
	return buf, err == nil, bodyError(err)
}

// discardRest reads and discards the rest of body, and returns its length.
func discardRest(body io.Reader) (int64, error) {
	n, err := io.CopyN(io.Discard, body, maxDiscard)
	if err == nil {
		err = fmt.Errorf("body is more than %d bytes too long", int64(maxDiscard))
	}
	return n, bodyError(err)
}

// bodyError converts an error from reading a body into an error for the client.
// It returns nil for io.EOF.
func bodyError(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return nil
	}
	return Invalid("The request body could not be read: %v.", err)
}

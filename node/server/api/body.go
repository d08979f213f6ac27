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

// Defaults of NewMemoryBudget. Two of the largest bulk writes fit at once.
const (
	DefaultBodyBytes = 200 << 20
	DefaultBodyWait  = 10 * time.Second
)

const maxWaiting = 1024

// maxDiscard bounds the bytes that are read and dropped. A client may lose an answer that comes
// before the end of its body.
const maxDiscard = 256 << 20

// MemoryBudget bounds the memory of request bodies, or that of answers, over all front ends of
// a node. Requests wait for memory in order.
type MemoryBudget struct {
	limit   int64
	wait    time.Duration
	free    *semaphore.Weighted
	waiting atomic.Int64 // requests
}

// NewMemoryBudget returns a budget of limit bytes. Requests wait for memory for up to wait.
func NewMemoryBudget(limit int64, wait time.Duration) *MemoryBudget {
	return &MemoryBudget{limit: limit, wait: wait, free: semaphore.NewWeighted(limit)}
}

// Reserve waits for memory for the body of r, at most keep bytes, or returns ErrOverloaded.
// Decoding may take as much again, which is not counted. Call release once, when the body is no
// longer needed.
func (b *MemoryBudget) Reserve(r *http.Request, keep int64) (release func(), err error) {
	n := keep
	if r.ContentLength >= 0 {
		n = min(n, r.ContentLength)
	}
	n = min(n, b.limit) // a body above the limit gets all of it
	return b.acquire(r.Context(), n)
}

// BulkGet is v.BulkGet within the budget. Call release once, when found is no longer needed.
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

// initialSize is for bodies of unknown length.
const initialSize = 64 << 10

// ReadAll reads body to its end, keeps the first keep bytes and counts the excess. Size is an
// upper bound, or negative. A read error is an *kv.Error.
func ReadAll(body io.Reader, size, keep int64) (data []byte, excess int64, err error) {
	room := min(keep, initialSize)
	if size >= 0 {
		keep = min(keep, size)
		room = keep
	}
	data, more, err := readFull(body, make([]byte, 0, room))
	if more && room < keep {
		// Grown once: doubling would hold two copies of a large body.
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

// readFull fills buf to its capacity, or to the end of body. More is false after that end, and
// with an error. Unlike io.ReadFull, it tells the end of body from a broken connection.
func readFull(body io.Reader, buf []byte) (data []byte, more bool, err error) {
	for len(buf) < cap(buf) && err == nil {
		var n int
		n, err = body.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
	}
	return buf, err == nil, bodyError(err)
}

// discardRest returns the number of bytes that were left.
func discardRest(body io.Reader) (int64, error) {
	n, err := io.CopyN(io.Discard, body, maxDiscard)
	if err == nil {
		err = fmt.Errorf("body is more than %d bytes too long", int64(maxDiscard))
	}
	return n, bodyError(err)
}

// bodyError returns the client's error for that of a read. The end of the body is none.
func bodyError(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return nil
	}
	return Invalid("The request body could not be read: %v.", err)
}

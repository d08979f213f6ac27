package api

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"hearsay/node/server/internal/budget"
	"hearsay/store"
)

// MaxSyncs is how many uploads a Syncer syncs at a time. Each sync takes a thread and two file
// descriptors, and cannot be interrupted. The limit is below the 48 calls that one token gets from
// the smallest budget, so even syncs that never return leave room for reads.
const MaxSyncs = 32

// A Syncer makes uploads durable. It runs their syncs concurrently, so that they share the wait for
// the disk. It is safe for concurrent use.
type Syncer struct {
	staging store.Staging
	slots   slots
}

// NewSyncer returns a Syncer for the uploads in s.
func NewSyncer(s store.Staging) *Syncer { return &Syncer{staging: s, slots: make(slots, MaxSyncs)} }

// Sync syncs uploads, and returns those that may not be durable, with one of the reasons. It stops
// waiting for its turn when ctx ends, or with budget.ErrYielded. It always waits for the syncs that
// it has begun, because a sync that came after the Drop of its upload would create it again.
func (s *Syncer) Sync(ctx context.Context, uploads ...store.Upload) (failed []store.Upload, err error) {
	// The wait for a call counts too. If uploads arrive faster than the disk syncs them, each may
	// get its slot within a second, while the queue for calls grows until reads are refused.
	queued := budget.Queued(ctx)
	var running sync.WaitGroup
	errs := make([]error, len(uploads))
	begun := 0
	for i, u := range uploads {
		if err = s.slots.take(ctx, queued); err != nil {
			break
		}
		begun++
		running.Go(func() {
			defer s.slots.release()
			errs[i] = s.staging.SyncStaged(u)
		})
	}
	running.Wait()

	failed = slices.Clone(uploads[begun:])
	for i, u := range uploads {
		if errs[i] != nil {
			failed = append(failed, u)
			err = cmp.Or(err, errs[i])
		}
	}
	return failed, err
}

// slots is a semaphore for the use of the disk. It serves its waiters in order.
type slots chan struct{}

// stuckAfter is the wait from which an upload makes room for other requests; see budget.Yielding.
const stuckAfter = 2 * time.Second

// take waits for a slot, for a request that has already waited for the given time. It fails when
// ctx ends, or with budget.ErrYielded.
func (s slots) take(ctx context.Context, waited time.Duration) error {
	select {
	case s <- struct{}{}: // a request that need not wait is never stuck
		return nil
	default:
	}
	start := time.Now()
	ctx, stop := budget.Yielding(ctx, func(bool) bool { return waited+time.Since(start) >= stuckAfter })
	defer stop()
	select {
	case s <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (s slots) release() { <-s }

package budget

import (
	"context"
	"errors"
	"time"
)

// ErrYielded means that a request has stopped waiting in order to make room for others; see
// Yielding.
var ErrYielded = errors.New("budget: too many requests are waiting")

const (
	// yieldInterval is how often a waiting request considers yielding.
	yieldInterval = 100 * time.Millisecond
	// overdueMemory is for how long one overdue wait suggests that the token's next waits will be
	// overdue too. If each request had to find that out by itself, a few dozen requests per second
	// would still take all calls.
	overdueMemory = 3 * time.Second
)

// Yielding returns the context for a wait outside the budget, such as one for another node. The
// request keeps its resources meanwhile, so enough such waits would keep all other requests out.
//
// The context ends with the cause ErrYielded as soon as the request is both in the way and stuck.
// The function stuck reports whether the wait is unlikely to succeed soon, and may be called from
// another goroutine. Its argument says whether this wait, or a recent one of the same token, has
// lasted for Limits.OverdueAfter. The caller must call stop after the wait.
func Yielding(ctx context.Context, stuck func(overdue bool) bool) (waiting context.Context, stop func()) {
	c := ConnOf(ctx)
	if c == nil {
		return ctx, func() {}
	}
	start := time.Now()
	waiting, cancel := context.WithCancelCause(ctx)
	consider := func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if !c.inCall || waiting.Err() != nil {
			return
		}
		overdue := c.noteWait(start)
		if c.inTheWay() && stuck(overdue) {
			c.budget.report.add(c.account.token, Yielded, c)
			cancel(ErrYielded)
		}
	}
	consider()

	// Most waits end within the first interval, and then need no goroutine.
	watcher := time.AfterFunc(yieldInterval, func() {
		ticks := time.Tick(yieldInterval)
		for waiting.Err() == nil {
			consider()
			select {
			case <-ticks:
			case <-waiting.Done():
			}
		}
	})
	return waiting, func() {
		watcher.Stop()
		cancel(nil)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.inCall {
			c.noteWait(start) // it may have timed out just as it became overdue
		}
	}
}

// noteWait records that the request has been waiting since start, and reports whether any wait of
// its token has been overdue recently. It requires c.mu and a call.
func (c *Conn) noteWait(start time.Time) (overdue bool) {
	if time.Since(start) >= c.budget.overdueAfter {
		c.account.lastOverdue.Store(new(time.Now()))
	}
	last := c.account.lastOverdue.Load()
	return last != nil && time.Since(*last) < overdueMemory
}

// inTheWay reports whether the request holds something that others need. Calls count before they
// have run out, so that a quick request always finds one. It requires c.mu and a call.
func (c *Conn) inTheWay() bool {
	holdsWantedMemory := c.reserved > 0 && c.budget.memory.hasQueue()
	return c.account.calls.crowded() || c.account.connSlots.hasQueue() || holdsWantedMemory
}

package budget

import (
	"context"
	"time"
)

// The functions in this file take the context of a request. If that is not derived from a Conn's
// context, they limit nothing.

// Queued returns how long the request has waited for its connection slot and its call.
func Queued(ctx context.Context) time.Duration {
	c := ConnOf(ctx)
	if c == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.queued
}

// Reserve sets the memory that the request may hold until it ends, in bytes. Call it before
// allocating them. It returns at once for up to CallBytes, and for less than the request has
// reserved already. The errors are ErrExhausted and ErrTooLarge.
//
// If Reserve has to wait, it first gives up the earlier reservation, because requests could
// otherwise wait for each other. The caller must then hold at most CallBytes, and no CPU slot.
func Reserve(ctx context.Context, bytes int64) error {
	c := ConnOf(ctx)
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case !c.inCall:
		return ErrExhausted
	case bytes > c.budget.MaxReservation():
		return ErrTooLarge
	case c.resize(bytes):
		return nil
	}
	c.resize(0)
	if err := c.await(ctx, c.account.token, &c.account.memory, bytes); err != nil {
		return err
	}
	c.reserved = bytes
	return nil
}

// TryReserve is like Reserve, but returns false instead of waiting, and then keeps the earlier
// reservation.
func TryReserve(ctx context.Context, bytes int64) bool {
	c := ConnOf(ctx)
	if c == nil {
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.inCall && c.resize(bytes)
}

// resize changes the reservation, unless it would have to wait. It requires c.mu and a call.
func (c *Conn) resize(bytes int64) bool {
	if bytes <= CallBytes {
		bytes = 0
	}
	memory := &c.account.memory
	if bytes > c.reserved && !memory.tryAcquire(bytes-c.reserved) {
		return false
	}
	if bytes < c.reserved {
		memory.release(c.reserved - bytes)
	}
	c.reserved = bytes
	return true
}

// Compute runs work in a CPU slot, and returns its error, or that of AcquireCPU.
//
// The Go scheduler is fair to goroutines, so without CPU slots, hundreds of expensive requests
// would delay other tokens and the node's heartbeats by seconds. There are only a few CPU slots, so
// work may allocate 8 MiB without a reservation. It must wait neither for a client nor for memory.
func Compute(ctx context.Context, work func() error) error {
	if err := AcquireCPU(ctx); err != nil {
		return err
	}
	defer ReleaseCPU(ctx)
	return work()
}

// AcquireCPU waits until the request has a CPU slot, unless it has one already; see Compute. It
// returns ErrExhausted once ctx is done. MaxWait does not apply, because the response may have
// begun, and because only a limited number of calls can be ahead.
func AcquireCPU(ctx context.Context) error {
	c := ConnOf(ctx)
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inCall && !c.hasCPU {
		c.hasCPU = c.account.cpuSlots.tryAcquire(1) || c.account.cpuSlots.acquire(ctx, 1)
	}
	if !c.hasCPU {
		return ErrExhausted
	}
	return nil
}

// ReleaseCPU frees the CPU slot of the request, if it has one.
func ReleaseCPU(ctx context.Context) {
	if c := ConnOf(ctx); c != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.releaseCPU()
	}
}

func (c *Conn) releaseCPU() {
	if c.hasCPU {
		c.account.cpuSlots.release(1)
		c.hasCPU = false
	}
}

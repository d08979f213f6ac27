package proxy

import (
	"context"
	"time"
)

// A Failure is what goes wrong with one KV call. The zero value is no failure.
type Failure struct {
	// Delay is how long the call is held back.
	Delay time.Duration
	// Before, if not nil, ends the call before it has any effect. After, if not nil, replaces the
	// result of a call that has succeeded.
	Before, After error
}

// Around calls serve with the failure injected, and returns the error that the client should get.
func (f Failure) Around(ctx context.Context, serve func() error) error {
	if f.Delay > 0 {
		select {
		case <-time.After(f.Delay):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if f.Before != nil {
		return f.Before
	}
	if err := serve(); err != nil {
		return err
	}
	return f.After
}

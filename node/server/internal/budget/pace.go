package budget

import (
	"context"
	"errors"
	"os"
	"time"
)

// A client starts each body and each response with Grace. It earns a second for every MinRate
// bytes, and can save up to MaxPause. Only the time that the node spends waiting for the client
// counts.
const (
	MinRate  = 16 << 10 // bytes per second
	Grace    = 10 * time.Second
	MaxPause = time.Minute
)

// A Pace enforces the minimum rate on one body or response. The zero value is that of a transfer
// that has not begun.
type Pace struct {
	saved time.Duration // in addition to Grace; negative if the client is behind
}

// Transfer calls move, which must read from the client of c or write to it, and must give up at
// deadline.
func (p *Pace) Transfer(c *Conn, move func(deadline time.Time) (int, error)) (int, error) {
	if errors.Is(context.Cause(c.ctx), ErrExhausted) {
		return 0, ErrExhausted
	}
	start := time.Now()
	n, err := move(start.Add(Grace + p.saved))

	earned := time.Duration(n) * time.Second / MinRate
	p.saved = min(p.saved+earned-time.Since(start), MaxPause-Grace)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.shed(c.token(), Slow)
	}
	return n, err
}

// token returns the token whose connection slot c has, or Unauthenticated.
func (c *Conn) token() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.account == nil {
		return Unauthenticated
	}
	return c.account.token
}

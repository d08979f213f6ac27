package clock

import (
	"errors"
	"time"
)

// ErrAhead is returned by HLC.Observe for a timestamp beyond the maximum skew.
// The clock is unchanged.
var ErrAhead = errors.New("clock: timestamp is ahead of this machine's clock by more than the maximum skew")

// HLC is a hybrid logical clock for one goroutine. Its owner passes the wall
// time in.
type HLC struct {
	last    Timestamp
	maxSkew time.Duration
}

// NewHLC returns a clock that rejects timestamps more than maxSkew ahead of the
// physical clock.
func NewHLC(maxSkew time.Duration) *HLC { return &HLC{maxSkew: maxSkew} }

// Now returns a timestamp after all that this clock gave or observed, and after
// above, the version to replace.
func (c *HLC) Now(wall int64, above Timestamp) Timestamp {
	t := c.last.Next()
	t = Later(t, above.Next())
	if wall > t.Wall {
		t = Timestamp{Wall: wall}
	}
	c.last = t
	return t
}

// Observe moves the clock up to remote. It compares remote with the physical
// clock, because the hybrid clock may itself be ahead.
func (c *HLC) Observe(remote Timestamp, wall int64) error {
	if (Reading{Wall: wall}).Ahead(remote) > c.maxSkew {
		return ErrAhead
	}
	c.last = Later(c.last, remote)
	return nil
}

// Restore moves the clock up to last, the greatest timestamp held before a
// restart. It does not check the skew.
func (c *HLC) Restore(last Timestamp) { c.last = Later(c.last, last) }

// Last returns the greatest timestamp given, observed or restored.
func (c *HLC) Last() Timestamp { return c.last }

package clock

import (
	"errors"
	"time"
)

// ErrAhead is returned by HLC.Observe for a timestamp that is ahead of the physical clock by more
// than the maximum skew.
var ErrAhead = errors.New("clock: timestamp is ahead of this machine's clock by more than the maximum skew")

// An HLC is a hybrid logical clock. Its timestamps stay close to physical time, but they never go
// backwards and they exceed every timestamp that the clock has observed. The caller passes in the
// physical time, as nanoseconds since the Unix epoch. An HLC is not safe for concurrent use.
type HLC struct {
	last    Timestamp
	maxSkew time.Duration
}

// NewHLC returns a clock that rejects timestamps more than maxSkew ahead of the physical clock.
func NewHLC(maxSkew time.Duration) *HLC { return &HLC{maxSkew: maxSkew} }

// Now returns a new timestamp that is greater than every timestamp this clock has returned or
// observed. It is also greater than above, which is typically the timestamp of the version being
// overwritten.
func (c *HLC) Now(wall int64, above Timestamp) Timestamp {
	t := c.last.Next()
	t = Later(t, above.Next())
	if wall > t.Wall {
		t = Timestamp{Wall: wall}
	}
	c.last = t
	return t
}

// Observe advances the clock to remote, a timestamp received from another node. If remote is too
// far ahead, it returns ErrAhead and leaves the clock unchanged. The skew is measured against the
// physical clock. Measuring it against the hybrid clock would let nodes push each other ever
// further ahead.
func (c *HLC) Observe(remote Timestamp, wall int64) error {
	if (Reading{Wall: wall}).Ahead(remote) > c.maxSkew {
		return ErrAhead
	}
	c.last = Later(c.last, remote)
	return nil
}

// Restore advances the clock to last, the greatest timestamp that the node stored before a restart.
// Unlike Observe, it does not check the skew.
func (c *HLC) Restore(last Timestamp) { c.last = Later(c.last, last) }

// Last returns the greatest timestamp that the clock has returned, observed or restored.
func (c *HLC) Last() Timestamp { return c.last }

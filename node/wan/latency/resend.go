package latency

import "time"

// MaxResends is how many consecutive losses of one message the model of a stream considers.
const MaxResends = 8

// ResendTimeout returns how long a stream waits before it retransmits a lost message. The first
// wait, for which try is 0, is the round trip but at least Linux's minimum. Each further loss
// doubles it (RFC 6298).
func ResendTimeout(rtt time.Duration, try int) time.Duration {
	const (
		minTimeout = 200 * time.Millisecond
		maxTimeout = 3 * time.Second
	)
	return min(max(minTimeout, rtt)<<try, maxTimeout)
}

package gossip

import (
	"time"

	"hearsay/clock"
)

// flushAfterEpoch is how long a node makes every round an exchange after its start and after each
// new epoch. The next change of the membership waits until the members have resolved the time at
// which the old leases expired, which would otherwise take a whole interval.
const flushAfterEpoch = 5 * time.Second

// flushPulls is how long after a call of Engine.Flush the node pulls from other regions itself
// instead of waiting for its relay. That is long enough for the exchange which the call causes.
const flushPulls = time.Second

// An exchangeSchedule decides in which rounds a node that batches sends statuses to other regions;
// see Config.Batches. Such a round is called an exchange. Its statuses are full, and their
// receivers pull what they lack.
type exchangeSchedule struct {
	period     int64         // the wall time of the last round, in whole intervals since the Unix epoch
	flushing   bool          // Engine.Flush or a similar request came since the last round
	flushUntil time.Duration // every round before this Reading.Mono is a flush
	requested  bool          // the last round asked for statuses in return
}

// nextRound reports whether the round that begins now is an exchange, and whether it asks the other
// regions for their statuses too.
//
// Periods follow the wall clock, so that the nodes of a region announce their writes together, and
// one pull fetches them all. Only every second round asks, because a peer that sends its status
// sends no answer, and only an answer shows that the connection works in both directions.
func (x *exchangeSchedule) nextRound(now clock.Reading, interval time.Duration) (exchange, request bool) {
	period := now.Wall / int64(interval)
	flushing := x.flushing || now.Mono < x.flushUntil
	exchange = flushing || period != x.period
	request = flushing && !x.requested
	x.period = period
	x.flushing = false
	x.requested = request
	return exchange, request
}

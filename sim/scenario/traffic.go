package scenario

import (
	"slices"
	"time"

	"hearsay/sim"
)

// A Total is the traffic since the end of the warmup and the number of writes, up to the time At.
type Total struct {
	At time.Duration
	sim.Flow
	Writes uint64
}

func totalOf(r *sim.Result, at time.Duration) Total {
	return Total{at, r.Stats.Traffic(), r.Stats.Writes}
}

// marks returns, in ascending order, the times at which an assertion's period begins or ends.
func (c *Case) marks() (all []time.Duration) {
	for _, a := range c.Asserts {
		if a.Scope != nil {
			all = append(all, time.Duration(a.Scope.From), time.Duration(a.Scope.To))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// traffic returns what happened in the period that a selects, and how long that period lasted. By
// default it reaches from the end of the warmup to the end of the run.
func (r *Run) traffic(a *Assertion) (sent sim.Flow, writes uint64, lasted time.Duration) {
	end := totalOf(r.Result, r.Result.At)
	at := func(t int64) Total {
		if i := slices.IndexFunc(r.totals, func(total Total) bool { return total.At == time.Duration(t) }); i >= 0 {
			return r.totals[i]
		}
		return end // the run ended earlier
	}
	from, to := Total{At: r.Case.Config.Warmup}, end
	if s := a.Scope; s != nil {
		if s.From != 0 {
			from = at(s.From)
		}
		if s.To != 0 {
			to = at(s.To)
		}
	}
	return sim.Flow{Messages: to.Messages - from.Messages, Bytes: to.Bytes - from.Bytes}, to.Writes - from.Writes, to.At - from.At
}

func (r *Run) messages(a *Assertion) (int64, uint64) {
	sent, writes, _ := r.traffic(a)
	return int64(sent.Messages * 1000 / max(writes, 1)), writes
}

func (r *Run) bytes(a *Assertion) (int64, uint64) {
	sent, writes, _ := r.traffic(a)
	return int64(sent.Bytes * 1000 / max(writes, 1)), writes
}

func (r *Run) messageRate(a *Assertion) (int64, uint64) {
	sent, _, lasted := r.traffic(a)
	return r.perNodeAndSecond(sent.Messages, lasted), sent.Messages
}

func (r *Run) byteRate(a *Assertion) (int64, uint64) {
	sent, _, lasted := r.traffic(a)
	return r.perNodeAndSecond(sent.Bytes, lasted), sent.Messages
}

// perNodeAndSecond returns a rate in thousandths.
func (r *Run) perNodeAndSecond(n uint64, lasted time.Duration) int64 {
	return int64(n * 1_000_000 / uint64(len(r.Case.Config.NodeIDs())) / uint64(max(lasted.Milliseconds(), 1)))
}

package scenario

import (
	"slices"
	"time"

	"hearsay/sim"
)

// The metrics that need a backlog.Meter. A run has one only if it asks for one of them.
const (
	drainTime      = "drain_time"
	idealDrainTime = "ideal_drain_time"
	DrainRatio     = "drain_ratio"
	wanBytesRatio  = "wan_bytes_ratio"
	timeToVisible  = "time_to_visible"
)

func (a Assertion) needsBacklog() bool {
	return slices.Contains([]string{drainTime, idealDrainTime, DrainRatio, wanBytesRatio, timeToVisible}, a.Subject)
}

func (r *Run) drainTime(*Assertion) (int64, uint64) {
	if r.backlog.Undelivered > 0 {
		return 0, 0
	}
	return int64(r.backlog.Drain), r.backlog.Crossings
}

func (r *Run) idealDrainTime(*Assertion) (int64, uint64) {
	return int64(r.backlog.Ideal), r.backlog.Crossings
}

// drainRatio returns the drain time beyond a.Grace, in thousandths of the ideal.
func (r *Run) drainRatio(a *Assertion) (int64, uint64) {
	if r.backlog.Ideal == 0 || r.backlog.Undelivered > 0 {
		return 0, 0
	}
	return int64(max(r.backlog.Drain-a.Grace, 0) * 1000 / r.backlog.Ideal), r.backlog.Crossings
}

func (r *Run) wanBytesRatio(*Assertion) (int64, uint64) {
	if r.backlog.Undelivered > 0 {
		return 0, 0
	}
	return int64(r.Result.Stats.Spread.WANBytes) * 1000 / max(r.backlog.NeededBytes, 1), r.backlog.Crossings
}

// timeToVisible returns a quantile of the time until every node showed a write, among the writes that a selects.
func (r *Run) timeToVisible(a *Assertion) (int64, uint64) {
	var times sim.Latencies
	for _, w := range r.backlog.Writes {
		if a.selectsWrite(w.Client-r.Result.Config.Nodes, w.Durable) {
			times.Add(w.Visible - w.Durable)
		}
	}
	return int64(times.Quantile(a.Permille)), times.Count()
}

func (a *Assertion) selectsWrite(session int, at time.Duration) bool {
	s := a.Scope
	if s == nil {
		return true
	}
	inPeriod := int64(at) >= s.From && (s.To == 0 || int64(at) < s.To)
	return inPeriod && (s.Sessions == nil || slices.Contains(s.Sessions, uint32(session)))
}

// qualifyBacklog fails an expectation if a backlog has never drained, because a run that gives up early
// would otherwise look thrifty. For the same reason, such a run has no drain time and no ratios.
// qualifyBacklog also explains a ratio that has no ideal.
func (r *Run) qualifyBacklog(v *Verdict) {
	switch {
	case r.backlog.Undelivered > 0:
		v.Holds, v.Unchecked = v.Assertion.Verb == Measure, false
		v.note(undeliveredNote)
	case v.Assertion.Subject == DrainRatio && r.Result.Config.Network.Rate == 0:
		v.note("the ideal link is unlimited and ignores net.bandwidth faults: set network.bandwidth.inter_region")
	}
}

// undeliveredNote has no figures, so that a summary of many runs shows it once.
const undeliveredNote = "the backlog never drained, and some writes had not reached every node when the run ended: raise time.settle"

package scenario

import (
	"maps"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// This file has the metrics that come from counters instead of the history.

// A Total has the counters of a run just before the time At.
type Total struct {
	At time.Duration
	sim.Stats
}

// NewTotal returns a copy of the counters in s.
func NewTotal(at time.Duration, s sim.Stats) Total {
	s.NodeEvents = maps.Clone(s.NodeEvents)
	s.ByRegions = slices.Clone(s.ByRegions)
	return Total{At: at, Stats: s}
}

// periodBounds returns, in ascending order, the times at which the run or an assertion's period
// begins or ends.
func (c *Case) periodBounds() (all []time.Duration) {
	all = append(all, c.Config.Warmup, c.Config.For)
	for _, a := range c.Asserts {
		from, to := a.period()
		all = append(all, from, to)
		periods := a.Periods
		if a.Parts != nil {
			periods = a.Parts[0].Periods // all parts have the same ones
		}
		for _, one := range periods {
			from, to := one.period()
			all = append(all, from, to)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// A counter reads one number from the counters of a run.
type counter func(*Total) uint64

// period returns the times that a selects, without the warmup.
func (r *Run) period(a *Assertion) (from, to time.Duration) {
	from, to = a.period()
	warmup := r.Case.Config.Warmup
	return max(from, warmup), max(to, warmup)
}

// increase returns how much a counter grew in the period that a selects.
func (r *Run) increase(a *Assertion, count counter) uint64 {
	from, to := r.period(a)
	return count(r.totalAt(to)) - count(r.totalAt(from))
}

// totalAt returns the first total that was recorded at the time t or later.
func (r *Run) totalAt(t time.Duration) *Total {
	if i := slices.IndexFunc(r.totals, func(total Total) bool { return total.At >= t }); i >= 0 {
		return &r.totals[i]
	}
	return &Total{At: r.Result.At, Stats: r.Result.Stats}
}

// lasted returns the length of the period that a selects, between the warmup and the time end.
func (r *Run) lasted(a *Assertion, end time.Duration) time.Duration {
	sinceWarmup := func(t *Total) uint64 { return uint64(max(min(t.At, end)-r.Result.Config.Warmup, 0)) }
	return time.Duration(r.increase(a, sinceWarmup))
}

func acceptedWrites(t *Total) uint64 { return t.Count("write_accepted") }
func sentMessages(t *Total) uint64   { return t.Traffic().Messages }
func sentBytes(t *Total) uint64      { return t.Traffic().Bytes }
func wanBytes(t *Total) uint64       { return t.Spread.WANBytes }

var trafficMetrics = []metric{
	perNodeAndSecond("messages_per_second", "Messages", ratios, sentMessages),
	perNodeAndSecond("bytes_per_second", "Bytes", sizes, sentBytes),
	perNodeAndSecond("wan_messages_per_second", "WAN messages", ratios, func(t *Total) uint64 { return t.WANTraffic().Messages }),
	perNodeAndSecond("wan_bytes_per_second", "WAN bytes", sizes, func(t *Total) uint64 { return t.WANTraffic().Bytes }),
	perWrite("messages_per_write", "Messages", ratios, sentMessages),
	perWrite("bytes_per_write", "Bytes", sizes, sentBytes),
	perWrite("data_messages_per_write", "Data messages", ratios, func(t *Total) uint64 { return t.Spread.Messages }),
	perWrite("wan_crossings_per_write", "WAN crossings", ratios, func(t *Total) uint64 { return t.Spread.WANCrossings }),
	perWrite("wan_bytes_per_write", "WAN bytes", sizes, wanBytes),
	redundantPerWrite(),
	perWrite("signals_per_write", "Control messages", ratios, func(t *Total) uint64 { return t.Spread.Signals }),
	{
		name: alarmTime, label: "Time in which nodes raise the alarm", scale: shares, needs: messages, fields: periodFields,
		measure: (*Run).alarmTime,
	},
}

// perWrite returns the metric that divides a counter by the number of accepted writes.
func perWrite(name, noun string, s scale, count counter) metric {
	measure := func(r *Run, a *Assertion) consistency.Statistic {
		writes := r.increase(a, acceptedWrites)
		return consistency.Exactly(int64(r.increase(a, count)*thousand/max(writes, 1)), writes)
	}
	return metric{name: name, label: noun + " per write", scale: s, needs: messages, fields: periodFields, measure: measure}
}

func redundantPerWrite() metric {
	m := perWrite("redundant_per_write", "Redundant deliveries", ratios, func(t *Total) uint64 { return t.Spread.Redundant })
	m.needs = receipts
	return m
}

// perNodeAndSecond returns the metric that divides a counter by the number of nodes and by the
// time.
func perNodeAndSecond(name, noun string, s scale, count counter) metric {
	measure := func(r *Run, a *Assertion) consistency.Statistic {
		nodeMillis := int64(r.Result.Config.Nodes) * r.lasted(a, r.Result.At).Milliseconds()
		if nodeMillis == 0 {
			return consistency.Statistic{}
		}
		value := int64(r.increase(a, count)) * million / nodeMillis // in thousandths
		return consistency.Exactly(value, max(r.increase(a, sentMessages), 1))
	}
	return metric{name: name, label: noun + " per node and second", scale: s, needs: messages, fields: periodFields, measure: measure}
}

// occurrences measures how often nodes reported an event.
func occurrences(event string) func(*Run, *Assertion) consistency.Statistic {
	return func(r *Run, a *Assertion) consistency.Statistic {
		if r.lasted(a, r.Result.At) == 0 {
			return consistency.Statistic{}
		}
		return consistency.Exactly(int64(r.increase(a, func(t *Total) uint64 { return t.Count(event) })), 1)
	}
}

// alarmTime returns the mean fraction of the time for which a node reported that it exceeds the
// bound.
func (r *Run) alarmTime(a *Assertion) consistency.Statistic {
	nodes := uint64(r.Result.Config.Nodes)
	lasted := r.lasted(a, r.Result.Config.For).Microseconds()
	if lasted == 0 {
		return consistency.Statistic{}
	}
	perNode := time.Duration(r.increase(a, func(t *Total) uint64 { return uint64(t.AlarmTime) }) / nodes)
	return consistency.Exactly(perNode.Microseconds()*consistency.Million/lasted, nodes)
}

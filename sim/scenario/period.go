package scenario

import (
	"cmp"
	"fmt"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
)

// This file implements the field "every", which measures a metric over time.

// A Period is a part of a run, in seconds since the start of the workload. It includes From but not
// To.
type Period struct {
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// IsZero reports whether p stands for no period.
func (p Period) IsZero() bool { return p == Period{} }

func (p Period) String() string { return fmt.Sprintf("%.9gs to %.9gs", p.From, p.To) }

// Limits of an assertion with an "every" field.
const (
	maxPeriods = 100
	maxSeries  = 25 // nodes, regions or workloads
)

// divide reads the field "every", and gives a or each of its parts an assertion for each period.
func (p *planner) divide(every duration, a *Assertion, warmup time.Duration) {
	if every == nil || p.err != nil {
		return
	}
	from, to := a.period()
	from = max(from, warmup)
	to = min(to, warmup+p.run)
	length := p.durationIn(every, 0, time.Millisecond, sim.MaxFor)
	shortest := (to - from + maxPeriods - 1) / maxPeriods
	switch {
	case from >= to:
		p.reject(every, "has nothing to divide, because the run is over by then: lower after")
	case length < shortest:
		p.reject(every, "is %s, which gives more than %d periods: want at least %s, or select a part of the run with after and within",
			fault.FormatDuration(length), maxPeriods, fault.FormatDuration(shortest))
	case len(a.Parts) > maxSeries:
		p.reject(every, "would draw %d lines, want at most %d: select fewer with on, or use by: continent", len(a.Parts), maxSeries)
	}
	if p.err != nil {
		return
	}

	periodsOf := func(undivided Assertion) (periods []Assertion) {
		for start := from; start < to; start += length {
			end := min(start+length, to)
			scope := *cmp.Or(undivided.Scope, &consistency.Scope{})
			scope.From, scope.To = int64(start), int64(end)
			one := undivided
			one.Scope = &scope
			one.Period = Period{From: (start - warmup).Seconds(), To: (end - warmup).Seconds()}
			periods = append(periods, one)
		}
		return periods
	}
	if a.Parts == nil {
		a.Periods = periodsOf(*a)
	}
	for i, part := range a.Parts {
		a.Parts[i].Periods = periodsOf(part)
	}
}

// evaluatePeriods returns the verdict of an assertion that has Periods. Its message describes the
// period that decides it.
func (r *Run) evaluatePeriods(a Assertion) Verdict {
	all := Verdict{Assertion: a, Holds: true, Message: fmt.Sprintf("in %d periods", len(a.Periods))}
	measured := false
	var last Verdict
	for _, one := range a.Periods {
		last = r.evaluate(one)
		for _, m := range last.Measurements {
			m.Period = one.Period
			all.Measurements = append(all.Measurements, m)
			measured = measured || m.Of > 0
		}
		if all.isDecidedBy(&last) {
			all.adopt(&last)
			all.Message = fmt.Sprintf("from %v: %s", one.Period, last.Message)
			all.Note = last.Note
		}
	}
	if !measured {
		all.Message = last.Message // it gives the reason
	}
	return all
}

package play

import (
	"fmt"
	"math"
	"slices"

	"hearsay/sim/consistency"
)

// A Bound describes the staleness of the node that serves a read. The bound itself is in that
// node's Readings.
type Bound struct {
	Read   int    `json:"read"`
	Margin Millis `json:"margin"` // the allowance for wrong clocks
	Lags   []Lag  `json:"lags"`
}

// A Lag is a period in which a node lacks an acknowledged write. It can end after the run.
type Lag struct {
	From Millis `json:"from"`
	To   Millis `json:"to"`
}

// analyzeStaleness explains the staleness that the response to the script's last step states, which
// must be a get. The outcome is "within N s", with that bound rounded up to whole seconds.
func (r *recorder) analyzeStaleness() {
	last := r.lastScripted()
	if last.records == nil || last.records[0].Kind != consistency.Get || last.records[0].Staleness == 0 {
		return
	}
	read := r.out.Operations[last.index]
	// Reading.Heard is rounded down, so the bound has to be rounded up for the caption to add up.
	stated := Millis(math.Ceil(float64(millis(last.records[0].Staleness))))
	node := read.Node
	now := read.Returned
	here := r.name(read.Node)
	reading := r.out.readingAt(node, now)

	bound := &Bound{Read: last.index, Margin: millis(r.cfg.Complete().MaxSkew), Lags: []Lag{}}
	for member, heard := range reading.Heard {
		if heard != nil && member != node {
			r.notePromise(node, member, *heard)
		}
	}
	r.addOutcome(fmt.Sprintf("within %.0f s", math.Ceil(float64(stated/1000))))

	// The actual staleness is the age of the oldest acknowledged write that the node lacks.
	var actual, lastContact Millis
	for _, write := range r.out.watchedWrites() {
		op := r.out.Operations[write]
		lag := Lag{From: op.Returned, To: r.received(node, write)}
		if op.Outcome != succeeded || lag.To <= lag.From {
			continue
		}
		bound.Lags = append(bound.Lags, lag)
		if now < lag.To {
			actual = max(actual, now-lag.From)
		}
	}
	for _, m := range slices.Concat(r.out.Protocol, r.out.Messages) {
		if m.To == node && !m.Lost && m.Arrives <= now {
			lastContact = max(lastContact, m.Arrives)
		}
	}

	truth := "In fact it lacks no write."
	if actual > 0 {
		truth = fmt.Sprintf("In fact it is %s stale.", actual.exact())
	}
	r.decide(now, "%s knows that it has every write until %s ago, and tells %s “at most %s stale”. %s "+
		"The bound grows until a newer promise arrives, by any route.",
		here, (stated - bound.Margin).exact(), r.lesson.People[read.Person], stated.exact(), truth)
	r.out.Bound = bound
	r.out.Costs = []Cost{
		timeCost("stated", "Stated: at most", stated),
		timeCost("actual", "Really stale by", actual),
		timeCost("silence", "What if: time since any message", now-lastContact),
	}
}

// notePromise narrates how node learned that it has all writes of another member up to a timestamp.
// Lessons call the member's closed timestamp a promise.
func (r *recorder) notePromise(node, member int, upTo Millis) {
	readings := r.out.NodeStates[node].Readings
	i := slices.IndexFunc(readings, func(reading Reading) bool {
		return reading.Heard != nil && reading.Heard[member] != nil && *reading.Heard[member] >= upTo
	})
	r.note(readings[i].At,
		"%s learns of %s’s promise to stamp all future writes later than %s. It has all of %[2]s’s writes up to that time.",
		r.name(node), r.name(member), upTo.exact())
}

package play

import (
	"fmt"
	"slices"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/consistency"
)

// A Propagation describes how the writes to the key of the script's final read reach the node of
// that read. Its times are after the run for events that do not happen.
type Propagation struct {
	Node     int       `json:"node"`
	Bound    Millis    `json:"bound"` // the propagation bound
	Transits []Transit `json:"transits"`
	Reads    []int     `json:"reads"` // the operations that read the key at Node successfully
	Alarms   []Alarm   `json:"alarms"`
}

// A Transit is the way of an acknowledged write from another node to that of a Propagation.
type Transit struct {
	Write   int    `json:"write"`
	Sent    Millis `json:"sent"` // when the first message with the write left for that node, and was not lost
	Arrives Millis `json:"arrives"`
}

// An Alarm is a period in which a node reports that it has exceeded the propagation bound.
type Alarm struct {
	From Millis `json:"from"`
	To   Millis `json:"to"`
}

// traceAlarm records the beginning or the end of an alarm, if the step is one.
func (r *recorder) traceAlarm(s sim.Step) {
	switch s.Payload.(type) {
	case node.PropagationBoundExceeded:
		r.alarms[s.Machine] = append(r.alarms[s.Machine], Alarm{From: r.since(s.At), To: never})
	case node.PropagationBoundMet:
		r.endAlarm(s.Machine)
	}
}

// endAlarm ends the alarm of a node, if it has one.
func (r *recorder) endAlarm(node int) {
	if alarms := r.alarms[node]; alarms != nil {
		last := &alarms[len(alarms)-1]
		last.To = min(last.To, r.since(r.now))
	}
}

// analyzePropagation compares the delays of writes with the propagation bound. One outcome is the
// number of stale reads, as in "2 stale". The other is "on time", "late with alarm" or "late
// without alarm", unless the run ends too early to tell.
func (r *recorder) analyzePropagation() {
	read, _ := r.finalRead() // the writes have their deadlines even if this read fails
	p := r.propagationTo(read.Node, read.Key)
	if p.Transits == nil {
		return
	}

	const label = "Longest delay"
	longest := timeCost("delay", label, 0)
	for _, t := range p.Transits {
		delay := r.costUntil("delay", label, r.out.Operations[t.Write].Returned, t.Arrives)
		if delay.Value > longest.Value {
			longest = delay
		}
	}
	stale := 0
	for _, i := range p.Reads {
		if r.out.Operations[i].Stale {
			stale++
		}
	}

	r.addOutcome(fmt.Sprint(stale, " stale"))
	switch {
	case Millis(longest.Value) <= p.Bound:
		if !slices.ContainsFunc(p.Transits, func(t Transit) bool { return t.Arrives == never }) {
			r.addOutcome("on time")
		}
	case len(p.Alarms) > 0:
		r.addOutcome("late with alarm")
	default:
		r.addOutcome("late without alarm")
	}

	r.narratePropagation(p)
	// The run has made its point when the last read and the last delivery have both happened.
	last := r.out.Decisive
	for _, note := range r.out.Notes {
		if note.At >= last.At {
			last = note
		}
	}
	r.out.Notes = slices.DeleteFunc(r.out.Notes, func(note Note) bool { return note == last })
	r.decide(last.At, "%s Of the reads, %s stale, and the whole run takes %d messages between cities.",
		last.Text, were(stale), r.traffic.far)
	r.out.Propagation = p
	r.out.Costs = []Cost{
		countCost("stale", "Stale reads", stale),
		longest,
		countCost("messages", "All messages between cities", r.traffic.far),
	}
}

// propagationTo collects the writes to a key that have to reach a node, and the reads and alarms of
// that node.
func (r *recorder) propagationTo(node int, key string) *Propagation {
	p := &Propagation{
		Node:   node,
		Bound:  millis(r.cfg.Complete().PropagationBound),
		Reads:  []int{},
		Alarms: append([]Alarm{}, r.alarms[node]...),
	}
	for i, op := range r.out.Operations {
		switch {
		case op.Key != key || op.Invoked < 0 || op.Outcome != succeeded:
		case op.Do == consistency.Get && op.Node == node:
			p.Reads = append(p.Reads, i)
		case op.Do.IsWrite() && op.Node != node:
			t := Transit{Write: i, Arrives: r.received(node, i)}
			t.Sent = t.Arrives // no message has a write that was replaced while it waited
			for _, m := range r.out.Messages {
				if m.To == node && !m.Lost && slices.Contains(m.Writes, i) {
					t.Sent = min(t.Sent, m.Sent)
				}
			}
			p.Transits = append(p.Transits, t)
		}
	}
	return p
}

// narratePropagation adds a note for each delivery of one or more writes, each missed deadline and
// each alarm.
func (r *recorder) narratePropagation(p *Propagation) {
	here := r.name(p.Node)
	for _, alarm := range p.Alarms {
		r.note(alarm.From, "%s last knew that it had every write %v ago. A write may be overdue by now, so it raises an alarm.", here, p.Bound)
		r.note(alarm.To, "%s knows that it has caught up, and ends its alarm.", here)
	}

	together := map[Millis]int{} // the number of writes that arrive at each time
	for _, t := range p.Transits {
		together[t.Arrives]++
	}
	for _, t := range p.Transits {
		written := r.out.Operations[t.Write].Returned
		verdict := "within"
		if deadline := written + p.Bound; t.Arrives > deadline {
			verdict = "later than"
			r.note(deadline, "The deadline of %s passes, and %s does not have it.", r.quoteWrite(t.Write), here)
		}
		delay := max(t.Arrives-written, 0)
		switch count := together[t.Arrives]; {
		case count == 1:
			r.note(t.Arrives, "%s gets %s after %v, which is %s the bound.", here, r.quoteWrite(t.Write), delay, verdict)
		case count > 1:
			r.note(t.Arrives, "One batch brings %s up to date with %d writes. The oldest has waited %v, which is %s the bound.",
				here, count, delay, verdict)
		}
		delete(together, t.Arrives)
	}
}

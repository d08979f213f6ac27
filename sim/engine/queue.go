package engine

import (
	"container/heap"
	"time"

	"hearsay/sim"
)

// An event is one thing that happens at one moment.
type event struct {
	at time.Duration
	// tiebreak orders events that have the same time. It is a random number derived from the seed
	// and the identity of the event, so different seeds explore different orders, and removing a
	// fault does not change the order.
	tiebreak uint64
	// order is the order of insertion, which breaks any remaining tie.
	order     uint64
	kind      sim.Kind
	corrupted bool // a fault has flipped bits in the message
	machine   int
	other     int      // the peer, the sender, or the session
	disks     diskPair // for a message: the disks that its sender and receiver had when it was sent
	id        uint64   // depends on kind: a message's hash, a fault's index, an operation's ordinal or machine.boots
	packet    *packet  // a message
}

// A queue stores the future events.
type queue struct {
	events eventHeap
	pushed uint64
	spare  []*event // reused, because events would otherwise be a tenth of all allocations
}

func (q *queue) push(e event) {
	if len(q.spare) == 0 {
		q.spare = append(q.spare, new(event))
	}
	last := len(q.spare) - 1
	slot := q.spare[last]
	q.spare = q.spare[:last]
	q.pushed++
	*slot, slot.order = e, q.pushed
	heap.Push(&q.events, slot)
}

// pop removes the earliest event. The queue must not be empty.
func (q *queue) pop() event {
	slot := heap.Pop(&q.events).(*event)
	q.spare = append(q.spare, slot)
	return *slot
}

// An eventHeap has the earliest event on top.
type eventHeap []*event

func (q eventHeap) Len() int { return len(q) }

func (q eventHeap) Less(i, j int) bool {
	a, b := q[i], q[j]
	if a.at != b.at {
		return a.at < b.at
	}
	if a.tiebreak != b.tiebreak {
		return a.tiebreak < b.tiebreak
	}
	return a.order < b.order
}

func (q eventHeap) Swap(i, j int) { q[i], q[j] = q[j], q[i] }

func (q *eventHeap) Push(e any) { *q = append(*q, e.(*event)) }

func (q *eventHeap) Pop() any {
	last := len(*q) - 1
	e := (*q)[last]
	(*q)[last] = nil
	*q = (*q)[:last]
	return e
}

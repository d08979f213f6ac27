package engine

import (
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
	order   uint64
	kind    sim.Kind
	phase   sim.Phase // of a request or a response for a quorum
	machine int
	other   int      // the peer, the sender, or the session
	disks   diskPair // for a message: the disks that its sender and receiver had when it was sent
	id      uint64   // depends on kind: a message's hash, a fault's ID, an operation's ordinal or machine.boots
	packet  packet   // a message
	fault   int      // the index of the fault that begins or ends
}

// identity distinguishes e from other events of the same kind on the same machine. It does not
// depend on how many events came before.
func (e *event) identity() uint64 {
	switch e.kind {
	case sim.Wake, sim.Synced, sim.PowerLoss, sim.Preconnected:
		return 0
	}
	return e.id
}

// A queue stores the future events, in a heap with the earliest event on top.
//
// A large cluster has tens of thousands of events in the queue, so the time goes into cache misses.
// The heap therefore stores each event's time next to its pointer, and gives each element four
// children, which share a cache line. Package container/heap does not allow that.
type queue struct {
	heap   []queued
	pushed uint64
	spare  []*event // reused, because events would otherwise be a tenth of all allocations
}

const heapChildren = 4

type queued struct {
	at    time.Duration
	event *event
}

func (a queued) before(b queued) bool {
	return a.at < b.at || (a.at == b.at && a.event.winsTie(b.event))
}

func (e *event) winsTie(other *event) bool {
	return e.tiebreak < other.tiebreak || (e.tiebreak == other.tiebreak && e.order < other.order)
}

func (q *queue) push(e event) {
	if len(q.spare) == 0 {
		q.spare = append(q.spare, new(event))
	}
	last := len(q.spare) - 1
	added := queued{at: e.at, event: q.spare[last]}
	q.spare = q.spare[:last]
	q.pushed++
	*added.event = e
	added.event.order = q.pushed

	hole := len(q.heap)
	q.heap = append(q.heap, added)
	for hole > 0 {
		parent := (hole - 1) / heapChildren
		if !added.before(q.heap[parent]) {
			break
		}
		q.heap[hole] = q.heap[parent]
		hole = parent
	}
	q.heap[hole] = added
}

// pop removes the earliest event. The queue must not be empty.
func (q *queue) pop() event {
	first := q.heap[0].event
	size := len(q.heap) - 1
	moved := q.heap[size]
	hole := 0
	for {
		child := hole*heapChildren + 1
		if child >= size {
			break
		}
		for i, end := child+1, min(child+heapChildren, size); i < end; i++ {
			if q.heap[i].before(q.heap[child]) {
				child = i
			}
		}
		if !q.heap[child].before(moved) {
			break
		}
		q.heap[hole] = q.heap[child]
		hole = child
	}
	q.heap[hole] = moved
	q.heap = q.heap[:size]
	q.spare = append(q.spare, first)
	return *first
}

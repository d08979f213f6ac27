package engine

import (
	"time"

	"hearsay/sim"
)

// An event is one thing that happens at one moment.
type event struct {
	at    time.Duration
	seed  uint64 // the noise seed at the time when the event was scheduled
	drawn uint64 // the result of tiebreak, or 0 if no tie has needed it yet
	// order is the order of insertion, which breaks a tie that tiebreak leaves.
	order uint64
	kind  sim.Kind
	phase sim.Phase // of a request or a response for a quorum
	// traceOnly marks the arrival of a letter. A trace shows it, but it does not affect the run.
	traceOnly bool
	machine   int
	other     int      // the peer, the sender, or the session
	disks     diskPair // for a message: the disks that its sender and receiver had when it was sent
	id        uint64   // depends on kind: a message's hash, a fault's ID, an operation's ordinal or machine.boots
	packet    packet   // a message
	fault     int      // the index of the fault that begins or ends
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

// tiebreak orders events that have the same time. It is a random number derived from the seed and
// the identity of the event, so different seeds explore different orders, and removing a fault does
// not change the order.
func (e *event) tiebreak() uint64 {
	if e.drawn == 0 {
		e.drawn = sim.Rand(e.seed, "tie", uint64(e.kind), uint64(e.machine), uint64(e.other), e.identity())
	}
	return e.drawn
}

// A queue stores the future events, in a heap with the earliest event on top.
//
// A large cluster has tens of thousands of events in the queue, so the time goes into cache misses.
// The heap therefore stores each event's time next to its pointer, and gives each element four
// children, which share a cache line. Package container/heap does not allow that.
//
// Most events schedule another one that is due very soon, such as the end of a step. So pop leaves
// the top of the heap vacant, and the next push begins there instead of at the bottom.
type queue struct {
	heap   []queued
	vacant bool   // heap[0] has been popped
	popped *event // the latest result of pop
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
	a, b := e.tiebreak(), other.tiebreak()
	return a < b || (a == b && e.order < other.order)
}

// push adds a copy of e.
func (q *queue) push(e *event) {
	if len(q.spare) == 0 {
		q.spare = append(q.spare, new(event))
	}
	last := len(q.spare) - 1
	added := queued{at: e.at, event: q.spare[last]}
	q.spare = q.spare[:last]
	q.pushed++
	*added.event = *e
	added.event.order = q.pushed
	if q.vacant {
		q.fillTop(added)
		return
	}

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

// peek returns the earliest event, or nil if there is none.
func (q *queue) peek() *event {
	if q.vacant {
		last := len(q.heap) - 1
		q.fillTop(q.heap[last]) // the copy at the end stays there, because it is not before itself
		q.heap = q.heap[:last]
	}
	if len(q.heap) == 0 {
		return nil
	}
	return q.heap[0].event
}

// pop removes the earliest event, which is valid until the next pop. The queue must not be empty.
func (q *queue) pop() *event {
	if q.popped != nil {
		q.spare = append(q.spare, q.popped)
	}
	q.popped = q.peek()
	q.vacant = true
	return q.popped
}

// fillTop puts moved at the vacant top of the heap, and lets it sink to its place.
func (q *queue) fillTop(moved queued) {
	q.vacant = false
	heap := q.heap
	hole := 0
	for {
		child := hole*heapChildren + 1
		if child >= len(heap) {
			break
		}
		for i, end := child+1, min(child+heapChildren, len(heap)); i < end; i++ {
			if heap[i].before(heap[child]) {
				child = i
			}
		}
		if !heap[child].before(moved) {
			break
		}
		heap[hole] = heap[child]
		hole = child
	}
	heap[hole] = moved
}

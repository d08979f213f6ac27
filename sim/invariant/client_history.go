package invariant

import (
	"iter"
	"math"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// A clientHistory has the operations that package consistency checks. A node's number in it is the
// index of its machine.
//
// The operations themselves are in the history of the run. That has the clients' view, so the
// checker notes what only it knows: when the node served an operation, and which causal past the
// session had. It stores a whole operation only if the history of the run lacks it or tells it
// differently, such as a write whose client never got the reply.
type clientHistory struct {
	run   *consistency.History // see sim.Hooks.History; empty if the run has none
	own   consistency.History  // one operation for each note that refers to none of run
	notes []note
	// latest has the operations of the latest instant, which the engine may have yet to record.
	latest []servedOp
	// hasClaims says that some operation is in a session, or claims something. Otherwise there is
	// nothing to check.
	hasClaims bool

	asked  map[sim.OperationID]sessionWrite // the writes of sessions that have no version yet
	writes []*clientWrite                   // those whose outcomes may still change; see closeWrites
}

// A note says how the checker saw an operation in the history of the run.
type note struct {
	number            uint32 // of the operation in that history, or unrecorded
	session           int32
	invoked, returned time.Duration
}

// unrecorded is the number of an operation that is not in the history of the run.
const unrecorded = math.MaxUint32

// A servedOp is an operation with the number that it should have in the history of the run.
type servedOp struct {
	consistency.Op
	number uint32
}

// nextNumber returns the number that the next operation will have in the history of the run.
func (h *clientHistory) nextNumber() uint32 { return uint32(h.run.Len()) }

// add adds an operation. If its number turns out to be wrong, that only costs memory.
func (h *clientHistory) add(op consistency.Op, number uint32) {
	if len(h.latest) > 0 && h.latest[0].Returned != op.Returned {
		h.flush()
	}
	h.latest = append(h.latest, servedOp{Op: op, number: number})
	h.hasClaims = h.hasClaims || op.Session != consistency.NoSession || !op.Kind.IsWrite()
}

// flush turns the latest operations into notes.
func (h *clientHistory) flush() {
	for i := range h.latest {
		op := &h.latest[i]
		n := note{number: op.number, session: int32(op.Session), invoked: op.Invoked, returned: op.Returned}
		if n.number >= h.nextNumber() || h.recorded(n) != op.Op {
			n.number = unrecorded
			h.own.Add(op.Op)
		}
		h.notes = append(h.notes, n)
	}
	h.latest = h.latest[:0]
}

// recorded returns the operation to which n refers, as the checker saw it.
func (h *clientHistory) recorded(n note) consistency.Op {
	r := h.run.Op(n.number)
	op := consistency.Op{
		Session:  int(n.session),
		Node:     r.Node,
		Key:      r.Key,
		Kind:     consistency.Get,
		Invoked:  n.invoked,
		Returned: n.returned,
		Version:  r.Version,
	}
	if r.Kind.IsWrite() {
		op.Kind, op.Expires, op.Local = r.Kind, r.Expires, r.Local
	}
	return op
}

// all yields the operations that were added before the call, in order.
func (h *clientHistory) all() iter.Seq[consistency.Op] {
	h.flush()
	notes := h.notes
	return func(yield func(consistency.Op) bool) {
		own := uint32(0)
		for _, n := range notes {
			var op consistency.Op
			if n.number == unrecorded {
				op = h.own.Op(own)
				own++
			} else {
				op = h.recorded(n)
			}
			if !yield(op) {
				return
			}
		}
	}
}

// closeWrites adds the writes whose outcomes are final. If a session gave up before the reply
// arrived, the session cannot rely on its write, but the region that acknowledged it must still
// show it. Such a write is added twice: with an unknown outcome in the session, and with its real
// outcome outside any session.
func (h *clientHistory) closeWrites(isFinal func(*clientWrite) bool) {
	h.writes = slices.DeleteFunc(h.writes, func(w *clientWrite) bool {
		if !isFinal(w) {
			return false
		}
		op := w.Op
		if op.Session != consistency.NoSession && !w.replySeen {
			unknown := op
			unknown.Outcome = consistency.Info
			op.Session = consistency.NoSession
			h.add(unknown, unrecorded)
		}
		h.add(op, w.number)
		return true
	})
}

// assemble returns all operations in the form that package consistency checks.
func (h *clientHistory) assemble(topology *sim.Topology) *consistency.History {
	all := &consistency.History{}
	for machine, region := range topology.Home {
		all.Node(string(topology.NodeID(machine)), topology.Regions[region])
	}
	all.Grow(len(h.notes) + len(h.latest))
	for op := range h.all() {
		all.Add(op)
		if op.Outcome == consistency.Info && op.Session != consistency.NoSession { // it counts, even if nobody read it
			all.AddApplied(op.Node, all.Key(op.Key), op.Version, int64(op.Returned))
		}
	}
	return all
}

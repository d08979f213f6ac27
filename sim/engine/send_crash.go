package engine

import (
	"time"

	"hearsay/gossip"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// awaitSend arranges for m to crash once it has sent the kind of message that f waits for.
func (w *World) awaitSend(m *machine, f *sim.Fault) {
	m.faults.crashes++
	m.faults.crashOnSend = f
}

// crashAfterSend records the votes that m has just sent, and reports whether m has crashed as a
// result. The crash is timed to interrupt an exchange: it comes after a vote and before the epoch
// is decided, after a lease grant and before the lease is used, or between two pages of a snapshot.
func (w *World) crashAfterSend(m *machine, sent []gossip.Envelope) bool {
	voted, granted, paged := false, false, false
	for _, env := range sent {
		isNew := m.votes.Note(env.Message)
		switch message := env.Message.(type) {
		case *gossip.MembershipMessage:
			voted = voted || isNew
		case *gossip.LeaseMessage:
			granted = granted || isNew
		case *gossip.SnapshotPage:
			paged = message.Next != store.Key{}
		}
	}
	f := m.faults.crashOnSend
	if f == nil {
		return false
	}
	rand := func(what string) uint64 { return w.rand(what, f.ID, uint64(m.index)) }
	awaited, downFor := paged, 4*time.Second // long enough for the receiver to ask another node for the rest
	if fault.Is[fault.ProcCrashOnVote](f.Spec) {
		// Lease grants are far more frequent than votes, so only half of them trigger the crash.
		awaited, downFor = voted || granted && sim.Happens(rand("crash after a grant"), 500), time.Second
	}
	if !awaited {
		return false
	}
	m.faults.crashOnSend, m.faults.powerLoss = nil, f
	i := w.faults.indexOf(f.ID)
	w.schedule(event{at: w.now + sim.Between(rand("crash amid for"), time.Millisecond, downFor), kind: sim.FaultEnded, id: uint64(i)})
	if sim.Happens(rand("crash amid now"), 500) {
		w.powerOff(m)
		return true
	}
	w.schedule(event{at: w.now + sim.Between(rand("crash amid after"), 0, 50*time.Millisecond), kind: sim.PowerLoss, machine: m.index, id: m.boots})
	return false
}

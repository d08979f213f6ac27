package engine

import (
	"time"

	"hearsay/gossip"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// awaitSend makes the power of m fail once it has sent what the fault waits for.
func (w *World) awaitSend(m *machine, f *sim.Fault) {
	m.faults.crashes++
	m.faults.crashOnSend = f
}

// crashAfterSend notes the votes that m has sent, and reports whether its power fails now. The
// fault waits for a moment between two messages that belong together: after a vote and before the
// epoch is decided, after a grant and before it is used, between two pages of a snapshot.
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
	awaited, away := paged, 4*time.Second // long enough for others to be asked for the rest
	if fault.Is[fault.ProcCrashOnVote](f.Spec) {
		// There are many more grants than votes.
		awaited, away = voted || granted && sim.Happens(rand("crash after a grant"), 500), time.Second
	}
	if !awaited {
		return false
	}
	m.faults.crashOnSend, m.faults.powerLoss = nil, f
	i := w.faults.indexOf(f.ID)
	w.schedule(event{at: w.now + sim.Between(rand("crash amid for"), time.Millisecond, away), kind: sim.FaultEnded, id: uint64(i)})
	if sim.Happens(rand("crash amid now"), 500) {
		w.powerOff(m)
		return true
	}
	w.schedule(event{at: w.now + sim.Between(rand("crash amid after"), 0, 50*time.Millisecond), kind: sim.PowerLoss, machine: m.index, id: m.boots})
	return false
}

package engine

import (
	"hearsay/sim"
)

// drain has an operator tell the node of m to leave.
func (w *World) drain(m *machine, f *sim.Fault) {
	if m.node == nil {
		w.deny(m, []int{m.index}, errDown)
	}
	if m.node == nil || m.faults.leave != nil {
		return
	}
	m.faults.leave = f
	w.deliver(m, input{kind: sim.DrainRequest})
}

// finishLeave stops m, whose node has left. Another node takes its place: on an empty disk, or on
// the old one, which it archives.
func (w *World) finishLeave(m *machine) {
	f := m.faults.leave
	w.observer.Left(m)
	w.stop(m, f)
	if sim.Happens(w.rand("leaves its disk", f.ID, uint64(m.index)), 500) {
		w.newDisk(m)
	}
	m.faults.crashes++
	m.faults.stoppedBy = f
	if w.healed || w.now >= f.At+f.For {
		w.rejoin(m, f)
	}
}

// rejoin starts m again if f, which is over, had stopped its node.
func (w *World) rejoin(m *machine, f *sim.Fault) {
	if m.faults.stoppedBy == f {
		m.faults.stoppedBy = nil
		w.restart(m, f.ID)
	}
}

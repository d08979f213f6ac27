package engine

import (
	"hearsay/node"
	"hearsay/sim"
)

// drain has an operator ask the node of m to leave the cluster.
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

// reportDrain reports whether a server would now tell the operator that the drain of m has
// succeeded. It is called after each step and when the node stops.
func (w *World) reportDrain(m *machine) (left bool) {
	if m.faults.leave == nil {
		return false
	}
	done, err := node.DrainResult(m.readView)
	if left = done && err == nil; left {
		w.observer.Left(m)
	}
	return left
}

// interruptDrain either restarts m or cancels its drain, at random, unless the drain that f began
// has finished.
func (w *World) interruptDrain(m *machine, f *sim.Fault) {
	switch {
	case m.faults.leave != f:
		w.rejoin(m, f)
	case sim.Happens(w.rand("drain is cancelled", f.ID), 500):
		w.deliver(m, input{kind: sim.CancelDrain})
	default:
		m.faults.crashes++
		m.faults.powerLoss = f
		w.powerOff(m)
		w.restart(m, f.ID)
	}
}

// finishLeave stops m after its node has left. A new node takes its place when the fault ends. That
// node either gets an empty disk, or finds the old node's data and archives it first.
func (w *World) finishLeave(m *machine) {
	f := m.faults.leave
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

// rejoin restarts m if its node was stopped by f, which has ended.
func (w *World) rejoin(m *machine, f *sim.Fault) {
	if m.faults.stoppedBy == f {
		m.faults.stoppedBy = nil
		w.restart(m, f.ID)
	}
}

package engine

import (
	"errors"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// restartAndRecover starts m on its new disk after the loss of a majority, and has an operator run
// `cluster recover`.
func (w *World) restartAndRecover(m *machine, f *sim.Fault) {
	w.endCrash(m, f)
	if m.index == f.On[0] {
		w.schedule(event{at: w.now, kind: sim.RecoverRequest, id: w.latest.epoch.Cluster})
	}
}

// runRecover runs `cluster recover` until a recovery has replaced the cluster with the given ID.
// Each attempt goes to another machine, so attempts overlap and interrupt each other.
func (w *World) runRecover(m *machine, cluster uint64) {
	if w.latest.epoch.Cluster != cluster {
		return
	}
	w.deliver(m, input{kind: sim.RecoverRequest})
	w.schedule(event{at: w.now + initInterval/4, kind: sim.RecoverRequest, machine: (m.index + 1) % len(w.machines), id: cluster})
}

// lostMembers returns the members that an operator at m takes for lost, among those that the node of m
// knows: those whose disks are lost, and those on the other side of a split.
func (w *World) lostMembers(m *machine) []store.NodeID {
	var lost []store.NodeID
	for _, member := range m.node.Epoch().Members {
		if w.isLost(member.Node) || w.split.separates(m.index, w.byID[member.Node]) {
			lost = append(lost, member.Node)
		}
	}
	return lost
}

// restartToRejoin reports whether err is node.ErrRestart, and restarts m on the same disk if so.
func (w *World) restartToRejoin(m *machine, err error) bool {
	if !errors.Is(err, node.ErrRestart) {
		return false
	}
	cause := sim.Mix(sim.HashText(m.boots, string(m.peer.ID)))
	w.stop(m, &sim.Fault{ID: cause})
	m.faults.crashes++
	w.restart(m, cause)
	return true
}

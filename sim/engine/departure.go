package engine

import (
	"hearsay/sim"
	"hearsay/store"
)

// A departure records the attempts to take the node of a machine out of the cluster.
type departure struct {
	leave      *sim.Fault   // the fault that is draining the node, or nil
	leaveEpoch uint64       // the latest epoch at the time when a drain was interrupted
	forgetID   store.NodeID // the node that an operator has asked the cluster to remove
}

func (d *departure) drainBegan(f *sim.Fault) { d.leave = f }

func (d *departure) drainRefused() { d.leave = nil }

func (d *departure) drainInterrupted(epoch uint64) {
	d.leave = nil
	d.leaveEpoch = epoch
}

func (d *departure) removalAccepted(id store.NodeID) { d.forgetID = id }

// isPossible reports whether the node id may be missing from the epoch after the given one.
func (d *departure) isPossible(id store.NodeID, epoch uint64) bool {
	return d.forgetID == id || d.leave != nil || d.leaveEpoch == epoch
}

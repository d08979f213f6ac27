package engine

import (
	"hearsay/node/fault"
	"hearsay/sim"
)

// networkFaults begins and ends the faults of the network, and lets the machines notice partitions.
type networkFaults struct {
	*env
	fleet    *fleet
	network  *network
	links    *links
	detector *detector
}

// impair begins f. If it is a partition, the connections across it break.
func (n *networkFaults) impair(f *sim.Fault) {
	n.network.beginFault(f)
	n.fleet.eachCutPair(f, func(a, b int) {
		l := link{from: a, to: b}
		n.links.discardBuffered(l)
		if fault.Is[fault.NetReset](f.Spec) {
			n.schedule(event{at: n.now + n.network.roundTrip(l), kind: sim.PeerDown, machine: a, other: b, id: f.ID})
			return
		}
		if !n.detector.overlooks(f) {
			n.detector.notifyDown(a, b, f.ID)
		}
	})
}

// repair ends f, and lets the machines that it has partitioned connect again.
func (n *networkFaults) repair(f *sim.Fault) {
	n.network.endFault(f)
	n.fleet.eachCutPair(f, func(a, b int) { n.detector.notifyUp(a, b, f.ID) })
}

// repairCore ends f on the links between the machines in Config.Core.
func (n *networkFaults) repairCore(f *sim.Fault) {
	n.network.healCore(n.cfg.Core)
	n.fleet.eachCutPair(f, func(a, b int) {
		if n.cfg.inCore(a) && n.cfg.inCore(b) {
			n.detector.notifyUp(a, b, f.ID)
		}
	})
}

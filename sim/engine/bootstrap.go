package engine

import (
	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// founders decides which machines create the cluster, and which join it later. A machine that a
// member.join fault keeps off at the start is called a newcomer.
type founders struct {
	*env
	faults *faultSchedule
	fleet  *fleet

	initialMembers []membership.Member // nil unless the run starts with all machines as members
}

// setInitialMembers lists the machines that create the cluster together, if the run starts that
// way.
func (fo *founders) setInitialMembers() {
	if fo.cfg.Start != sim.StartAsMembers {
		return
	}
	since := clock.Timestamp{Wall: sim.TimeAt(-fo.cfg.MaxSkew)} // earlier than any machine's clock
	var peers []gossip.Peer
	for _, m := range fo.fleet.present {
		if fo.bootstraps(m) {
			peers = append(peers, m.peer)
		}
	}
	fo.initialMembers = node.NewInitialMembers(peers, since)
}

// bootstraps reports whether the node of m creates the cluster, alone or with others.
func (fo *founders) bootstraps(m *machine) bool {
	return m == fo.bootstrapMachine() || (fo.cfg.Start == sim.StartAsMembers && !fo.isNewcomer(m))
}

// bootstrapMachine returns the machine that creates the cluster, which is the first one that is
// present from the start. If faults make all machines join later, it is the first of them.
func (fo *founders) bootstrapMachine() *machine {
	for _, m := range fo.fleet.present {
		if !fo.isNewcomer(m) {
			return m
		}
	}
	return fo.fleet.present[0]
}

func (fo *founders) isNewcomer(m *machine) bool { return fo.faults.joins(m.index) > 0 }

// holdBackJoining keeps each machine off until all member.join faults that name it have ended.
func (fo *founders) holdBackJoining() {
	first := fo.bootstrapMachine()
	for _, m := range fo.fleet.present {
		if m != first {
			for range fo.faults.joins(m.index) {
				m.power.keepOff()
			}
		}
	}
}

// bootstrapConfig sets whether the node of m creates the cluster in its first step. A node on a
// replaced disk never does.
func (fo *founders) bootstrapConfig(m *machine, cfg *node.Config) {
	if m.lineage.disksLost == 0 && !fo.startsByInit() {
		cfg.Bootstrap = fo.bootstraps(m)
		cfg.InitialMembers = fo.initialMembers
	}
}

// startsByInit reports whether the cluster is created by `cluster init` instead of by a node's
// configuration.
func (fo *founders) startsByInit() bool {
	return fo.cfg.Start == sim.StartByJoining && fo.faults.hasClusterInit()
}

// joinList returns the nodes at the --join addresses. These are the machines that do not wait for a
// member.join fault, and those that have become members since. Init is safe only while a node in
// the list has its disk, so the operator keeps the list up to date.
func (fo *founders) joinList() []store.NodeID {
	var ids []store.NodeID
	for _, m := range fo.fleet.present {
		if m == fo.bootstrapMachine() || !fo.isNewcomer(m) || fo.fleet.latest.isMember(m.peer.ID) {
			ids = append(ids, m.peer.ID)
		}
	}
	return ids
}

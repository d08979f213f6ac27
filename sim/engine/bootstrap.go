package engine

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// setInitialMembers names the machines that bootstrap the cluster together, if they do.
func (w *World) setInitialMembers() {
	if w.cfg.Start != sim.StartAsMembers {
		return
	}
	since := clock.Timestamp{Wall: sim.RunStart - int64(w.cfg.MaxSkew)} // before whatever a clock shows
	var peers []gossip.Peer
	for _, m := range w.present {
		if w.bootstraps(m) {
			peers = append(peers, m.peer)
		}
	}
	w.initialMembers = node.NewInitialMembers(peers, since)
}

// bootstraps reports whether the node of m bootstraps the cluster, alone or with others.
func (w *World) bootstraps(m *machine) bool {
	return m == w.bootstrapMachine() || w.cfg.Start == sim.StartAsMembers && !w.isNewcomer(m)
}

// bootstrapMachine returns the machine that bootstraps the cluster: the first that is there from
// the start. If all are to join later, the first of all does.
func (w *World) bootstrapMachine() *machine {
	for _, m := range w.present {
		if !w.isNewcomer(m) {
			return m
		}
	}
	return w.present[0]
}

func (w *World) isNewcomer(m *machine) bool { return w.faults.joins(m.index) > 0 }

// holdBackJoining keeps each machine off until all member.join faults that name it have ended.
func (w *World) holdBackJoining() {
	first := w.bootstrapMachine()
	for _, m := range w.present {
		if m != first {
			m.faults.crashes += w.faults.joins(m.index)
		}
	}
}

// join starts m for the first time.
func (w *World) join(m *machine, f *sim.Fault) {
	if m != w.bootstrapMachine() {
		w.restart(m, f.ID)
	}
}

// bootstrapConfig says whether the node of m bootstraps the cluster in its first step. A node on a
// replaced disk never does.
func (w *World) bootstrapConfig(m *machine, cfg *node.Config) {
	if m.faults.disksLost == 0 && !w.startsByInit() {
		cfg.Bootstrap, cfg.InitialMembers = w.bootstraps(m), w.initialMembers
	}
}

// hasStarted reports whether the first step since the last start of m is on its disk.
func (m *machine) hasStarted() bool { return m.readView != nil }

// initInterval is how often an operator repeats `cluster init` or `cluster recover`.
const initInterval = time.Second

// startsByInit reports whether operators create the cluster.
func (w *World) startsByInit() bool {
	return w.cfg.Start == sim.StartByJoining && w.faults.hasClusterInit()
}

// scheduleInit has an operator run `cluster init` on m while the machines discover each other.
func (w *World) scheduleInit(m *machine, f *sim.Fault) {
	after := sim.Between(w.rand("init after", f.ID, uint64(m.index)), 0, 2*firstDiscoveryMax)
	w.schedule(event{at: w.now + after, kind: sim.InitRequest, machine: m.index})
}

// runInit runs `cluster init --wait` on m, which ends when the node of m knows a cluster.
func (w *World) runInit(m *machine) {
	if m.readView != nil && m.readView.Epoch.Number > 0 {
		return
	}
	w.deliver(m, input{kind: sim.InitRequest})
	w.schedule(event{at: w.now + initInterval, kind: sim.InitRequest, machine: m.index})
}

// joinList returns the nodes at the --join addresses, which are those of the machines that exist from
// the start.
func (w *World) joinList() []store.NodeID {
	var ids []store.NodeID
	for _, m := range w.present {
		if m == w.bootstrapMachine() || !w.isNewcomer(m) {
			ids = append(ids, m.peer.ID)
		}
	}
	return ids
}

// restartAndInit starts m on its new disk, and has an operator run `cluster init` on it by mistake.
func (w *World) restartAndInit(m *machine, f *sim.Fault) {
	w.endCrash(m, f)
	w.runInit(m)
}

// checkOneCluster reports whether the node of m knows no other cluster than the latest one, or one
// that a recovery links to it.
func (w *World) checkOneCluster(m *machine) bool {
	latest, own := &w.latest.epoch, m.node.Epoch()
	switch {
	case own.Cluster == 0, latest.Continues(own.Cluster):
	case latest.Cluster == 0, own.Continues(latest.Cluster):
		w.stats.ClustersCreated++
	default:
		w.violated(sim.OneCluster, m, "%s belongs to a second cluster", m.peer.ID)
		return false
	}
	return true
}

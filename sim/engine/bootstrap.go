package engine

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/sim"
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

func (w *World) isNewcomer(m *machine) bool {
	return slices.ContainsFunc(w.faults.all, func(f sim.Fault) bool { return f.Kind == sim.Join && slices.Contains(f.A, m.index) })
}

// holdBackJoining keeps those machines off that are to join later.
func (w *World) holdBackJoining() {
	for i, f := range w.faults.all {
		if f.Kind != sim.Join {
			continue
		}
		w.faults.active[i] = true
		for _, m := range f.A {
			if w.machines[m] != w.bootstrapMachine() {
				w.machines[m].faults.crashes++
			}
		}
	}
}

// join starts m for the first time.
func (w *World) join(m *machine, f *sim.Fault) {
	if m != w.bootstrapMachine() {
		w.restart(m, f.ID)
	}
}

// bootstrapAfter is how long a node that may bootstrap a cluster looks for a member first.
const bootstrapAfter = 10 * time.Second

// bootstrapConfig says when the node of m bootstraps a cluster. It does so at once on its first
// disk, or if the operator gives it no address to ask.
func (w *World) bootstrapConfig(m *machine, cfg *node.Config) {
	again := m.faults.wipe != nil && m.faults.wipe.Kind == sim.BootstrapAgain
	cfg.Bootstrap = w.bootstraps(m) || again
	if m.faults.disksLost == 0 {
		cfg.InitialMembers = w.initialMembers
	} else if !again {
		cfg.BootstrapAfter = bootstrapAfter
	}
}

// errForeignCluster is what a client hears of a machine whose node belongs to a second cluster.
var errForeignCluster = errors.New("this node belongs to another cluster")

// isForeign reports whether the node of m belongs to a second cluster. The observer knows one
// cluster, so no client sees such a node until it gives way.
func (w *World) isForeign(m *machine) bool {
	first, own := w.latest.epoch.Cluster, m.node.Epoch().Cluster
	return first != 0 && own != 0 && own != first
}

// hasStarted reports whether the first step since the last start of m is on its disk.
func (m *machine) hasStarted() bool { return m.readView != nil || m.foreign }

// switchCluster reports whether err, of m's Flush, says that another cluster was there first. The
// node then starts again on an empty disk.
func (w *World) switchCluster(m *machine, err error) bool {
	if m.faults.disksLost == 0 || !errors.Is(err, gossip.ErrSwitchesCluster) {
		return false
	}
	w.stats.ClustersSwitched++
	w.restartEmpty(m)
	return true
}

func (w *World) restartEmpty(m *machine) {
	f := cmp.Or(m.faults.wipe, &sim.Fault{ID: sim.HashText(0, string(m.peer.ID))})
	w.stop(m, f)
	w.newDisk(m)
	m.faults.crashes++
	w.restart(m, sim.Mix(f.ID))
}

// endForeignClusters has the operator end a second cluster that has admitted others, because
// neither gives way.
func (w *World) endForeignClusters() {
	for _, m := range w.present {
		if m.foreign && m.node != nil && len(m.node.Epoch().Members) > 1 {
			w.restartEmpty(m)
		}
	}
}

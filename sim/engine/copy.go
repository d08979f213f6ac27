package engine

import (
	"errors"
	"slices"

	"hearsay/sim"
)

// copyDisk starts another machine of m's region on a copy of m's disk, unless the cluster could not
// survive that. Both machines then run as the same node. A peer that is or was connected to one of
// the two machines rejects the other, so at least one of them stops. The operator then empties the
// copied disk. If the original machine has stopped, the operator also has the cluster remove the
// node.
func (w *World) copyDisk(m *machine, f *sim.Fault) {
	i := slices.IndexFunc(w.present, func(other *machine) bool {
		return other != m && w.cfg.regionOf(other.index) == w.cfg.regionOf(m.index)
	})
	if i < 0 || !w.latest.isMember(m.peer.ID) || len(w.latest.epoch.Members) < sim.MinNodesForCopy || m.faults.copy != nil {
		w.deny(m, f.On, sim.ErrFaultSkipped)
		return
	}
	duplicate := w.present[i]
	if !w.survivesLossOf(m.index) || !w.survivesLossOf(duplicate.index) || !w.survivesLossOf(m.index, duplicate.index) { // the original may stop too
		w.deny(m, f.On, sim.ErrFaultSkipped)
		return
	}
	w.stats.Copied++
	disk := m.disk.Copy().(sim.Disk)
	w.wipe(duplicate, f)
	duplicate.disk, duplicate.bootHistory, duplicate.peer = disk, m.bootHistory, m.peer
	duplicate.faults.oldDisk, m.faults.copy = f, f
	w.copies = append(w.copies, duplicate)
	w.observer.DiskReplaced(duplicate)
	w.restart(duplicate, f.ID)
}

// endCopy stops the machine that runs on the copy that f made, if there still is one, and empties
// its disk.
func (w *World) endCopy(f *sim.Fault) {
	i := slices.IndexFunc(w.copies, func(m *machine) bool { return m.faults.oldDisk == f })
	if i < 0 {
		return
	}
	duplicate := w.copies[i]
	for _, m := range w.present {
		if m.faults.copy == f && m.node == nil {
			m.faults.oldDisk = f // the copy acted as the node meanwhile, and m does not know which leases the copy granted
		}
	}
	duplicate.faults.crashes++
	if duplicate.node != nil {
		w.stop(duplicate, f)
	}
	w.observer.CopyEnded(duplicate)
	w.newDisk(duplicate)
	w.restart(duplicate, sim.Mix(f.ID))
}

func (w *World) isDuplicate(m *machine) bool {
	return slices.ContainsFunc(w.copies, func(duplicate *machine) bool { return duplicate.peer.ID == m.peer.ID })
}

// otherDuplicate returns a machine to which m is connected and which runs as the same node as
// other, or nil.
func (w *World) otherDuplicate(m, other *machine) *machine {
	if !w.isDuplicate(other) {
		return nil
	}
	for i, id := range m.peerIDs {
		if id == other.peer.ID && i != other.index {
			return w.machines[i]
		}
	}
	return nil
}

var errDuplicate = errors.New("another process is running with the same node ID")

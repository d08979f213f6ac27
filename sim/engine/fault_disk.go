package engine

import "hearsay/sim"

// diskSwaps carries out the faults that start a node on an outdated or copied disk.
type diskSwaps struct {
	*env
	fleet      *fleet
	survival   *survival
	supervisor *supervisor
	processes  *processFaults

	images map[int]diskImage // by machine: the disk to which a proc.restore fault will roll back
}

// takeImage saves the disk of m for restoreImage, if its node is a running member.
func (ds *diskSwaps) takeImage(m *machine, f *sim.Fault) {
	if m.node != nil && ds.fleet.latest.isMember(m.peer.ID) {
		ds.images[m.index] = m.image(f)
	}
}

// restoreImage rolls the disk of m back to its image, unless the cluster could not survive losing
// that disk. The node then does not know which votes, lease grants and closed timestamps it has
// sent since the image was taken. The first peer that it meets notices this and rejects the node,
// and the operator then has the cluster remove the node.
func (ds *diskSwaps) restoreImage(m *machine, f *sim.Fault) {
	image := ds.images[m.index]
	if image.fault != f {
		m.deny(f, f.On, sim.ErrFaultSkipped)
		return
	}
	delete(ds.images, m.index)
	sameMember := ds.fleet.latest.isMember(m.peer.ID) && image.node == m.peer.ID
	if !sameMember || !ds.survival.survivesLossOf(m.index) || !ds.survival.oldDiskIsDetectable(m, image.disk) {
		m.deny(f, f.On, sim.ErrFaultSkipped)
		return
	}

	ds.stats.DisksRolledBack++
	ds.processes.kill(m, f)
	m.installImage(image)
	ds.supervisor.restart(m, f.ID)
}

// copyDisk starts another machine of m's region on a copy of m's disk, unless the cluster could not
// survive that. Both machines then run as the same node. A peer that is or was connected to one of
// the two machines rejects the other, so at least one of them stops. The operator then empties the
// copied disk. If the original machine has stopped, the operator also has the cluster remove the
// node.
func (ds *diskSwaps) copyDisk(m *machine, f *sim.Fault) {
	duplicate := ds.regionPeer(m)
	if duplicate == nil || !ds.survivesCopy(m, duplicate) {
		m.deny(f, f.On, sim.ErrFaultSkipped)
		return
	}

	ds.stats.Copied++
	image := m.image(f)
	ds.processes.wipe(duplicate, f)
	m.lineage.markCopied(f)
	duplicate.installCopy(image, m.peer)
	ds.supervisor.restart(duplicate, f.ID)
}

// regionPeer returns the first other machine in the region of m, or nil.
func (ds *diskSwaps) regionPeer(m *machine) *machine {
	for _, other := range ds.fleet.present {
		if other != m && ds.cfg.regionOf(other.index) == ds.cfg.regionOf(m.index) {
			return other
		}
	}
	return nil
}

// survivesCopy reports whether the cluster can survive if duplicate starts on a copy of the disk of
// original. The duplicate loses its own disk, and the original may be rejected too.
func (ds *diskSwaps) survivesCopy(original, duplicate *machine) bool {
	latest := &ds.fleet.latest
	return latest.isMember(original.peer.ID) &&
		len(latest.epoch.Members) >= sim.MinNodesForCopy &&
		original.lineage.copiedBy == nil &&
		ds.survival.survivesLossOf(original.index) &&
		ds.survival.survivesLossOf(duplicate.index) &&
		ds.survival.survivesLossOf(original.index, duplicate.index)
}

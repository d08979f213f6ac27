package engine

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip/bootcheck"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// A diskImage is a copy of a machine's disk from an earlier time.
type diskImage struct {
	fault       *sim.Fault
	node        store.NodeID
	disk        sim.Disk
	bootHistory bootcheck.History
}

func (w *World) takeImage(m *machine, f *sim.Fault) {
	if m.node != nil && w.latest.isMember(m.peer.ID) {
		m.faults.image = diskImage{f, m.peer.ID, m.disk.Copy().(sim.Disk), m.bootHistory}
	}
}

// restoreImage rolls the disk of m back to its image, unless the cluster could not survive losing
// that disk. The node then does not know which votes, lease grants and closed timestamps it has
// sent since the image was taken. The first peer that it meets notices this and rejects the node,
// and the operator then has the cluster remove the node.
func (w *World) restoreImage(m *machine, f *sim.Fault) {
	image := m.faults.image
	if image.fault != f {
		w.deny(m, f.On, sim.ErrFaultSkipped)
		return
	}
	m.faults.image = diskImage{}
	if !w.latest.isMember(m.peer.ID) || image.node != m.peer.ID || !w.survivesLossOf(m.index) || !w.oldDiskIsDetectable(m, image.disk) {
		w.deny(m, f.On, sim.ErrFaultSkipped)
		return
	}
	w.stats.Restored++
	m.faults.crashes++
	if m.node != nil {
		m.faults.powerLoss = f
		w.powerOff(m)
	}
	m.disk, m.bootHistory = image.disk, image.bootHistory
	m.faults.disksLost++
	m.faults.oldDisk = f
	m.votes = sim.Votes{}
	w.observer.DiskReplaced(m)
	w.restart(m, f.ID)
}

// oldDiskIsDetectable reports whether every other machine has stored a resolved timestamp above any
// closed timestamp that the old disk allows m to have issued. Otherwise no peer could tell that the
// disk is outdated. It also reports false if the disk says that m is the only member, because m
// would then consult no peer.
func (w *World) oldDiskIsDetectable(m *machine, disk sim.Disk) bool {
	saved := sim.Must(node.ReadSavedState(disk))
	if len(saved.Membership.Epoch.Members) < 2 {
		return false
	}
	member, _ := w.latest.epoch.Member(m.peer.ID)
	bound := clock.Later(saved.ClosedBound, member.Since)
	return !saved.ClosedBound.IsZero() && !slices.ContainsFunc(w.present, func(other *machine) bool {
		return other != m && sim.Must(node.ReadSavedState(other.disk)).Progress.Resolved.Compare(bound) <= 0
	})
}

// rejectPeer tells other that m rejects its disk. It is a violation if that disk is neither
// outdated nor involved in a proc.clone fault.
func (w *World) rejectPeer(m, other *machine, why error) {
	if other.faults.oldDisk == nil && other.faults.copy == nil {
		w.violated("admit", m, "%s rejected %s, whose disk is neither outdated nor a copy: %v", m.peer.ID, other.peer.ID, why)
		return
	}
	w.deliver(other, input{kind: sim.RejectedAsCopy, from: m.peer.ID})
}

// stopForStaleDisk reports whether err, from a commit of m, says that its disk is outdated or a
// copy, and stops m if so.
func (w *World) stopForStaleDisk(m *machine, err error) bool {
	if m.faults.oldDisk == nil && m.faults.copy == nil || !errors.Is(err, bootcheck.ErrOtherDisk) {
		return false
	}
	w.stats.StaleDisksFound++
	if slices.Contains(w.copies, m) {
		w.endCopy(m.faults.oldDisk)
		return true
	}
	if m.faults.copy != nil {
		w.endCopy(m.faults.copy)
	}
	m.faults.crashes++
	m.faults.withOperator = cmp.Or(m.faults.oldDisk, m.faults.copy)
	w.stop(m, m.faults.withOperator)
	m.faults.oldDisk, m.faults.copy = nil, m.faults.withOperator // a peer that does not know of the removal rejects it again
	if sim.Happens(w.rand("old disk emptied", m.faults.withOperator.ID, uint64(m.index)), 500) {
		w.newDisk(m)
	}
	w.operatorCheck(m)
	return true
}

// operatorInterval is how often an operator checks on a stopped machine.
const operatorInterval = 3 * time.Second

// operatorCheck restarts m once its node is no longer a member. Until then it keeps asking a member
// to remove the node.
func (w *World) operatorCheck(m *machine) {
	if !w.latest.isMember(m.peer.ID) {
		cause := sim.Mix(m.faults.withOperator.ID)
		m.faults.withOperator = nil
		w.restart(m, cause)
		return
	}
	for _, other := range w.present {
		if w.latest.isMember(other.peer.ID) && other != m && other.running() {
			w.deliver(other, input{kind: sim.ForgetRequest, others: []int{m.index}})
			break
		}
	}
	w.schedule(event{at: w.now + operatorInterval, kind: sim.OperatorCheck, machine: m.index, id: m.faults.withOperator.ID})
}

// waitsForOperator implements sim.Machine.AwaitsOperator.
func (w *World) waitsForOperator(m *machine) bool {
	member := w.latest.isMember(m.peer.ID)
	if m.faults.copy != nil && !member && m.readView != nil {
		_, unaware := m.readView.Epoch.Member(m.peer.ID)
		return unaware
	}
	return m.faults.withOperator != nil || m.faults.oldDisk != nil && member
}

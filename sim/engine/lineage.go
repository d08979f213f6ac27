package engine

import (
	"cmp"

	"hearsay/sim"
)

// A lineage records where the disk of a machine came from, and whether peers have a reason to
// reject it.
//
// A disk is outdated if its node has acted since the state that the disk has, because the disk was
// rolled back or because another machine ran on a copy of it. A peer that notices this rejects the
// disk. The node then stops, and the operator has the cluster remove it.
type lineage struct {
	disksLost int // how often the disk has been replaced

	copiedBy    *sim.Fault // the fault that copied this disk to another machine; see also markRejected
	outdatedBy  *sim.Fault // the fault that made this disk outdated or a copy, until a peer notices
	rejectedFor *sim.Fault // the fault because of which a peer has rejected this disk, until the node has been removed
}

// inDoubt reports whether the disk is outdated, is a copy, or has been copied.
func (l *lineage) inDoubt() bool { return l.outdatedBy != nil || l.copiedBy != nil }

func (l *lineage) markEmptied() {
	l.disksLost++
	l.outdatedBy = nil
	l.copiedBy = nil
}

func (l *lineage) markRolledBack(f *sim.Fault) {
	l.disksLost++
	l.outdatedBy = f
}

func (l *lineage) markCopied(f *sim.Fault) { l.copiedBy = f }

func (l *lineage) markOutdated(f *sim.Fault) { l.outdatedBy = f }

// handToOperator records that a peer has rejected the disk.
func (l *lineage) handToOperator() { l.rejectedFor = cmp.Or(l.outdatedBy, l.copiedBy) }

// markRejected records that the node has stopped on its rejected disk. The disk stays in doubt,
// because a peer that does not know of the node's removal rejects it again.
func (l *lineage) markRejected() {
	l.outdatedBy = nil
	l.copiedBy = l.rejectedFor
}

// returnFromOperator records that the cluster has removed the node of the rejected disk.
func (l *lineage) returnFromOperator() { l.rejectedFor = nil }

package engine

import (
	"cmp"

	"hearsay/sim"
)

// A lineage records where the disk of a machine came from, and whether peers have a reason to reject it.
type lineage struct {
	disksLost    int        // how often the disk has been replaced
	copy         *sim.Fault // the fault that copied this disk to another machine, or that outdated it if a peer has noticed
	oldDisk      *sim.Fault // the fault that made this disk outdated or a copy, until a peer notices
	withOperator *sim.Fault // the same fault after a peer has noticed, until the operator has had the node removed
}

// inDoubt reports whether the disk is outdated, is a copy, or has been copied.
func (l *lineage) inDoubt() bool { return l.oldDisk != nil || l.copy != nil }

func (l *lineage) markEmptied() {
	l.disksLost++
	l.oldDisk = nil
	l.copy = nil
}

func (l *lineage) markRolledBack(f *sim.Fault) {
	l.disksLost++
	l.oldDisk = f
}

func (l *lineage) markCopied(f *sim.Fault) { l.copy = f }

func (l *lineage) markOutdated(f *sim.Fault) { l.oldDisk = f }

// handToOperator records that a peer has rejected the disk.
func (l *lineage) handToOperator() { l.withOperator = cmp.Or(l.oldDisk, l.copy) }

// markRejected records that the node has stopped on its rejected disk. The disk stays in doubt, because
// a peer that does not know of the node's removal rejects it again.
func (l *lineage) markRejected() {
	l.oldDisk = nil
	l.copy = l.withOperator
}

func (l *lineage) returnFromOperator() { l.withOperator = nil }

package consistency

import (
	"maps"
	"math"
	"slices"
)

// owedWrites tells which writes the staleness that a read states has to account for.
//
// Those are all acknowledged writes, with one exception. A Local write may be destroyed with the
// data of its node, and no staleness can announce a write that will never arrive. Such a write
// counts only for the reads that ended before its last known copy was at risk.
type owedWrites struct {
	x *Index
	// replicated and lasting are results of Index.successors: for the writes that are not Local,
	// and for all writes that are not in atRisk.
	replicated, lasting []uint32
	atRisk              map[uint32][]riskyWrite // by key
}

// A riskyWrite is a Local write that may have been destroyed at the time from, or later.
type riskyWrite struct {
	slot uint32
	from int64
}

func (x *Index) owedWrites() *owedWrites {
	owed := &owedWrites{x: x, atRisk: map[uint32][]riskyWrite{}}
	riskFrom := map[uint32]int64{} // by slot
	for slot, writer := range x.writer {
		if writer != none && x.acked[slot] < never && x.h.ops[writer].Local {
			if from := x.o.firstRisk(x.h.ops[writer].Node, x.h.ops[writer].Invoked); from < never {
				riskFrom[uint32(slot)] = from
			}
		}
	}
	for i, held := range x.h.applied {
		if from, risky := riskFrom[x.applied[i]]; risky {
			riskFrom[x.applied[i]] = max(from, x.o.firstRisk(held.Node, held.At))
		}
	}
	risky := map[*operation]bool{}
	for _, slot := range slices.Sorted(maps.Keys(riskFrom)) {
		if w := x.write(slot); riskFrom[slot] < never {
			risky[w] = true
			owed.atRisk[w.Key] = append(owed.atRisk[w.Key], riskyWrite{slot: slot, from: riskFrom[slot]})
		}
	}
	owed.replicated = x.successors(func(w *operation) bool { return !w.Local })
	owed.lasting = x.successors(func(w *operation) bool { return !risky[w] })
	return owed
}

// firstRisk returns the earliest time at which a node may have lost a write that it stored after
// the time since, or never. A crash counts however late it comes, because a slow disk can delay a
// sync. A write that was synced soon reaches other nodes, and is then no longer at risk.
func (o *Options) firstRisk(node uint32, since int64) int64 {
	if slices.Contains(o.Removed, node) {
		return math.MinInt64 // the time of the removal is not known
	}
	first := int64(never)
	for _, losses := range [][]DiskLoss{o.DiskLosses, o.PossibleLosses} {
		for _, loss := range losses {
			if loss.Node == node && loss.To >= since {
				first = min(first, loss.From)
			}
		}
	}
	for _, absence := range o.Absences {
		if absence.Node == node && absence.To >= since {
			first = min(first, absence.From)
		}
	}
	return first
}

// firstMissed returns the slot of the write that was acknowledged first among those that a read
// misses and has to account for, or none.
func (owed *owedWrites) firstMissed(read uint32) uint32 {
	x := owed.x
	op := &x.h.ops[read]
	found := x.slot[read]
	if op.StalenessOfRegion {
		return owed.replicated[found]
	}
	first := owed.lasting[found]
	for _, w := range owed.atRisk[op.Key] {
		if w.slot > found && op.Returned < w.from && x.acked[w.slot] < x.ackedAt(first) {
			first = w.slot
		}
	}
	return first
}

package consistency

import "slices"

// CaughtUp returns the time from which every node had, for each key, the newest version that any
// node had at the time since, or a newer one. Unlike the equality of all replicas, that state is
// reached while clients keep writing. The replicas must have converged in the end, and no disk may
// have been lost after since.
//
// The history must record the arrival of every write that survives, even if it is overwritten on
// its way. What a node lacked then follows from what it received later, so no node waits for a
// write that a fault has destroyed.
func (x *Index) CaughtUp(since int64) int64 {
	last := since
	existed := make([]bool, len(x.versions)) // by slot
	// For each node, had is the slot of its version of a key at the time since, and lacked that of
	// the newest existing version that it received afterwards. They are 0 if there is none.
	had := make([]uint32, len(x.h.nodes.values))
	lacked := make([]uint32, len(x.h.nodes.values))
	for _, arrivals := range x.appliedKey {
		clear(had)
		clear(lacked)
		for _, i := range arrivals {
			a := &x.h.applied[i]
			slot := x.applied[i]
			switch {
			case a.At <= since:
				existed[slot] = true
				if !x.isWipedAfter(a.Node, a.At) {
					had[a.Node] = max(had[a.Node], slot)
				}
			case existed[slot] && slot >= had[a.Node]: // a version arrives again if a power cut has taken it
				lacked[a.Node] = max(lacked[a.Node], slot)
			}
		}

		for _, i := range arrivals {
			a := &x.h.applied[i]
			if a.At > since && lacked[a.Node] != 0 && x.applied[i] >= lacked[a.Node] {
				lacked[a.Node] = 0
				last = max(last, a.At)
			}
		}
	}
	return last
}

// isWipedAfter reports whether a node lost its whole disk after the given time.
func (x *Index) isWipedAfter(node uint32, at int64) bool {
	return slices.ContainsFunc(x.o.DiskLosses, func(loss DiskLoss) bool {
		return loss.Node == node && loss.SyncInterval == 0 && at < loss.To
	})
}

package consistency_test

import (
	"slices"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// This file implements every property by its definition, without regard to speed.

// A brute checks a small history by brute force.
type brute struct {
	*record
	ops []bruteOp // those that succeeded, and the writes with an unknown outcome that somebody saw
}

type bruteOp struct {
	consistency.Op
	id                int
	write             bool
	invoked, returned int64 // never if unknown
}

const never = 1 << 62

func newBrute(r *record) *brute {
	b := &brute{record: r}
	for i, op := range r.ops {
		write := op.Kind == consistency.Put || op.Kind == consistency.Delete
		returned := int64(op.Returned)
		if op.Outcome == consistency.Info {
			returned = never
		}
		tookEffect := op.Outcome == consistency.Info && write && op.Version != (store.Version{}) && r.seen(op)
		if op.Outcome == consistency.OK || tookEffect {
			b.ops = append(b.ops, bruteOp{Op: op, id: i, write: write, invoked: int64(op.Invoked), returned: returned})
		}
	}
	return b
}

// seen reports whether a client read the version of w, or a node applied it.
func (r *record) seen(w consistency.Op) bool {
	readIt := func(op consistency.Op) bool {
		return op.Outcome == consistency.OK && !op.Kind.IsWrite() && op.Key == w.Key && op.Version == w.Version
	}
	appliedIt := func(a applied) bool { return a.key == w.Key && a.version == w.Version }
	return slices.ContainsFunc(r.ops, readIt) || slices.ContainsFunc(r.applies, appliedIt)
}

func older(a, b bruteOp) bool { return a.Key == b.Key && a.Version.Compare(b.Version) < 0 }

func inSession(a, b bruteOp) bool {
	return a.Session == b.Session && a.Session != consistency.NoSession && a.invoked < b.invoked
}

func acked(w bruteOp) bool { return w.write && w.Outcome == consistency.OK }

func readsFrom(r, w bruteOp) bool {
	return !r.write && w.write && r.Key == w.Key && r.Version == w.Version
}

// which returns the ids of the operations that satisfy is.
func (b *brute) which(is func(op bruteOp) bool) (ids []int) {
	for _, op := range b.ops {
		if is(op) {
			ids = append(ids, op.id)
		}
	}
	return ids
}

func (b *brute) any(is func(op bruteOp) bool) bool { return slices.ContainsFunc(b.ops, is) }

// violations returns the violating operations for each property of operations.
func (b *brute) violations() map[consistency.Property][]int {
	past := b.past()
	return map[consistency.Property][]int{
		consistency.ReadYourWrites:       b.which(b.missesOwnWrite),
		consistency.MonotonicReads:       b.which(b.readsBackwards),
		consistency.MonotonicWrites:      b.which(b.missesEarlierWrite),
		consistency.WritesFollowReads:    b.which(b.missesWritersRead),
		consistency.Causal:               b.which(func(op bruteOp) bool { return b.missesItsPast(op, past) }),
		consistency.NoThinAirReads:       b.which(b.readsThinAir),
		consistency.NoLWWInversion:       b.which(b.losesToEarlierWrite),
		consistency.NoResurrection:       b.which(b.readsDeletedValue),
		consistency.HLCMonotone:          b.which(b.isBehindItsNode),
		consistency.HLCBounded:           b.which(b.isAheadOfTrueTime),
		consistency.BoundedStaleness:     b.which(b.isTooStale),
		consistency.RegionReadYourWrites: b.which(b.missesWriteOfRegion),
		consistency.HonestStaleness:      b.which(b.isStalerThanStated),
	}
}

// misses reports whether op is older than an operation that it was expected to reflect.
func (b *brute) misses(op bruteOp, expected func(other bruteOp) bool) bool {
	return b.any(func(other bruteOp) bool { return older(op, other) && expected(other) })
}

func (b *brute) missesOwnWrite(r bruteOp) bool {
	return !r.write && b.misses(r, func(w bruteOp) bool { return acked(w) && inSession(w, r) })
}

func (b *brute) readsBackwards(r bruteOp) bool {
	return !r.write && b.misses(r, func(earlier bruteOp) bool { return !earlier.write && inSession(earlier, r) })
}

// hasReadSuccessor reports whether, before r, its session had read a write that follows op in the
// session of op.
func (b *brute) hasReadSuccessor(r, op bruteOp) bool {
	return b.any(func(earlier bruteOp) bool {
		return inSession(earlier, r) && b.any(func(w bruteOp) bool { return readsFrom(earlier, w) && inSession(op, w) })
	})
}

func (b *brute) missesEarlierWrite(op bruteOp) bool {
	if op.write {
		return b.misses(op, func(w bruteOp) bool { return acked(w) && inSession(w, op) })
	}
	return b.misses(op, func(w bruteOp) bool { return acked(w) && b.hasReadSuccessor(op, w) })
}

func (b *brute) missesWritersRead(r bruteOp) bool {
	return !r.write && b.misses(r, func(theirs bruteOp) bool { return !theirs.write && b.hasReadSuccessor(r, theirs) })
}

// missesItsPast reports whether op is older than an operation in its causal past. past is the
// result of b.past.
func (b *brute) missesItsPast(op bruteOp, past map[edge]bool) bool {
	if op.Session == consistency.NoSession {
		return false
	}
	if b.missesOwnWrite(op) || b.readsBackwards(op) || b.missesEarlierWrite(op) || b.missesWritersRead(op) {
		return true
	}
	ownRead := func(r bruteOp) bool { return !r.write && inSession(r, op) }
	if op.write && b.misses(op, ownRead) {
		return true
	}
	// Only what the session knew before op counts, and not what op itself reads.
	knew := func(cause bruteOp) bool {
		return b.any(func(p bruteOp) bool { return inProgram(p, op) && (p.id == cause.id || past[edge{cause.id, p.id}]) })
	}
	return b.misses(op, func(cause bruteOp) bool {
		return (acked(cause) || !cause.write) && cause.Session != consistency.NoSession && knew(cause)
	})
}

func (b *brute) readsThinAir(r bruteOp) bool {
	written := b.any(func(w bruteOp) bool { return readsFrom(r, w) })
	if !written {
		return !r.write && r.Version != (store.Version{})
	}
	return b.any(func(w bruteOp) bool {
		fromTheFuture := r.returned < w.invoked
		otherContent := !w.Tombstone && r.Hash != w.Hash
		return readsFrom(r, w) && (fromTheFuture || otherContent)
	})
}

func (b *brute) losesToEarlierWrite(w bruteOp) bool {
	return acked(w) && b.misses(w, func(earlier bruteOp) bool { return earlier.returned < w.invoked })
}

func (b *brute) readsDeletedValue(r bruteOp) bool {
	if r.write || r.Tombstone || r.Version == (store.Version{}) {
		return false
	}
	o := b.options
	return b.misses(r, func(d bruteOp) bool {
		afterGrace := o.Grace > 0 && d.returned+int64(o.Grace) < r.invoked
		afterConvergence := o.ConvergedAt > 0 && d.returned <= o.ConvergedAt && o.ConvergedAt < r.invoked
		return acked(d) && d.Kind == consistency.Delete && (afterGrace || afterConvergence)
	})
}

// isBehindItsNode reports whether the timestamp of w fails to exceed one that its node had issued
// or applied.
func (b *brute) isBehindItsNode(w bruteOp) bool {
	notBelow := func(v store.Version) bool { return v.Timestamp.Compare(w.Version.Timestamp) >= 0 }
	issued := func(v bruteOp) bool {
		return acked(v) && v.Node == w.Node && v.returned < w.invoked && notBelow(v.Version)
	}
	stored := func(a applied) bool { return a.node == w.Node && a.at < w.invoked && notBelow(a.version) }
	return w.write && (b.any(issued) || slices.ContainsFunc(b.applies, stored))
}

func (b *brute) isAheadOfTrueTime(w bruteOp) bool {
	o := b.options
	ahead := int64(w.Version.Timestamp.Wall) - o.ClockStart - w.returned
	return acked(w) && o.MaxOffset > 0 && ahead > int64(o.MaxOffset)
}

func (b *brute) isTooStale(r bruteOp) bool {
	stale, _ := b.staleness(r)
	return b.options.MaxStaleness > 0 && stale > int64(b.options.MaxStaleness)
}

func replicated(w bruteOp) bool { return acked(w) && !w.Local }

// missesWriteOfRegion assumes that each node is a region of its own.
func (b *brute) missesWriteOfRegion(r bruteOp) bool {
	promised := func(w bruteOp) bool { return replicated(w) && w.Node == r.Node && w.returned < r.invoked }
	return !r.write && r.Region && b.misses(r, promised)
}

func (b *brute) isStalerThanStated(r bruteOp) bool {
	promised := func(w bruteOp) bool {
		return acked(w) && (!w.Local || !r.StalenessOfRegion) && w.returned < r.invoked-int64(r.Staleness)
	}
	return !r.write && r.Staleness > 0 && b.misses(r, promised)
}

// staleness returns how long the version that r read had been superseded, and by how many writes.
func (b *brute) staleness(r bruteOp) (stale int64, missed uint64) {
	for _, w := range b.ops {
		if !r.write && acked(w) && older(r, w) && w.returned < r.invoked {
			stale = max(stale, r.invoked-w.returned)
			missed++
		}
	}
	return stale, missed
}

// An edge says that the operation with the id from precedes the one with the id to.
type edge struct{ from, to int }

// past returns the causal order. A write with an unknown outcome may never have happened, so only
// the operations that read it depend on it.
func (b *brute) past() map[edge]bool {
	past := map[edge]bool{}
	for _, x := range b.ops {
		for _, y := range b.ops {
			past[edge{x.id, y.id}] = inProgram(x, y) || readsFrom(y, x)
		}
	}
	for _, via := range b.ops {
		for _, x := range b.ops {
			for _, y := range b.ops {
				if past[edge{x.id, via.id}] && past[edge{via.id, y.id}] {
					past[edge{x.id, y.id}] = true
				}
			}
		}
	}
	return past
}

func (b *brute) cyclic() bool {
	past := b.past()
	return b.any(func(op bruteOp) bool { return past[edge{op.id, op.id}] })
}

// isLinearizable reports whether the operations on key have an order that respects real time, in
// which versions rise and every read returns the latest write.
func (b *brute) isLinearizable(key string) bool {
	ops := slices.DeleteFunc(slices.Clone(b.ops), func(op bruteOp) bool { return op.Key != key })
	type state struct {
		done  int // a bit for each operation that has its place in the order
		value store.Version
	}
	tried := map[state]bool{}
	var from func(s state) bool
	from = func(s state) bool {
		if s.done == 1<<len(ops)-1 {
			return true
		}
		if tried[s] {
			return false
		}
		tried[s] = true
		isDone := func(i int) bool { return s.done&(1<<i) != 0 }
		for i, op := range ops {
			blocked := isDone(i)
			for j, other := range ops {
				blocked = blocked || (!isDone(j) && other.returned < op.invoked)
			}
			fits := op.Version == s.value
			if op.write {
				fits = op.Version.Compare(s.value) >= 0
			}
			if blocked || !fits {
				continue
			}
			if from(state{done: s.done | 1<<i, value: op.Version}) {
				return true
			}
		}
		return false
	}
	return from(state{})
}

// inProgram is the program order within a session. A write with an unknown outcome may take effect
// after later operations of its session.
func inProgram(x, y bruteOp) bool { return inSession(x, y) && (!x.write || acked(x)) }

func (b *brute) keys() (keys []string) {
	for _, op := range b.ops {
		if !slices.Contains(keys, op.Key) {
			keys = append(keys, op.Key)
		}
	}
	return keys
}

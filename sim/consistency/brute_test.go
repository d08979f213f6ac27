package consistency_test

import (
	"slices"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// This file implements every property by its definition, without regard to speed.

// A brute checks a small history.
type brute struct {
	*record
	ops []bruteOp // those that count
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
		return op.Outcome == consistency.OK && op.Kind >= consistency.Get && op.Key == w.Key && op.Version == w.Version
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
	o := b.options
	// misses reports whether op is older than an operation that it was expected to reflect.
	misses := func(op bruteOp, expected func(w bruteOp) bool) bool {
		return b.any(func(w bruteOp) bool { return older(op, w) && expected(w) })
	}
	missesOwnWrite := func(r bruteOp) bool {
		return !r.write && misses(r, func(w bruteOp) bool { return acked(w) && inSession(w, r) })
	}
	readsBackwards := func(r bruteOp) bool {
		return !r.write && misses(r, func(s bruteOp) bool { return !s.write && inSession(s, r) })
	}
	// afterReading reports whether r's session had read a write w2 that satisfies the condition.
	afterReading := func(r bruteOp, is func(w2 bruteOp) bool) bool {
		return b.any(func(r2 bruteOp) bool {
			return inSession(r2, r) && b.any(func(w2 bruteOp) bool { return readsFrom(r2, w2) && is(w2) })
		})
	}
	missesEarlierWrite := func(op bruteOp) bool {
		return misses(op, func(w1 bruteOp) bool {
			return acked(w1) && ((op.write && inSession(w1, op)) ||
				(!op.write && afterReading(op, func(w2 bruteOp) bool { return inSession(w1, w2) })))
		})
	}
	missesWritersRead := func(r bruteOp) bool {
		return !r.write && misses(r, func(r1 bruteOp) bool {
			return !r1.write && afterReading(r, func(w2 bruteOp) bool { return inSession(r1, w2) })
		})
	}
	past := b.past()
	// knew reports whether op's session already had w in its past. Reads by op itself matter only
	// if their write is a violation.
	knew := func(op, w bruteOp) bool {
		return b.any(func(p bruteOp) bool { return inProgram(p, op) && (p.id == w.id || past[[2]int{w.id, p.id}]) })
	}
	missesItsPast := func(op bruteOp) bool {
		if op.Session == consistency.NoSession {
			return false
		}
		if missesOwnWrite(op) || readsBackwards(op) || missesEarlierWrite(op) || missesWritersRead(op) {
			return true
		}
		ownRead := func(r bruteOp) bool { return !r.write && inSession(r, op) }
		inPast := func(p bruteOp) bool {
			return (acked(p) || !p.write) && p.Session != consistency.NoSession && knew(op, p)
		}
		return (op.write && misses(op, ownRead)) || misses(op, inPast)
	}
	unwritten := func(r bruteOp) bool {
		return !r.write && r.Version != (store.Version{}) && !b.any(func(w bruteOp) bool { return readsFrom(r, w) })
	}
	thin := func(r bruteOp) bool {
		return unwritten(r) || b.any(func(w bruteOp) bool {
			return readsFrom(r, w) && (r.returned < w.invoked || (!w.Tombstone && r.Hash != w.Hash))
		})
	}
	inversion := func(w bruteOp) bool {
		return acked(w) && b.any(func(a bruteOp) bool { return a.returned < w.invoked && older(w, a) })
	}
	resurrected := func(r bruteOp) bool {
		return !r.write && !r.Tombstone && r.Version != (store.Version{}) && misses(r, func(d bruteOp) bool {
			afterGrace := o.Grace > 0 && d.returned+int64(o.Grace) < r.invoked
			afterConvergence := o.ConvergedAt > 0 && d.returned <= o.ConvergedAt && o.ConvergedAt < r.invoked
			return acked(d) && d.Kind == consistency.Delete && (afterGrace || afterConvergence)
		})
	}
	behind := func(w bruteOp) bool {
		issued := func(v bruteOp) bool {
			return acked(v) && v.Node == w.Node && v.returned < w.invoked && v.Version.Timestamp.Compare(w.Version.Timestamp) >= 0
		}
		stored := func(a applied) bool {
			return a.node == w.Node && a.at < w.invoked && a.version.Timestamp.Compare(w.Version.Timestamp) >= 0
		}
		return w.write && (b.any(issued) || slices.ContainsFunc(b.applies, stored))
	}
	ahead := func(w bruteOp) bool {
		return acked(w) && o.MaxOffset > 0 && w.Version.Timestamp.Wall-o.ClockStart-w.returned > int64(o.MaxOffset)
	}
	tooStale := func(r bruteOp) bool {
		stale, _ := b.staleness(r)
		return o.MaxStaleness > 0 && stale > int64(o.MaxStaleness)
	}
	replicated := func(w bruteOp) bool { return acked(w) && !w.Local }
	region := func(r bruteOp) bool { // a node is a region here
		promised := func(w bruteOp) bool { return replicated(w) && w.Node == r.Node && w.returned < r.invoked }
		return !r.write && r.Region && misses(r, promised)
	}
	dishonest := func(r bruteOp) bool {
		promised := func(w bruteOp) bool { return replicated(w) && w.returned < r.invoked-int64(r.Staleness) }
		return !r.write && r.Staleness > 0 && misses(r, promised)
	}

	return map[consistency.Property][]int{
		consistency.RegionReadYourWrites: b.which(region),
		consistency.HonestStaleness:      b.which(dishonest),
		consistency.ReadYourWrites:       b.which(missesOwnWrite),
		consistency.MonotonicReads:       b.which(readsBackwards),
		consistency.MonotonicWrites:      b.which(missesEarlierWrite),
		consistency.WritesFollowReads:    b.which(missesWritersRead),
		consistency.Causal:               b.which(missesItsPast),
		consistency.NoThinAirReads:       b.which(thin),
		consistency.LWWInversion:         b.which(inversion),
		consistency.NoResurrection:       b.which(resurrected),
		consistency.HLCMonotone:          b.which(behind),
		consistency.HLCBounded:           b.which(ahead),
		consistency.BoundedStaleness:     b.which(tooStale),
	}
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

// past returns the causal order as pairs of IDs. A write with an unknown outcome may never have
// happened, so only the operations that read it depend on it.
func (b *brute) past() map[[2]int]bool {
	past := map[[2]int]bool{}
	for _, x := range b.ops {
		for _, y := range b.ops {
			past[[2]int{x.id, y.id}] = inProgram(x, y) || readsFrom(y, x)
		}
	}
	for _, via := range b.ops {
		for _, x := range b.ops {
			for _, y := range b.ops {
				past[[2]int{x.id, y.id}] = past[[2]int{x.id, y.id}] || (past[[2]int{x.id, via.id}] && past[[2]int{via.id, y.id}])
			}
		}
	}
	return past
}

func (b *brute) cyclic() bool {
	past := b.past()
	return b.any(func(op bruteOp) bool { return past[[2]int{op.id, op.id}] })
}

// explained reports whether the operations on key have an order that respects real time, in which
// versions rise and every read returns the latest write.
func (b *brute) explained(key string) bool {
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
		for i, op := range ops {
			blocked := s.done&(1<<i) != 0
			for j, other := range ops {
				blocked = blocked || (s.done&(1<<j) == 0 && other.returned < op.invoked)
			}
			if blocked || (!op.write && op.Version != s.value) || (op.write && op.Version.Compare(s.value) < 0) {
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

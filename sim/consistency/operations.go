package consistency

import "slices"

// ThinAir checks NoThinAirReads: every read must return the version and content of a write that had
// already been invoked.
func (x *Index) ThinAir() Finding {
	f := Finding{Property: NoThinAirReads}
	h := x.h
	for i, slot := range x.slot {
		op := uint32(i)
		read := &h.ops[op]
		if slot == none || read.Kind.IsWrite() || read.MaybeCollected || !x.inScope(op) {
			continue
		}
		w := x.writer[slot]
		if w == none && x.o.Incomplete {
			continue
		}
		x.addCase(&f, op)
		switch {
		case x.versions[slot] == (version{}): // the read found nothing
		case w == none:
			x.addViolation(&f, op, none, "that version was never written", nil)
		case read.Returned < x.began[slot]:
			x.addViolation(&f, op, none, "its write began after the read had ended", nil)
		case !read.hasContentOf(&h.ops[w]):
			x.addViolation(&f, op, none, "the content differs from the written one", nil)
		}
	}

	for _, d := range x.duplicates {
		if !x.inScope(d.second) {
			continue
		}
		x.addCase(&f, d.second)
		x.addViolation(&f, d.second, x.slot[d.first], sharedVersion, nil)
	}
	return f
}

// hasContentOf reports whether op, a read, returned what w wrote. A value that expires may be read
// as a tombstone.
func (op *operation) hasContentOf(w *operation) bool {
	if op.Tombstone {
		return w.Tombstone || w.Expires
	}
	return !w.Tombstone && op.Hash == w.Hash
}

// isThinAir reports whether a read returned a version that was never written.
func (x *Index) isThinAir(op uint32) bool {
	slot := x.slot[op]
	return !x.o.Incomplete && x.writer[slot] == none && x.versions[slot] != (version{})
}

// Clock checks two properties of hybrid clocks. HLCMonotone requires the timestamp of a write to
// exceed every timestamp that its node has issued or applied. HLCBounded requires that no timestamp
// is more than Options.MaxOffset ahead of the true time.
func (x *Index) Clock() []Finding {
	monotone := Finding{Property: HLCMonotone}
	ahead := Finding{Property: HLCBounded}
	h := x.h
	// Process all nodes in a single pass, because a separate pass for each node would miss the CPU
	// cache.
	seen := slices.Repeat([]newestSeen{{slot: none}}, len(h.nodes.values))
	raise := func(node, slot uint32, v version) {
		if seen[node].slot == none || h.compare(v, seen[node].version) > 0 {
			seen[node] = newestSeen{slot: slot, version: v}
		}
	}

	returned := x.byReturned
	applied := x.byApplied
	for _, op := range x.byInvoked {
		w := &h.ops[op]
		if !w.Kind.IsWrite() || !x.inScope(op) {
			continue
		}
		for ; len(returned) > 0 && h.ops[returned[0]].Returned < w.Invoked; returned = returned[1:] {
			if earlier := &h.ops[returned[0]]; earlier.Kind.IsWrite() {
				raise(earlier.Node, x.slot[returned[0]], earlier.Version)
			}
		}
		for ; len(applied) > 0 && h.applied[applied[0]].At < w.Invoked; applied = applied[1:] {
			held := &h.applied[applied[0]]
			raise(held.Node, x.applied[applied[0]], held.Version)
		}

		x.addCase(&monotone, op)
		newest := seen[w.Node]
		isFirstAttempt := x.writer[x.slot[op]] == op
		if newest.slot != none && isFirstAttempt && w.Version.timestamp().Compare(newest.version.timestamp()) <= 0 {
			x.addViolation(&monotone, op, newest.slot, appliedBefore, nil)
		}
		if x.o.MaxOffset > 0 && w.Outcome == OK && !slices.Contains(x.o.SkewedNodes, w.Node) {
			x.addCase(&ahead, op)
			by := w.Version.Wall - x.o.ClockStart - w.Returned
			if by > int64(x.o.MaxOffset) && x.addViolation(&ahead, op, none, "that timestamp is ahead of the true time", nil) {
				ahead.Message += " by " + formatDuration(by)
			}
		}
	}
	return []Finding{monotone, ahead}
}

// A newestSeen is the greatest version that a node has issued or applied.
type newestSeen struct {
	slot    uint32 // none if there is no such version
	version version
}

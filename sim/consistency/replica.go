package consistency

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Replicas checks the final state. Convergence: all nodes show the same. NoLostAckedWrite: for each
// acknowledged write, a node or a backup file holds it or a newer one. The same content under
// another version counts too.
func (x *Index) Replicas() []Finding {
	h := x.h
	converged, kept := Finding{Property: Convergence}, Finding{Property: NoLostAckedWrite}
	if len(h.finalNodes) == 0 {
		return []Finding{converged, kept}
	}
	newest := slices.Clone(x.base) // by key: the newest slot that is held
	for i, slot := range x.backups {
		if key := h.backups[i].Key; slot != none {
			newest[key] = max(newest[key], slot)
		}
	}
	byKey := groupBy(indices(len(h.finalVersions)), len(h.keys.values), func(i uint32) uint32 { return h.finalVersions[i].Key })
	for key, finals := range byKey {
		held := slices.Repeat([]uint32{none}, len(h.nodes.values)) // by node: the number of its final version
		for _, i := range finals {
			held[h.finalVersions[i].Node] = i
		}
		for _, end := range h.finalNodes {
			if i := held[end.Node]; i != none {
				newest[key] = max(newest[key], x.newestKept(i))
			} else {
				newest[key] = max(newest[key], x.collectedAt(uint32(key), end.Stable))
			}
		}
		x.checkLost(&kept, uint32(key), newest[key])
		if x.base[key+1] == x.base[key]+1 {
			continue // the key has no version, so the nodes cannot differ
		}
		converged.Checked++
		first := h.finalNodes[0].Node
		for _, end := range h.finalNodes {
			if a, b := x.shown(held[first]), x.shown(held[end.Node]); a != b {
				converged.addKey(fmt.Sprintf("%s shows %s of %s, %s shows %s", h.nodes.values[first], x.describeVersion(a.slot),
					h.keys.values[key], h.nodes.values[end.Node], x.describeVersion(b.slot)), x.writer[a.slot], x.writer[b.slot])
				break
			}
		}
	}
	return []Finding{converged, kept}
}

// A shownVersion is what a client sees of a key. Slot 0 means nothing.
type shownVersion struct {
	slot uint32
	hash uint64
}

func (x *Index) shown(final uint32) shownVersion {
	if final == none || x.h.finalVersions[final].Hash == 0 {
		return shownVersion{}
	}
	return shownVersion{x.finalSlots[final], x.h.finalVersions[final].Hash}
}

// newestKept returns the newest slot of the key with the content of this final version. A write
// may have got another version.
func (x *Index) newestKept(final uint32) uint32 {
	held, own := &x.h.finalVersions[final], x.finalSlots[final]
	for slot := x.base[held.Key+1] - 1; slot > x.base[held.Key]; slot-- {
		if w := x.write(slot); x.writer[slot] != none && (slot == own || held.Hash == contentHash(w.Tombstone, w.Hash)) {
			return slot
		}
	}
	return own
}

// addKey counts a key as a violation.
func (f *Finding) addKey(message string, witness ...uint32) {
	f.Violations++
	if f.Message == "" {
		f.Message = message
		f.addWitness(witness...)
	}
}

// checkLost compares the acknowledged writes of a key with the newest version held at the end.
func (x *Index) checkLost(f *Finding, key, newest uint32) {
	lost := uint32(none) // the first one acknowledged
	acked := false
	for s := x.base[key] + 1; s < x.base[key+1]; s++ {
		if x.acked[s] == never || x.o.Scope.ReplicatedOnly && x.write(s).Local {
			continue
		}
		if acked = true; s > newest && x.acked[s] < x.ackedAt(lost) {
			lost = s
		}
	}
	name, unwritten := x.h.keys.values[key], x.writer[newest] == none && newest > x.base[key]
	if acked || unwritten {
		f.Checked++
	}
	switch {
	case unwritten:
		f.addKey(fmt.Sprintf("at the end a node holds %s of %s", x.describeVersion(newest), name))
	case lost != none:
		f.addKey(fmt.Sprintf("%s, and was acknowledged, but the newest version of %s at the end is %s", x.describe(x.writer[lost]), name, x.describeVersion(newest)),
			x.writer[newest], x.writer[lost])
	}
}

// Resurrection checks NoResurrection. A delete stays visible if it was acknowledged by ConvergedAt,
// or by Grace before the read.
func (x *Index) Resurrection() Finding {
	f, h := Finding{Property: NoResurrection}, x.h
	if x.o.Grace == 0 && x.o.ConvergedAt == 0 {
		return f
	}
	for i, slot := range x.slot {
		op := &h.ops[i]
		if slot == none || op.Kind.isWrite() || !x.inScope(uint32(i)) || !x.isDeleted(x.base[op.Key], op.Invoked) {
			continue
		}
		f.Checked++
		if !op.Tombstone && op.found() && x.isDeleted(slot, op.Invoked) {
			x.addViolation(&f, uint32(i), x.deletedBy[slot], deletedBefore, nil)
		}
	}
	return f
}

// isDeleted reports whether a newer delete must be visible to a read that began at this moment.
func (x *Index) isDeleted(slot uint32, began int64) bool {
	deleted := x.ackedAt(x.deletedBy[slot])
	return x.o.Grace > 0 && deleted+int64(x.o.Grace) < began || deleted <= x.o.ConvergedAt && x.o.ConvergedAt < began
}

// A RegionAvailability counts the operations of one kind in a region, and those answered in time.
type RegionAvailability struct {
	Region          string
	Kind            Kind
	Asked, Answered uint64
}

// A Refusal counts operations that were not answered in time for the same reason.
type Refusal struct {
	Region string
	Kind   Kind
	Reason string
	Count  uint64
}

// Availability counts answers within the deadline by region and kind, and the reasons of the
// others, most frequent first. A node that was down is not asked. The finding holds if every
// operation was answered in time.
func (x *Index) Availability() ([]RegionAvailability, []Refusal, Finding) {
	h, f := x.h, Finding{Property: Availability}
	var shares []RegionAvailability
	for _, region := range h.regions.values {
		for kind := range kinds {
			shares = append(shares, RegionAvailability{Region: region, Kind: kind})
		}
	}
	counts := map[Refusal]uint64{}
	for i := range h.ops {
		op := &h.ops[i]
		if !x.inScope(uint32(i)) {
			continue
		}
		share := &shares[int(h.regionOf[op.Node])*int(kinds)+int(op.Kind)]
		share.Asked++
		f.Checked++
		if reason := x.refusal(op); reason == "" {
			share.Answered++
		} else {
			counts[Refusal{Region: share.Region, Kind: op.Kind, Reason: reason}]++
			x.addViolation(&f, uint32(i), none, "got no answer in time: "+reason, nil)
		}
	}
	refusals := slices.SortedFunc(maps.Keys(counts), func(a, b Refusal) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a.Region, b.Region), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Reason, b.Reason))
	})
	for i, refusal := range refusals {
		refusals[i].Count = counts[refusal]
	}
	return slices.DeleteFunc(shares, func(s RegionAvailability) bool { return s.Asked == 0 }), refusals, f
}

// refusal returns why op was not answered in time, or "".
func (x *Index) refusal(op *operation) string {
	switch {
	case op.Outcome == OK && (x.o.Deadline == 0 || op.Returned-op.Invoked <= int64(x.o.Deadline)):
		return ""
	case x.h.refusals.values[op.Refusal] != "":
		return x.h.refusals.values[op.Refusal]
	case op.Outcome == OK:
		return "answered after more than " + formatDuration(int64(x.o.Deadline))
	case op.Outcome == Info:
		return "no answer"
	}
	return "refused"
}

// OperationLatencies measures answered operations, by kind.
func (x *Index) OperationLatencies() (took [kinds]Histogram) {
	for i := range x.h.ops {
		if op := &x.h.ops[i]; op.Outcome == OK && x.inScope(uint32(i)) {
			took[op.Kind].Add(op.Returned - op.Invoked)
		}
	}
	return took
}

// Readiness measures for each node that was asked the time from the first operation until it answered
// one. A node that never did counts until the end of the history.
func (x *Index) Readiness() (took Histogram) {
	var end int64
	until := slices.Repeat([]Window{{never, never}}, len(x.h.regionOf)) // by node
	for i := range x.h.ops {
		op := &x.h.ops[i]
		end = max(end, op.Invoked)
		if !x.inScope(uint32(i)) {
			continue
		}
		w := &until[op.Node]
		if w.From = min(w.From, op.Invoked); op.Outcome == OK {
			w.To = min(w.To, op.Returned)
		}
	}
	for _, w := range until {
		if w.From != never {
			took.Add(max(min(w.To, end)-w.From, 0))
		}
	}
	return took
}

package gossip

import (
	"cmp"
	"maps"
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// appliedRows are rows that this node has applied, and that its version vector may not cover yet:
//
//   - a row before them is missing;
//   - or the large value of an entry is incomplete. That delays neither the rows behind it nor what
//     is sent to others.
type appliedRows struct {
	vector     store.VersionVector   // up to where all rows are applied, where that is past the version vector
	outOfOrder map[store.Origin]span // applied above a gap
	waits      []valueWait           // sorted by origin and number
	visible    []*store.Entry        // since the last settleVisible
}

// A span is a run of rows: from, exclusive, up to through.
type span struct{ from, through uint64 }

// A valueWait is a row that counts once its key shows version or a later one. The zero origin
// stands for the snapshot that this node takes.
type valueWait struct {
	origin  store.Origin
	seq     uint64
	key     store.Key
	version store.Version
}

func (a *appliedRows) find(origin store.Origin, seq uint64) (int, bool) {
	return slices.BinarySearchFunc(a.waits, seq, func(w valueWait, seq uint64) int {
		return cmp.Or(w.origin.Compare(origin), cmp.Compare(w.seq, seq))
	})
}

// awaitValue makes row seq of origin wait for en's value.
func (a *appliedRows) awaitValue(origin store.Origin, seq uint64, en *store.Entry) {
	if i, known := a.find(origin, seq); !known {
		a.waits = slices.Insert(a.waits, i, valueWait{origin, seq, en.Key, en.Version})
	}
}

// awaitSnapshotValue makes the snapshot wait for en's value.
func (a *appliedRows) awaitSnapshotValue(en *store.Entry) {
	seq := uint64(1)
	for _, w := range a.waits {
		if w.origin != (store.Origin{}) {
			break
		}
		seq = w.seq + 1
	}
	a.awaitValue(store.Origin{}, seq, en)
}

// firstWait returns the first row of origin that waits, false if there is none.
func (a *appliedRows) firstWait(origin store.Origin) (seq uint64, waits bool) {
	if i, _ := a.find(origin, 0); i < len(a.waits) && a.waits[i].origin == origin {
		return a.waits[i].seq, true
	}
	return 0, false
}

// endWaits ends the waits of origin up to row through.
func (a *appliedRows) endWaits(origin store.Origin, through uint64) {
	a.waits = slices.DeleteFunc(a.waits, func(w valueWait) bool { return w.origin == origin && w.seq <= through })
}

// countWaits returns how many rows wait for large values.
func (a *appliedRows) countWaits() int { return len(a.waits) }

// isVisible reports whether en became visible since the last settleVisible.
func (a *appliedRows) isVisible(en *store.Entry) bool { return slices.Contains(a.visible, en) }

// forget drops what was applied past the version vector, of the origins that match.
func (a *appliedRows) forget(match func(store.Origin) bool) {
	maps.DeleteFunc(a.outOfOrder, func(o store.Origin, _ span) bool { return match(o) })
	a.vector = slices.DeleteFunc(a.vector, func(m store.Dot) bool { return match(m.Origin) })
}

// forgetOutOfOrder drops the rows of origin that were applied above a gap.
func (a *appliedRows) forgetOutOfOrder(origin store.Origin) { delete(a.outOfOrder, origin) }

// pastVector returns up to where rows are applied, for the origins where that is past the version
// vector. The caller does not change it.
func (a *appliedRows) pastVector() store.VersionVector { return a.vector }

// join returns up to where the rows of origin are applied, once they are applied up to through:
// those above a gap may join on.
func (a *appliedRows) join(origin store.Origin, through uint64) uint64 {
	if s, known := a.outOfOrder[origin]; known && s.from <= through {
		delete(a.outOfOrder, origin)
		return max(through, s.through)
	}
	return through
}

// addOutOfOrder remembers one run of rows for each of up to limit origins: the run that will join
// first. To forget a run does no harm, because its rows come again in order.
func (a *appliedRows) addOutOfOrder(origin store.Origin, s span, limit int) {
	if s.through <= s.from {
		return
	}
	old, known := a.outOfOrder[origin]
	switch {
	case !known && len(a.outOfOrder) >= limit:
		return
	case known && s.from <= old.through && old.from <= s.through:
		s = span{from: min(old.from, s.from), through: max(old.through, s.through)}
	case known && old.through < s.from:
		return
	}
	a.outOfOrder[origin] = s
}

// appliedThrough returns up to which number every row of origin is applied.
func (e *Engine) appliedThrough(origin store.Origin) uint64 {
	return max(e.replica.VersionVector().At(origin), e.applied.vector.At(origin))
}

// advanceApplied notes that the rows of origin are applied up to through, and joins those above a
// gap.
func (e *Engine) advanceApplied(origin store.Origin, through uint64) {
	e.markApplied(origin, e.applied.join(origin, through))
}

// markApplied notes that every row of origin up to through is applied, and advances the version
// vector.
func (e *Engine) markApplied(origin store.Origin, through uint64) {
	e.followEpoch() // a new epoch drops rows that were applied before
	if through > e.appliedThrough(origin) {
		e.applied.vector.Set(origin, through)
	}
	e.advanceOrigin(origin)
}

// advanceOrigin advances the version vector of origin up to the first row that waits. If this node
// has reported how far it holds the origin of a member that is being removed, the vector stays.
func (e *Engine) advanceOrigin(origin store.Origin) {
	e.followEpoch() // a new epoch may discard what is applied
	if e.membership.RejectsWrites(origin.Node) {
		return
	}
	through := e.appliedThrough(origin)
	if first, waits := e.applied.firstWait(origin); waits {
		through = min(through, first-1)
	}
	if through >= e.applied.vector.At(origin) {
		e.applied.vector.Reset(origin, 0)
	}
	if old := e.replica.VersionVector().At(origin); through > old {
		e.replica.Advance(origin, through)
		e.noteMoved(origin, old, through)
	}
}

// advanceOrigins advances the version vectors that stood still while a member was being removed.
func (e *Engine) advanceOrigins() {
	for _, m := range e.applied.vector.Clone() {
		e.advanceOrigin(m.Origin)
	}
}

// awaitValues fetches the large values of f that are incomplete here, and makes the rows wait that
// need them.
func (e *Engine) awaitValues(now clock.Reading, f *LogBatch, a ApplyResult, via Via) {
	covered := e.replica.VersionVector().At(f.Origin)
	for i, row := range f.Rows {
		seq := f.From + 1 + uint64(i)
		if seq > a.Through {
			break
		}
		if seq <= covered || !a.Incomplete[row.Entry] {
			continue
		}
		e.applied.awaitValue(f.Origin, seq, f.Entries[row.Entry])
	}
	for i, en := range f.Entries {
		if a.Incomplete[i] {
			e.startDownload(now, en, via)
		}
	}
}

// discardIncomplete forgets the entries that wait for large values, and all that depends on them: a
// row without an entry can be sent to nobody. What was applied past the version vector comes again.
// A snapshot restarts.
func (e *Engine) discardIncomplete() {
	e.downloads.discardEntries()
	e.restartSnapshot()
	applied := e.applied.vector
	e.applied.vector, e.applied.waits = nil, nil
	clear(e.applied.outOfOrder)
	for _, m := range applied {
		e.stopSending(m.Origin)
		if most := e.mostHeld(m.Origin); most > e.appliedThrough(m.Origin) {
			e.noteGap(e.now, m.Origin, most, true)
		}
	}
}

// BecameVisible tells the engine that the open step makes en what its key shows.
func (e *Engine) BecameVisible(en *store.Entry) {
	if e.applied.countWaits() > 0 || !e.downloads.isEmpty() {
		e.applied.visible = append(e.applied.visible, en)
	}
}

// settleVisible ends the waits for entries that became visible.
func (e *Engine) settleVisible() {
	a := &e.applied
	for len(a.visible) > 0 {
		shown := a.visible[0]
		a.visible = a.visible[1:]
		var origins []store.Origin
		a.waits = slices.DeleteFunc(a.waits, func(w valueWait) bool {
			over := w.key == shown.Key && w.version.Compare(shown.Version) <= 0
			if over && !slices.Contains(origins, w.origin) {
				origins = append(origins, w.origin)
			}
			return over
		})
		for _, o := range origins {
			e.advanceOrigin(o)
		}
		e.endDownloads(shown)
	}
	a.visible = nil
}

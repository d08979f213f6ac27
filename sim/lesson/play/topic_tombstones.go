package play

import (
	"fmt"
	"slices"

	"hearsay/sim/consistency"
)

// A Deletion describes when the two conditions for collecting a tombstone are met. Either time can
// be after the end of the run.
type Deletion struct {
	Write      int    `json:"write"`
	MinAge     string `json:"minAge"`     // such as "10 min"
	OldEnough  Millis `json:"oldEnough"`  // when the tombstone reaches MinAge
	Everywhere Millis `json:"everywhere"` // when the last node has the deletion
}

// analyzeTombstones follows the tombstone of the first delete. The outcome is "collected" if any
// node removes it during the run, "replaced" if later writes take its place everywhere, and "kept"
// otherwise.
func (r *recorder) analyzeTombstones() {
	writes := r.out.watchedWrites()
	i := slices.IndexFunc(writes, func(write int) bool { return r.out.Operations[write].Do == consistency.Delete })
	if i < 0 {
		return
	}
	write := writes[i]
	op := r.out.Operations[write]
	made := r.out.stored(op.Node, write)
	r.note(made.At, "%s does not just erase the key “%s”. It stores a marker, “deleted at %v”, which is called a tombstone.",
		r.name(op.Node), op.Key, made.Timestamp)

	minAge := millis(r.cfg.Complete().GCMinAge)
	deletion := &Deletion{Write: write, MinAge: minAge.age(), OldEnough: made.Timestamp.Wall + minAge}
	var slowest int // the node that gets the deletion last
	firstRemoved := Millis(never)
	var lastRemoved Millis
	left := 0 // the nodes that still have the tombstone at the end
	for node := range r.out.NodeStates {
		removals, kept := r.followTombstone(node, write)
		for _, at := range removals {
			firstRemoved = min(firstRemoved, at)
			lastRemoved = max(lastRemoved, at)
		}
		if kept {
			left++
		}
		if at := r.received(node, write); at > deletion.Everywhere {
			slowest = node
			deletion.Everywhere = at
		}
	}
	r.out.Deletion = deletion

	switch {
	case firstRemoved != never:
		r.decide(lastRemoved, "The tombstone has reached %s too, and is over %s old. "+
			"No replica can bring the key “%s” back now, so the tombstones are collected.%s",
			r.name(slowest), minAge.age(), op.Key, r.describeLaterRead(lastRemoved))
	case left == 0: // a later write has replaced the tombstones
	case deletion.Everywhere == never:
		r.decide(r.out.Duration, "The deletion has not reached %s. For all that the others know, it has an older value of “%s”, "+
			"which only the tombstone would beat. They therefore keep their tombstones, however old those get.", r.name(slowest), op.Key)
	case deletion.OldEnough > r.out.Duration:
		r.decide(r.out.Duration, "The tombstone has reached every node, so the key “%s” stays deleted. "+
			"It takes up space on each of them until it is %s old.", op.Key, minAge.age())
	}

	switch {
	case firstRemoved != never:
		r.addOutcome("collected")
	case left == 0:
		r.addOutcome("replaced")
	default:
		r.addOutcome("kept")
	}
	if deletion.Everywhere != never {
		r.mergeWithoutTombstones(op.Key, deletion.Everywhere)
	}
	r.out.Costs = []Cost{
		r.costUntil("kept", "First tombstone removed after", made.At, firstRemoved),
		countCost("left", "Tombstones left at the end", left),
	}
}

// followTombstone narrates how the tombstone of a delete reaches node and is collected there. It
// returns the times at which node collected the tombstone, and whether node has the tombstone at
// the end.
func (r *recorder) followTombstone(node, write int) (removals []Millis, kept bool) {
	op := r.out.Operations[write]
	before := Entry{Write: -1}
	for _, e := range r.out.NodeStates[node].Entries {
		if e.Key != op.Key {
			continue
		}
		hadOtherWrite := before.Write >= 0 && before.Write != write
		switch {
		case e.Write == write && hadOtherWrite && node != op.Node:
			r.note(e.At, "The tombstone reaches %s. It is newer than %s, so it takes its place.", r.name(node), r.quoteWrite(before.Write))
		case e.Write < 0 && before.Write == write:
			// A node without a stable timestamp has lost the tombstone in a crash.
			if stable := r.out.readingAt(node, e.At).Stable; stable != nil {
				r.note(e.At, "%s removes its tombstone, which is old enough. Every node is known to have all writes up to at least %v.",
					r.name(node), stable)
				removals = append(removals, e.At)
			}
		}
		before = e
	}
	return removals, before.Write == write
}

// age formats a setting, which is usually a round number.
func (m Millis) age() string {
	const second, minute = 1000, 60_000
	if m >= minute {
		return fmt.Sprintf("%g min", m/minute)
	}
	if m >= second {
		return fmt.Sprintf("%g s", m/second)
	}
	return m.exact()
}

// mergeWithoutTombstones merges the replicas of key as they were just before a time, once as they
// are and once, as a what-if, without their tombstones. The outcome is "would return" if the
// what-if has a value that the real merge does not.
func (r *recorder) mergeWithoutTombstones(key string, before Millis) {
	table := &Table{
		Title:   fmt.Sprintf("The replicas of “%s” just before %v", key, before),
		Columns: []string{"Node", "With tombstones", "What if: just erased"},
		WhatIf:  "The last column merges the same replicas without their tombstones. In both columns the newest entry wins.",
	}
	describe := func(e Entry) string {
		switch {
		case e.Write < 0:
			return "no entry"
		case e.Tombstone:
			return fmt.Sprint("deleted at ", e.Timestamp)
		case e.Timestamp.Wall < 0:
			return r.quoteWrite(e.Write) + ", older"
		}
		return fmt.Sprint(r.quoteWrite(e.Write), " from ", e.Timestamp)
	}
	merge := func(a, b Entry) Entry {
		if a.Write < 0 || (b.Write >= 0 && b.Timestamp.after(a.Timestamp)) {
			return b
		}
		return a
	}

	none := Entry{Write: -1}
	merged, naive := none, none
	for node := range r.out.NodeStates {
		held := r.out.entryAt(node, key, before-millis(instant))
		erased := held
		if held.Tombstone {
			erased = none
		}
		merged = merge(merged, held)
		naive = merge(naive, erased)
		table.Rows = append(table.Rows, []string{r.name(node), describe(held), describe(erased)})
	}
	table.Result = []string{"Merged", describe(merged), describe(naive)}
	if merged.Tombstone && naive.Write >= 0 {
		r.addOutcome("would return")
		table.Result = []string{"Merged", "stays deleted", r.quoteWrite(naive.Write) + " is back"}
	}
	r.out.Table = table
}

package engine

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"hearsay/sim"
)

// The events have few distinct times and tiebreaks, so that all three criteria of the order matter.
// Each pop is followed by up to two pushes at first, and by none later.
func TestQueueOrder(t *testing.T) {
	var q queue
	var want []event
	push := func() {
		random := sim.Mix(q.pushed)
		e := event{at: time.Duration(sim.Below(random, 20)), machine: int(sim.Below(sim.Mix(random), 3))}
		q.push(&e)
		e.order = q.pushed
		want = append(want, e)
	}
	for range 200 {
		push()
	}
	for pops := uint64(0); len(want) > 0; pops++ {
		slices.SortFunc(want, func(a, b event) int {
			return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.tiebreak(), b.tiebreak()), cmp.Compare(a.order, b.order))
		})
		first := want[0]
		want = want[1:]
		got := q.pop()
		for n := sim.Below(sim.Mix(pops), 3); n > 0 && pops < 500; n-- {
			push()
		}
		if got.order != first.order {
			t.Fatalf("pop %d returns event %d at %v, want event %d at %v", pops, got.order, got.at, first.order, first.at)
		}
	}
	if e := q.peek(); e != nil {
		t.Errorf("event %d is left, want none", e.order)
	}
}

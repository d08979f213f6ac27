package engine

import (
	"cmp"
	"testing"
	"time"

	"hearsay/sim"
)

// The events have few distinct times and tiebreaks, so that all three criteria of the order matter.
func TestQueueOrder(t *testing.T) {
	var q queue
	for i := range uint64(1000) {
		random := sim.Mix(i)
		q.push(event{at: time.Duration(sim.Below(random, 20)), tiebreak: sim.Below(sim.Mix(random), 3)})
	}
	last := q.pop()
	for range 999 {
		e := q.pop()
		if cmp.Or(cmp.Compare(last.at, e.at), cmp.Compare(last.tiebreak, e.tiebreak), cmp.Compare(last.order, e.order)) >= 0 {
			t.Fatalf("%v/%d/%d came before %v/%d/%d", last.at, last.tiebreak, last.order, e.at, e.tiebreak, e.order)
		}
		last = e
	}
	if len(q.heap) != 0 {
		t.Errorf("%d events are left, want 0", len(q.heap))
	}
}

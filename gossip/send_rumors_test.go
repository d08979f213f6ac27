package gossip

import (
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

func TestRumorTableAtItsLimit(t *testing.T) {
	var table rumorTable
	add := func(n int) bool {
		rows := []BatchRow{{Timestamp: clock.Timestamp{Wall: clock.Time(n)}}}
		batch := &LogBatch{Origin: store.Origin{Node: "a1"}, From: uint64(n), Rows: rows}
		return table.Add(rumorOf(batch), batch)
	}
	const last = 4 * MaxRumors
	for n := 2; n <= last; n += 2 { // twice as many as fit
		if !add(n) {
			t.Fatalf("the new rumor %d counts as heard", n)
		}
	}
	for n := 2; n <= last; n += 2 {
		if add(n) {
			t.Fatalf("rumor %d is new twice", n)
		}
	}
	if !add(last - 1) {
		t.Error("a recent rumor that was overtaken counts as heard")
	}
	if len(table.batches) != MaxRumors || len(table.byAge) != MaxRumors {
		t.Errorf("the table has %d and %d rumors, want %d", len(table.batches), len(table.byAge), MaxRumors)
	}
}

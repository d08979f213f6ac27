package gossip

import (
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

func TestSeenBatchesAtTheirLimit(t *testing.T) {
	batch := func(wall int) *LogBatch {
		return &LogBatch{Origin: store.Origin{Node: "a1"}, Rows: []BatchRow{{Timestamp: clock.Timestamp{Wall: int64(wall)}}}}
	}
	var seen seenBatches
	const last = 4 * maxSeenBatches
	for wall := 2; wall <= last; wall += 2 { // twice as many as fit
		if !seen.Add(batch(wall)) {
			t.Fatalf("the new batch %d counts as seen", wall)
		}
	}
	for wall := 2; wall <= last; wall += 2 {
		if seen.Add(batch(wall)) {
			t.Fatalf("batch %d would be passed on twice", wall)
		}
	}
	if !seen.Add(batch(last - 1)) {
		t.Error("a recent batch that was overtaken counts as seen")
	}
	if got := len(seen.versions); got != maxSeenBatches {
		t.Errorf("the table has %d batches, want %d", got, maxSeenBatches)
	}
}

package gossip

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// exactClock accepts no timestamp before its time.
type exactClock struct{ Clock }

func (exactClock) MaxSkew() time.Duration { return 0 }

func (exactClock) IsTooFarAhead(t clock.Timestamp) bool { return t.Wall > 0 }

func TestEarlyBatchesAreBounded(t *testing.T) {
	cfg := DefaultConfig()
	for _, tt := range []struct {
		name             string
		origins, batches int // the batches of each origin
		bytes            int
		ahead            time.Duration
		want             int
	}{
		{"an origin keeps pushing", 1, 1000, 4 << 10, time.Second, 1000},
		{"it leaves room for the batches of others", 1, maxEarlyBatches, 100, time.Second, maxEarlyBatches / 2},
		{"too many origins push", maxEarlyBatches + 1, 1, 100, time.Second, maxEarlyBatches},
		{"the local clock is behind a thousand writers", 1000, 1, 4 << 10, time.Second, 1000},
		{"their batches are full", 1000, 1, cfg.MaxBatchBytes, time.Second, maxEarlyBytes/cfg.MaxBatchBytes - 1},
		{"a batch is a minute early", 1, 1, 100, time.Minute, 1},
		{"a batch is earlier still", 1, 1, 100, time.Minute + 1, 0},
	} {
		early := earlyBatches{local: exactClock{}, applied: newAppliedRows(&cfg, emptyReplica{})}
		entry := &store.Entry{Value: make([]byte, tt.bytes)}
		entry.Version.Timestamp.Wall = int64(tt.ahead)
		for i := range tt.origins * tt.batches {
			origin := store.Origin{Node: store.NodeID(fmt.Sprint(i % tt.origins))}
			batch := &LogBatch{Origin: origin, From: uint64(i / tt.origins), Rows: []BatchRow{{}}, Entries: []*store.Entry{entry}}
			early.Hold(clock.Reading{}, origin.Node, batch, batch.From)
			early.Hold(clock.Reading{}, origin.Node, batch, batch.From) // a repetition takes no room
		}
		if got := len(early.TakeDue(tt.ahead - 1)); got != 0 {
			t.Errorf("%s: %d batches are delivered too soon", tt.name, got)
		}
		if got := len(early.TakeDue(tt.ahead)); got != tt.want {
			t.Errorf("%s: %d batches are delivered, want %d", tt.name, got, tt.want)
		}
	}
}

// batchWrittenAt returns a batch of the rows after from, each with the entry of its own write.
func batchWrittenAt(from uint64, times ...time.Duration) *LogBatch {
	batch := &LogBatch{From: from}
	for i, at := range times {
		written := clock.Timestamp{Wall: int64(at)}
		batch.Rows = append(batch.Rows, BatchRow{Entry: i, Timestamp: written})
		batch.Entries = append(batch.Entries, &store.Entry{Version: store.Version{Timestamp: written}})
	}
	return batch
}

func TestOnlyWritesThatAreEarlyThemselvesAreAwaited(t *testing.T) {
	const second = time.Second
	overwritten := batchWrittenAt(0, -second)
	overwritten.Entries[0].Version.Timestamp.Wall = int64(10 * second)
	for _, tt := range []struct {
		name    string
		batch   *LogBatch
		step    time.Duration // by which the local clock is corrected afterwards
		awaited spanSet
		due     time.Duration
	}{
		{name: "the next write is early", batch: batchWrittenAt(0, 10*second), awaited: spanSet{{Through: 1}}, due: 10 * second},
		{name: "a later one is", batch: batchWrittenAt(2, 10*second), awaited: spanSet{{From: 2, Through: 3}}, due: 10 * second},
		{name: "a batch spans a long time", batch: batchWrittenAt(0, second, 9*second), awaited: spanSet{{Through: 2}}, due: second + partSpan},
		{name: "the next write is an hour early", batch: batchWrittenAt(0, time.Hour), awaited: spanSet{{Through: 1}}, due: longestHold},
		{name: "a later one is an hour early", batch: batchWrittenAt(2, time.Hour), due: never},
		{name: "only the entry is early", batch: overwritten, due: 10 * second},
		{name: "the clock is corrected", batch: batchWrittenAt(0, 10*second), step: 12 * second, due: 10 * second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			early := earlyBatches{local: exactClock{}, applied: newAppliedRows(&Config{}, emptyReplica{})}
			early.Hold(clock.Reading{}, "peer", tt.batch, tt.batch.From)
			awaited, tooFar := early.Awaited(clock.Reading{Wall: int64(tt.step)}, tt.batch.Origin)
			if !slices.Equal(awaited, tt.awaited) || tooFar != awaited.Has(1) {
				t.Errorf("the awaited rows are %v, and the first is too far ahead: %v; want %v", awaited, tooFar, tt.awaited)
			}
			if due := early.NextTick(); due != tt.due {
				t.Errorf("the batch is due after %v, want %v", due, tt.due)
			}
		})
	}
}

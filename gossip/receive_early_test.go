package gossip

import (
	"fmt"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// exactClock accepts no timestamp before its time.
type exactClock struct{ Clock }

func (exactClock) MaxSkew() time.Duration { return 0 }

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
			early.Hold(clock.Reading{}, origin.Node, batch)
			early.Hold(clock.Reading{}, origin.Node, batch) // a repetition takes no room
		}
		if got := len(early.TakeDue(tt.ahead - 1)); got != 0 {
			t.Errorf("%s: %d batches are delivered too soon", tt.name, got)
		}
		if got := len(early.TakeDue(tt.ahead)); got != tt.want {
			t.Errorf("%s: %d batches are delivered, want %d", tt.name, got, tt.want)
		}
	}
}

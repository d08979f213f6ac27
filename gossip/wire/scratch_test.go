package wire

import (
	"fmt"
	"testing"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// A Decoder lives as long as its stream, so one large frame must not leave it with large tables.
func TestDecoderFreesLargeTables(t *testing.T) {
	const many = 2000
	origin := func(i int) store.Origin { return store.Origin{Node: store.NodeID(fmt.Sprintf("node-%04d", i))} }
	entry := func(i int) *store.Entry {
		return &store.Entry{
			Key:     store.Key{Namespace: "n", Name: fmt.Sprint(i)},
			Version: store.Version{Timestamp: clock.Timestamp{Wall: 2 * many}, Origin: origin(2*i + 1)},
			Seq:     1,
			Context: store.CausalContext{Versions: []store.Version{{Timestamp: clock.Timestamp{Wall: 1}, Origin: origin(2*i + 2)}}},
		}
	}
	// Each batch has too few entries for its keys to count as a large table.
	for name, entries := range map[string]int{"rows": 1, "origins": many / 2} {
		batch := &gossip.LogBatch{Origin: origin(0)}
		for i := range entries {
			batch.Entries = append(batch.Entries, entry(i))
		}
		for i := range many {
			batch.Rows = append(batch.Rows, gossip.BatchRow{Entry: i % entries, Timestamp: clock.Timestamp{Wall: clock.Time(i + 1)}})
		}
		frame, err := NewEncoder().Append(nil, batch)
		if err != nil {
			t.Fatal(err)
		}
		d := NewDecoder()
		if _, err := d.Decode(frame[prefixLen:]); err != nil {
			t.Fatal(err)
		}
		if origins, rows := cap(d.c.Origins), cap(d.c.lastRows); origins >= many || rows >= many {
			t.Errorf("after a batch with many %s, the decoder keeps room for %d origins and %d rows", name, origins, rows)
		}
	}
}

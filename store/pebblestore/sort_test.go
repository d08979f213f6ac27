package pebblestore

import (
	"bytes"
	"testing"

	"hearsay/store"
)

func TestLargeBatchKeepsTheLastWriteOfEachKey(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	defer s.Close()
	b := s.NewBatch()
	var last [10]*store.Entry
	for i := range 2 * minSorted {
		e := ascending(i % len(last))
		last[i%len(last)] = e
		d.must(b.Put(e))
	}
	d.must(b.Commit(true), b.Close())

	restarted := d.afterCrash().open()
	defer restarted.Close()
	if restarted.commits != 1 {
		t.Errorf("the store has counted %d commits, want 1", restarted.commits)
	}
	for _, want := range last {
		got, err := restarted.Get(want.Key)
		d.must(err)
		if !bytes.Equal(got.Value, want.Value) {
			t.Errorf("%v has the value %s, want %s", want.Key, got.Value, want.Value)
		}
	}
}

func TestLargeBatchDeletesOnlyEarlierRows(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	defer s.Close()
	origin := store.Origin{Node: "fra"}
	b := s.NewBatch()
	for seq := range uint64(minSorted) {
		d.must(b.Log(origin, store.Row{Seq: seq + 1}))
	}
	d.must(b.RemoveOrigin(origin), b.Log(origin, store.Row{Seq: 1}), b.Commit(true), b.Close())
	if rows, err := s.Rows(origin, 0, minSorted); err != nil || len(rows) != 1 {
		t.Errorf("Rows returned %d rows and %v, want only the row that followed the removal", len(rows), err)
	}
}

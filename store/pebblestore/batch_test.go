package pebblestore

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/clock"
	"hearsay/store"
)

// Pebble takes cubic time for a series of nested range tombstones.
func TestRangeDeletionsDoNotOverlap(t *testing.T) {
	origin := store.Origin{Node: "a"}
	for name, deleteUpTo := range map[string]func(store.Batch, store.Row) error{
		"Trim": func(b store.Batch, row store.Row) error { return b.Trim(origin, row.Seq) },
		"Collect": func(b store.Batch, row store.Row) error {
			_, _, err := b.Collect(row.Timestamp, 10)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			options := DefaultOptions()
			options.FS = vfs.NewMem()
			s, err := Open("db", options)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()

			var previousEnd []byte
			for seq := uint64(1); seq <= 3; seq++ {
				row := store.Row{Seq: seq, Key: store.Key{Name: fmt.Sprint(seq)}, Timestamp: clock.Timestamp{Wall: clock.Time(seq)}}
				version := store.Version{Timestamp: row.Timestamp, Origin: origin}
				tombstone := &store.Entry{Key: row.Key, Version: version, Seq: seq, Tombstone: true}
				b := s.NewBatch()
				if err := errors.Join(b.Put(tombstone), b.Log(origin, row), b.Commit(false)); err != nil {
					t.Fatal(err)
				}

				b = s.NewBatch()
				if err := deleteUpTo(b, row); err != nil {
					t.Fatal(err)
				}
				start, end := deletedRange(t, b.(*batch))
				if bytes.Compare(start, previousEnd) < 0 {
					t.Errorf("range %d starts at %x, but the previous one ends at %x", seq, start, previousEnd)
				}
				previousEnd = bytes.Clone(end)
				if err := b.Commit(false); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// deletedRange returns the first range tombstone of b.
func deletedRange(t *testing.T, b *batch) (start, end []byte) {
	t.Helper()
	for reader := b.writes.Reader(); ; {
		kind, start, end, ok, err := reader.Next()
		if !ok {
			t.Fatalf("the batch deletes no range: %v", err)
		}
		if kind == pebble.InternalKeyKindRangeDelete {
			return start, end
		}
	}
}

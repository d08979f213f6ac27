package engine

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// A disk loses or changes an entry that the others may have collected, or brings back one that they
// have. The digest shows that, and the content of a peer replaces it. Large values are fetched
// again.
func TestBadDiskIsRepaired(t *testing.T) {
	tests := []struct {
		name  string
		picks func(e *store.Entry, stable clock.Timestamp) bool
		spoil func(b store.Batch, e *store.Entry) error
	}{
		{"lost below the stable timestamp", smallAndStable, func(b store.Batch, e *store.Entry) error { return b.Remove(e.Key) }},
		{"changed below the stable timestamp", smallAndStable, func(b store.Batch, e *store.Entry) error {
			c := *e
			c.Metadata = []byte("rotten")
			return b.Put(&c)
		}},
		{"a large value lost below the stable timestamp", func(e *store.Entry, stable clock.Timestamp) bool {
			return e.Manifest != nil && e.Version.Timestamp.Compare(stable) <= 0
		}, func(b store.Batch, e *store.Entry) error {
			return errors.Join(b.Remove(e.Key), b.Release(e.Manifest.Upload))
		}},
		{"back from before it was collected", smallAndStable, func(b store.Batch, e *store.Entry) error {
			c := *e
			for i := 0; c.Key == e.Key || c.Key.Bucket() != e.Key.Bucket(); i++ { // empty buckets are not checked
				c.Key.Name = fmt.Sprint("long gone ", i)
			}
			return b.Put(&c)
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(sim.Config{
				Nodes: 5, Regions: 1, For: 12 * time.Second, Settle: 60 * time.Second, Links: sim.Streams, Collection: sim.Collect, Keys: 200, SyncInterval: sim.SyncAlways,
				Faults: []sim.Fault{{ID: 1, Spec: fault.NetDup{Probability: 0.001}, At: 0, For: time.Millisecond}}, // a run with faults compares disks often
			})
			for !w.healed && w.Step() {
			}
			m := w.machines[2]
			all, err := m.readView.Entries.Scan(store.Key{}, store.Key{}, 1000)
			if err != nil {
				t.Fatal(err)
			}
			i := slices.IndexFunc(all, func(e *store.Entry) bool { return !e.Tombstone && e.Expires == 0 && tt.picks(e, m.readView.Stable) })
			if i < 0 {
				t.Fatal("the machine holds no such entry")
			}
			for m.step.open && w.Step() {
			}
			w.bitRot = true
			digest, err := m.disk.Digest()
			if err != nil {
				t.Fatal(err)
			}
			before := slices.Clone(digest)
			b := m.disk.NewBatch()
			if err := errors.Join(tt.spoil(b, all[i]), b.Commit(true), b.Close()); err != nil {
				t.Fatal(err)
			}
			b = m.disk.NewBatch()
			for i, bucket := range before { // the digest still says what was there
				err = errors.Join(err, b.SetBucket(i, bucket))
			}
			if err := errors.Join(err, b.Commit(true), b.Close()); err != nil {
				t.Fatal(err)
			}
			if large := all[i].Manifest; large != nil {
				if err := m.disk.Drop(large.Upload); err != nil {
					t.Fatal(err)
				}
			}
			w.converged = 0
			for w.Step() {
			}
			r := w.Result()
			if r.Violation != nil {
				t.Fatal(r.Violation)
			}
			if r.Stats.Count("digest_mismatch") == 0 {
				t.Error("the bad disk was not found")
			}
		})
	}
}

func smallAndStable(e *store.Entry, stable clock.Timestamp) bool {
	return e.Manifest == nil && e.Version.Timestamp.Compare(stable) <= 0
}

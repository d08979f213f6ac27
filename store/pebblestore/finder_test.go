package pebblestore

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"hearsay/store"
)

// ascending returns entries whose keys sort in the order of i.
func ascending(i int) *store.Entry { return small(fmt.Sprintf("%06d", i)) }

// putPage commits every step-th of the ascending entries in [from, to).
func (d disk) putPage(s *Store, from, to, step int) {
	d.t.Helper()
	b := s.NewBatch()
	for i := from; i < to; i += step {
		d.must(b.Put(ascending(i)))
	}
	d.must(b.Commit(true), b.Close())
}

func TestNewKeysAreFilteredInTheLastLevel(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	defer s.Close()
	d.putPage(s, 0, 200, 2)
	d.must(s.CompactAll())
	d.putPage(s, 1, 200, 2)
	if got := s.db.Metrics().Filter.Hits; got < 90 {
		t.Errorf("filters answered %d of 100 lookups of new keys, want at least 90", got)
	}
}

// While the pages of a snapshot arrive in key order, pushes write keys ahead of them. A page must
// find those in whichever level they are, or it would overwrite newer writes and count their keys
// twice in the digest.
func TestPagesFindPushedEntries(t *testing.T) {
	const pageSize, pages = 200, 9
	d := newDisk(t)
	s := d.open()
	defer func() { d.must(s.Close()) }()
	pushed := map[int]bool{}
	for page := range pages {
		first := page * pageSize
		pushes := s.NewBatch()
		// Push the first key of this page, a key inside each of the next two, and the last key of
		// those.
		for _, offset := range []int{0, pageSize + 7, 2*pageSize + 8, 3*pageSize - 1} {
			i := first + offset
			d.must(pushes.Put(ascending(i)))
			pushed[i] = true
		}
		d.must(pushes.Commit(true))
		switch page % 3 { // leave the pushes in the memtable, or move them to the last level or to L0
		case 1:
			d.must(s.CompactAll())
		case 2:
			d.must(s.db.Flush())
		}

		b := s.NewBatch()
		for i := first; i < first+pageSize; i++ {
			if _, err := b.Get(ascending(i).Key); (err == nil) != pushed[i] {
				t.Fatalf("Get of entry %d = %v, want an entry: %v", i, err, pushed[i])
			}
			d.must(b.Put(ascending(i)))
		}
		d.must(b.Commit(true), b.Close(), pushes.Close())
	}

	entries, err := s.Scan(store.Key{}, store.Key{}, 2*pages*pageSize)
	d.must(err)
	want := make([]store.Bucket, store.Buckets)
	for _, e := range entries {
		want[e.Key.Bucket()].Replace(nil, e)
	}
	restarted := d.afterCrash().open()
	defer restarted.Close()
	for i := range want {
		if restarted.digest.At(i) != want[i] {
			t.Fatalf("bucket %d of the digest after a crash is not that of the entries before it", i)
		}
	}
}

func TestDamagedEntryIsNotMistakenForANewKey(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	e := small("k")
	d.put(s, e)
	d.must(s.CompactAll())
	levels, err := s.db.SSTables(pebble.WithKeyRangeFilter(namespaceSpan(e.Key.Namespace).bounds()))
	d.must(err, s.Close())

	var reported error
	opt := d.options()
	opt.Corrupt = func(err error) { reported = err }
	s, err = Open(testDir, opt)
	d.must(err)
	defer s.Close()
	path := d.PathJoin(testDir, slices.Concat(levels...)[0].BackingSSTNum.String()+".sst")
	table, err := d.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	d.must(err)
	_, err = table.WriteAt([]byte("damage"), 0)
	d.must(err, table.Close())

	b := s.NewBatch()
	defer b.Close()
	for range 2 { // the batch must not remember the failed lookup as an absent key
		if err := b.Put(e); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("Put = %v, want ErrCorrupt", err)
		}
		if reported == nil {
			t.Error("Options.Corrupt was not called")
		}
	}
}

func TestUncommittedBatchLeavesNoIterator(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	d.putPage(s, 0, 10, 1)
	d.must(s.CompactAll())
	b := s.NewBatch()
	d.must(b.Put(ascending(1)), b.Close())
	if s.finder.iter != nil {
		t.Error("the iterator is open after its batch was closed")
	}

	// Pebble fails to close if an iterator is open, so the store must close that of an open batch.
	b = s.NewBatch()
	d.must(b.Put(ascending(1)), s.Close(), b.Close())
}

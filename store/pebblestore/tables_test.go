package pebblestore

import (
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// By default, Pebble writes its oldest format.
func TestStoreHasThePinnedFormat(t *testing.T) {
	opt := DefaultOptions()
	opt.FS = vfs.NewMem()
	s, err := Open("data", opt)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	desc, err := pebble.Peek("data", opt.FS)
	if err != nil {
		t.Fatal(err)
	}
	if want := pebble.FormatValueSeparation; desc.FormatMajorVersion != want {
		t.Errorf("the store has format %v, want %v", desc.FormatMajorVersion, want)
	}
}

// By default, Pebble writes tables without filters, so that each missing key costs a read.
func TestEveryLevelHasBloomFilters(t *testing.T) {
	opt := DefaultOptions()
	opt.FS = vfs.NewMem()
	p := opt.pebble(nil, nil)
	p.EnsureDefaults()
	for i := range p.Levels {
		if got := p.Levels[i].FilterPolicy.Name(); !strings.Contains(strings.ToLower(got), "bloom") {
			t.Errorf("tables of level %d have the filter %q, want a bloom filter", i, got)
		}
	}
}

func TestAscendingEntriesDoNotOverlapOlderOnes(t *testing.T) {
	d := newDisk(t)
	s := d.open()
	defer s.Close()
	d.putPage(s, 0, 100, 1)
	d.must(s.CompactAll())
	tablesOfFirstPage := func() (numbers []uint64) {
		levels, err := s.db.SSTables(pebble.WithKeyRangeFilter(entryKey(ascending(0).Key), entryKey(ascending(99).Key)))
		d.must(err)
		for _, table := range slices.Concat(levels...) {
			numbers = append(numbers, uint64(table.FileNum))
		}
		return numbers
	}
	before := tablesOfFirstPage()
	d.putPage(s, 100, 200, 1)
	d.must(s.db.Flush())
	if after := tablesOfFirstPage(); !slices.Equal(after, before) {
		t.Errorf("the tables %v cover the first page after the second was flushed, want only %v as before", after, before)
	}
}

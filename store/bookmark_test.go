package store_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/store"
)

// write returns the entry that node wrote as number seq at time wall, for a client with bookmark b.
func write(node string, seq uint64, wall int64, b store.Bookmark) *store.Entry {
	return &store.Entry{Version: version(wall, 0, node, 1, 1), Seq: seq, Bookmark: b}
}

func TestBookmarkIsBounded(t *testing.T) {
	var b store.Bookmark
	for i := range int64(store.MaxDots) {
		b = b.WithEntry(write(fmt.Sprintf("%02d", i), 1, 100+i, store.Bookmark{}))
	}
	if len(b.Dots) != store.MaxDots || !b.Through.IsZero() {
		t.Fatalf("%d origins: got %d dots and Through %v, want all dots and a zero Through", store.MaxDots, len(b.Dots), b.Through)
	}
	more := b.WithEntry(write("one more", 7, 200, store.Bookmark{}))
	if len(more.Dots) != store.MaxDots || more.Through != wall(100) {
		t.Errorf("one origin too many: got %d dots and Through %v, want %d and %v",
			len(more.Dots), more.Through, store.MaxDots, wall(100))
	}
	// A dot that has the same timestamp as the oldest one is dropped too.
	sameTime := b.WithEntry(write("same time", 1, 100, store.Bookmark{}))
	if len(sameTime.Dots) != store.MaxDots-1 || sameTime.Through != wall(100) {
		t.Errorf("two oldest dots: got %d dots and Through %v, want %d and %v",
			len(sameTime.Dots), sameTime.Through, store.MaxDots-1, wall(100))
	}
}

func TestBookmarkAbove(t *testing.T) {
	b := store.Bookmark{Through: wall(10)}.WithEntry(write("a", 1, 20, store.Bookmark{})).WithEntry(write("b", 1, 30, store.Bookmark{}))
	for _, tt := range []struct {
		stable      int64
		wantThrough clock.Timestamp
		wantDots    int
		wantStable  clock.Timestamp
	}{
		{9, wall(10), 2, clock.Timestamp{}},
		{10, clock.Timestamp{}, 2, wall(10)},
		{20, clock.Timestamp{}, 1, wall(20)},
		{29, clock.Timestamp{}, 1, wall(20)},
		{30, clock.Timestamp{}, 0, wall(30)},
	} {
		got := b.Above(wall(tt.stable), func(store.SeenWrite) bool { return true })
		if got.Through != tt.wantThrough || len(got.Dots) != tt.wantDots || got.Stable != tt.wantStable {
			t.Errorf("Above(%d) = %+v, want %d dots, Through %v and Stable %v", tt.stable, got, tt.wantDots, tt.wantThrough, tt.wantStable)
		}
		next := write("c", 1, 40, got.WithoutOrigin(version(40, 0, "c", 1, 1).Origin))
		if reader := (store.Bookmark{}).WithEntry(next); reader.Stable != tt.wantStable {
			t.Errorf("Above(%d): a reader of the client's next write has Stable %v, want %v", tt.stable, reader.Stable, tt.wantStable)
		}
	}
	if len(b.Dots) != 2 {
		t.Errorf("Above changed the bookmark to %+v", b)
	}
}

func TestBookmarkAboveKeepsUnreplicatedWrites(t *testing.T) {
	b := store.Bookmark{}.WithEntry(write("discarded", 5, 20, store.Bookmark{})).WithEntry(write("kept", 5, 20, store.Bookmark{}))
	got := b.Above(wall(20), func(s store.SeenWrite) bool { return s.Origin.Node == "kept" })
	if len(got.Dots) != 1 || got.Dots[0].Origin.Node != "discarded" {
		t.Errorf("Above = %+v, want only the discarded write", got)
	}
}

func TestBookmarkMaxTimestamp(t *testing.T) {
	b := store.Bookmark{Through: wall(10)}
	if got := b.MaxTimestamp(); got != wall(10) {
		t.Errorf("MaxTimestamp without dots = %v, want Through, 10", got)
	}
	b = b.WithEntry(write("b", 1, 30, store.Bookmark{})).WithEntry(write("c", 1, 20, store.Bookmark{}))
	if got := b.MaxTimestamp(); got != wall(30) {
		t.Errorf("MaxTimestamp = %v, want that of the newest write, 30", got)
	}
}

// Each client has both a bookmark and the exact set of writes that it has seen. A version vector
// that covers the bookmark must also cover the set, except for the writes that the bookmark's
// timestamps summarize.
func TestBookmarkAgainstSets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type written struct {
			e    *store.Entry
			past map[store.Dot]bool
		}
		type client struct {
			bookmark store.Bookmark
			past     map[store.Dot]bool
		}
		nodes := make([]string, 40) // more than MaxDots
		for i := range nodes {
			nodes[i] = fmt.Sprintf("%02d", i)
		}
		nodes = nodes[:rapid.SampledFrom([]int{2, 4, 40}).Draw(t, "nodes")]
		clients := make([]client, 3)
		for i := range clients {
			clients[i].past = map[store.Dot]bool{}
		}

		var all []written
		seqs := map[string]uint64{}
		for i := range int64(rapid.IntRange(1, 80).Draw(t, "operations")) {
			c := &clients[rapid.IntRange(0, 2).Draw(t, "client")]
			if len(all) > 0 && rapid.Bool().Draw(t, "reads") {
				w := all[rapid.IntRange(0, len(all)-1).Draw(t, "what")]
				c.bookmark = c.bookmark.WithEntry(w.e)
				maps.Copy(c.past, w.past)
				continue
			}
			node := rapid.SampledFrom(nodes).Draw(t, "node")
			seqs[node]++
			e := write(node, seqs[node], 100+i, store.Bookmark{})
			e.Bookmark = c.bookmark.WithoutOrigin(e.Version.Origin)
			c.past[store.Dot{Origin: e.Version.Origin, Seq: e.Seq}] = true
			c.bookmark = c.bookmark.WithEntry(e)
			all = append(all, written{e, maps.Clone(c.past)})
		}

		byOrigin := func(s, u store.SeenWrite) int { return s.Origin.Compare(u.Origin) }
		for _, c := range clients {
			if len(c.bookmark.Dots) > store.MaxDots || !slices.IsSortedFunc(c.bookmark.Dots, byOrigin) {
				t.Fatalf("dots %v are too many, or not sorted", c.bookmark.Dots)
			}
			covered := store.VersionVector{}
			for _, s := range c.bookmark.Dots {
				covered.Set(s.Origin, s.Seq)
			}
			for _, w := range all {
				d := store.Dot{Origin: w.e.Version.Origin, Seq: w.e.Seq}
				in := covered.At(d.Origin) >= d.Seq || w.e.Version.Timestamp.Compare(c.bookmark.Through) <= 0
				if c.past[d] && !in {
					t.Fatalf("%+v lacks %v, which its client saw", c.bookmark, d)
				}
			}
			for _, s := range c.bookmark.Dots {
				if !c.past[s.Dot] {
					t.Fatalf("%+v has %v, which its client did not see", c.bookmark, s.Dot)
				}
			}
		}
	})
}

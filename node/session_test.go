package node_test

import (
	"errors"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
)

// bookmarkOf returns the bookmark of a client that has seen write seq of id, made at s.
func bookmarkOf(id store.NodeID, seq uint64, s int64) store.Bookmark {
	return store.Bookmark{}.WithWrite(store.Version{Timestamp: timestamp(s), Origin: origin(id)}, seq)
}

// bookmarkOfFirst returns the bookmark of a client that has seen the first write of an origin of id
// that began at s.
func bookmarkOfFirst(id store.NodeID, s int64) store.Bookmark {
	o := store.Origin{Node: id, Incarnation: store.Incarnation{Start: timestamp(s)}}
	return store.Bookmark{}.WithWrite(store.Version{Timestamp: timestamp(s), Origin: o}, 1)
}

// epochWithRemovals returns an epoch that removed d and e. All origins of d up to second 5 were
// garbage collected, and writes 1, 2, 5 and 6 of e were kept.
func epochWithRemovals() membership.Epoch {
	kept := []membership.SeqRange{{Origin: origin("e"), Through: 2}, {Origin: origin("e"), From: 4, Through: 6}}
	return membership.Epoch{Number: 2, Removed: []membership.Removed{
		{Node: "d", Epoch: 2, Resolved: timestamp(5)},
		{Node: "e", Epoch: 2, Ranges: kept},
	}}
}

// A bookmark keeps discarded writes even below the stable timestamp. A node that does not know that
// it was removed still serves those writes, so its clients would read backwards on other nodes.
func TestShortenBookmark(t *testing.T) {
	view := &node.ReadView{
		Vector:   store.VersionVector{{Origin: origin("a"), Seq: 5}, {Origin: origin("e"), Seq: 6}},
		Resolved: timestamp(10), Stable: timestamp(7), Epoch: epochWithRemovals(),
	}
	tests := []struct {
		name string
		b    store.Bookmark
		kept int
	}{
		{"a stable write is dropped", bookmarkOf("a", 5, 7), 0},
		{"a write above the stable timestamp stays", bookmarkOf("a", 5, 8), 1},
		{"a write beyond the end of its log stays", bookmarkOf("a", 6, 7), 1},
		{"a write of a collected origin is dropped", bookmarkOf("c", 1, 7), 0},
		{"a write of a removed node's collected origin is dropped", bookmarkOfFirst("d", 5), 0},
		{"a write of a discarded origin stays", bookmarkOfFirst("d", 6), 1},
		{"a write before a discarded one is dropped", bookmarkOf("e", 2, 6), 0},
		{"a discarded write stays", bookmarkOf("e", 3, 6), 1},
		{"a write after a discarded one stays", bookmarkOf("e", 5, 6), 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := view.ShortenBookmark(tt.b)
			if len(got.Dots) != tt.kept {
				t.Errorf("ShortenBookmark = %+v, want %d dots", got, tt.kept)
			}
			if dropped := tt.kept == 0; got.Stable.IsZero() == dropped {
				t.Errorf("ShortenBookmark = %+v, want Stable set exactly if the dot was dropped", got)
			}
		})
	}
}

func TestCheckBookmark(t *testing.T) {
	view := &node.ReadView{
		Vector:   store.VersionVector{{Origin: origin("a"), Seq: 5}, {Origin: origin("b"), Seq: 3}, {Origin: origin("e"), Seq: 6}},
		Resolved: timestamp(10),
		Stable:   timestamp(7),
		MaxSkew:  500 * time.Millisecond,
		Epoch:    epochWithRemovals(),
	}
	tests := []struct {
		name string
		b    store.Bookmark
		want error
	}{
		{"an empty bookmark", store.Bookmark{}, nil},
		{"the node's last write of an origin", bookmarkOf("a", 5, 12), nil},
		{"an earlier write", bookmarkOf("a", 4, 9), nil},
		{"a write that has not arrived", bookmarkOf("a", 6, 12), node.ErrBookmarkBehind},
		{"one of two writes has arrived", bookmarkOf("a", 5, 12).Merge(bookmarkOf("b", 4, 13)), node.ErrBookmarkBehind},
		{"both writes have arrived", bookmarkOf("a", 5, 12).Merge(bookmarkOf("b", 3, 13)), nil},
		{"an origin that is not known here yet", bookmarkOf("c", 1, 12), node.ErrBookmarkBehind},

		{"Through at the resolved timestamp", store.Bookmark{Through: timestamp(10)}, nil},
		{"Through above the resolved timestamp", store.Bookmark{Through: timestamp(10).Next()}, node.ErrBookmarkSummarized},
		{"Stable at the resolved timestamp", store.Bookmark{Stable: timestamp(10)}, nil},
		{"Stable above the resolved timestamp", store.Bookmark{Stable: timestamp(10).Next()}, node.ErrBookmarkBehind},

		{"a missing write at the resolved timestamp", bookmarkOf("a", 6, 10), node.ErrBookmarkLost},
		{"a missing write at the stable timestamp", bookmarkOf("a", 6, 7), node.ErrBookmarkLost},
		{"an unknown origin below the resolved timestamp", bookmarkOf("c", 1, 8), node.ErrBookmarkLost},
		{"a collected origin", bookmarkOf("c", 1, 7), nil},
		{"a collected origin of a removed node", bookmarkOfFirst("d", 5), nil},
		{"a discarded origin", bookmarkOfFirst("d", 6), node.ErrBookmarkLost},
		{"a write before a discarded one", bookmarkOf("e", 2, 6), nil},
		{"a discarded write", bookmarkOf("e", 3, 6), node.ErrBookmarkLost},
		{"a write after a discarded one", bookmarkOf("e", 5, 6), node.ErrBookmarkLost},
		{"an unresolved write after a discarded one", bookmarkOf("e", 5, 12), node.ErrBookmarkLost},
		{"a lost write, then one that has not arrived", bookmarkOf("a", 6, 9).Merge(bookmarkOf("b", 4, 12)), node.ErrBookmarkLost},
		{"a write that has not arrived, then a lost one", bookmarkOf("a", 6, 12).Merge(bookmarkOf("b", 4, 9)), node.ErrBookmarkLost},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if err := view.CheckBookmark(tt.b); !errors.Is(err, tt.want) {
				t.Errorf("CheckBookmark = %v, want %v", err, tt.want)
			}
		})
	}
}

// A node without a resolved timestamp cannot tell whether it has the older writes that bookmarks
// omit.
func TestNewMemberServesNoBookmark(t *testing.T) {
	view := &node.ReadView{Vector: store.VersionVector{{Origin: origin("a"), Seq: 5}}, MaxSkew: time.Second}
	if err := view.CheckBookmark(bookmarkOf("a", 5, 12)); !errors.Is(err, node.ErrBookmarkBehind) {
		t.Errorf("CheckBookmark without a resolved timestamp = %v, want %v", err, node.ErrBookmarkBehind)
	}
	if err := view.CheckBookmark(store.Bookmark{}); err != nil {
		t.Errorf("CheckBookmark of an empty bookmark = %v, want nil", err)
	}
}

// A write wins over the writes that its client saw elsewhere, even if this node lacks them.
func TestWriteIsAboveItsBookmark(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	justAhead := clock.Timestamp{Wall: timestamp(20).Wall + 9}
	bookmark := bookmarkOf("b", 7, 20).WithWrite(store.Version{Timestamp: justAhead, Origin: origin("c")}, 1)
	w := put("k", "v")
	w.Bookmark = bookmark
	out := write(t, n, at(20), w)
	reply := out.Replies[0]
	if reply.Version.Timestamp.Compare(bookmark.MaxTimestamp()) <= 0 {
		t.Errorf("the write has the timestamp %v, want it above the bookmark's %v", reply.Version.Timestamp, bookmark.MaxTimestamp())
	}
	e, err := out.ReadView.Entries.Get(key("k"))
	if err != nil || !e.Bookmark.Equal(bookmark) {
		t.Errorf("entry says that its writer had seen %+v (%v), want %+v", e.Bookmark, err, bookmark)
	}
	// The origin's own earlier writes are left out.
	w.Bookmark = bookmark.WithWrite(reply.Version, reply.Seq)
	out = write(t, n, at(21), w)
	if e, err = out.ReadView.Entries.Get(key("k")); err != nil || !e.Bookmark.Equal(bookmark) {
		t.Errorf("second entry says that its writer had seen %+v (%v), want %+v", e.Bookmark, err, bookmark)
	}
	if got, want := out.Replies[0].Seq, uint64(2); got != want {
		t.Errorf("reply names write %d, want %d", got, want)
	}
}

// A read adds the entry and its writer's bookmark. A tombstone counts too, and every entry that a
// list passes over.
func TestTrackReads(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	w := put("k", "v")
	w.Bookmark = bookmarkOf("b", 7, 1)
	first := write(t, n, at(2), w).Replies[0]
	gone := put("gone", "")
	gone.Delete = true
	out := write(t, n, at(3), gone)
	second := out.Replies[0]

	read := func(name string) store.Bookmark {
		view := *out.ReadView
		tracker := &node.ReadTracker{Snapshot: view.Entries}
		view.Entries = tracker
		value(t, at(4), &view, name)
		return tracker.Bookmark
	}
	if got, want := read("k"), w.Bookmark.WithWrite(first.Version, first.Seq); !got.Equal(want) {
		t.Errorf("a reader of k has seen %+v, want %+v", got, want)
	}
	if got, want := read("gone"), (store.Bookmark{}).WithWrite(second.Version, second.Seq); !got.Equal(want) {
		t.Errorf("a reader of a deleted key has seen %+v, want %+v", got, want)
	}
	if got := read("never"); !got.IsZero() {
		t.Errorf("a reader of a key that never existed has seen %+v, want nothing", got)
	}
	view := *out.ReadView
	tracker := &node.ReadTracker{Snapshot: view.Entries, Bookmark: bookmarkOf("c", 1, 1)}
	view.Entries = tracker
	if _, _, err := node.Scan(at(4), &view, store.Key{}, store.Key{}, 10); err != nil {
		t.Fatal(err)
	}
	want := w.Bookmark.WithWrite(second.Version, second.Seq).Merge(bookmarkOf("c", 1, 1))
	if got := tracker.Bookmark; !got.Equal(want) {
		t.Errorf("a client that lists has seen %+v, want %+v", got, want)
	}
}

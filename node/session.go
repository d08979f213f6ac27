package node

import (
	"errors"
	"fmt"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A client that passes its bookmark along sees its own writes and never goes back in time, whichever
// node it asks (SessionOrder).

var (
	// ErrBookmarkBehind refuses a bookmark that names writes which have not arrived yet.
	ErrBookmarkBehind = errors.New("node: behind the bookmark")
	// ErrBookmarkAhead refuses a bookmark that is too far ahead of this machine's clock: one of two clocks
	// is wrong.
	ErrBookmarkAhead = errors.New("node: bookmark is ahead of this machine's clock by more than the maximum skew")
	// ErrBookmarkLost refuses a bookmark that may name a write which only a removed node had, or that
	// was issued before a recovery. The client has to go on without a bookmark.
	ErrBookmarkLost = errors.New("node: bookmark lost")
)

// CheckBookmark returns nil if reads of f at now show all that the client with the bookmark b has
// seen. Otherwise it returns ErrBookmarkBehind, ErrBookmarkAhead or ErrBookmarkLost.
func (f *ReadView) CheckBookmark(now clock.Reading, b store.Bookmark) error {
	if err := checkAhead(now, b, f.MaxSkew); err != nil {
		return err
	}
	if b.IsZero() {
		return nil
	}
	if b.Stable.Compare(f.Epoch.Recovery.Timestamp) < 0 {
		return fmt.Errorf("%w: it was issued before the cluster was recovered", ErrBookmarkLost)
	}
	for _, through := range [...]clock.Timestamp{b.Through, b.Stable} {
		if f.Resolved.IsZero() || f.Resolved.Compare(through) < 0 {
			return fmt.Errorf("%w: writes up to %v may still be missing here", ErrBookmarkBehind, through)
		}
	}
	var behind error
	for _, s := range b.Dots {
		switch held := f.Vector.At(s.Origin); {
		case f.Epoch.DiscardsAny(s.Origin, s.Seq):
			return fmt.Errorf("%w: it names write %d of %v, whose node was removed before others held all of that", ErrBookmarkLost, s.Seq, s.Origin)
		case held >= s.Seq:
		case s.Timestamp.Compare(f.Resolved) > 0:
			behind = fmt.Errorf("%w: of %v it holds %d of %d writes", ErrBookmarkBehind, s.Origin, held, s.Seq)
		case held == 0 && s.Timestamp.Compare(f.Stable) <= 0:
			// The origin was removed, because every member has all of its writes.
		default:
			// Nothing up to the resolved timestamp is missing here, so there is no such write.
			return fmt.Errorf("%w: %v ended with write %d, before %d", ErrBookmarkLost, s.Origin, held, s.Seq)
		}
	}
	return behind
}

// ShortenBookmark returns b, which f serves, without the writes at or below f's stable timestamp. Every node
// that has resolved that timestamp serves them.
func (f *ReadView) ShortenBookmark(b store.Bookmark) store.Bookmark {
	return f.markRecovered(b.Above(f.Stable, counting(f.Vector, &f.Epoch)))
}

// markRecovered marks b as issued after the cluster's last recovery. The old cluster's bookmarks lack
// the mark, because its stable timestamp had not reached that of the recovery.
func (f *ReadView) markRecovered(b store.Bookmark) store.Bookmark {
	b.Stable = clock.Later(b.Stable, f.Epoch.Recovery.Timestamp)
	return b
}

// counting returns a function that reports whether a write at or below the stable timestamp counts: it
// is held here, or its origin was removed. A client may have seen one that does not count at a
// removed node.
func counting(vector store.VersionVector, e *membership.Epoch) func(store.SeenWrite) bool {
	return func(s store.SeenWrite) bool {
		held := vector.At(s.Origin)
		return (held >= s.Seq || held == 0) && !e.DiscardsAny(s.Origin, s.Seq)
	}
}

func checkAhead(now clock.Reading, b store.Bookmark, maxSkew time.Duration) error {
	if ahead := now.Ahead(b.MaxTimestamp()); ahead > maxSkew {
		return fmt.Errorf("%w: by %v", ErrBookmarkAhead, ahead)
	}
	return nil
}

// TrackReads returns f for a client with this bookmark, and the tracker of its reads. A key without an
// entry may have had a tombstone that was collected. So the reader has seen everything up to the
// stable timestamp, and a node that has not resolved that does not serve the new bookmark.
func (f *ReadView) TrackReads(bookmark store.Bookmark) (*ReadView, *ReadTracker) {
	bookmark.Stable = clock.Later(bookmark.Stable, f.Stable)
	tracker := &ReadTracker{Snapshot: f.Entries, Bookmark: f.markRecovered(bookmark)}
	tracked := *f
	tracked.Entries = tracker
	return &tracked, tracker
}

// A ReadTracker is a snapshot that adds each read to the bookmark of its client.
type ReadTracker struct {
	store.Snapshot
	// Bookmark begins as the client's.
	Bookmark store.Bookmark
}

// Get implements store.Reader. A tombstone counts as read too.
func (w *ReadTracker) Get(key store.Key) (*store.Entry, error) {
	e, err := w.Snapshot.Get(key)
	if err == nil {
		w.Bookmark = w.Bookmark.WithEntry(e)
	}
	return e, err
}

// Scan implements store.Reader.
func (w *ReadTracker) Scan(start, end store.Key, limit int) ([]*store.Entry, error) {
	entries, err := w.Snapshot.Scan(start, end, limit)
	for _, e := range entries {
		if e.Seq > 0 { // else it stands for a key that a profile hides
			w.Bookmark = w.Bookmark.WithEntry(e)
		}
	}
	return entries, err
}

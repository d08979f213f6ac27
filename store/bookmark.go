package store

import (
	"slices"

	"hearsay/clock"
)

// MaxDots is the maximum length of Bookmark.Dots. Beyond it, the oldest dots are summarized by
// Bookmark.Through.
const MaxDots = 32

// A Bookmark records the writes that a client has seen: its own writes, the writes it has read, and
// the writes that their authors had seen. The client sends it with each request, so that any node
// can tell whether it is recent enough to respond. A Bookmark is immutable.
type Bookmark struct {
	// Through summarizes the writes that did not fit into Dots: every write at or below this
	// timestamp counts as seen. It is zero if Dots is complete.
	Through clock.Timestamp
	// Stable stands in for the writes that were dropped from the bookmark because all members had them
	// (see Above). It is the greatest of their timestamps, so a node has them all if its resolved
	// timestamp is at least Stable.
	Stable clock.Timestamp
	// Dots lists the newest seen write of each origin, sorted by origin. It has at most MaxDots
	// elements, and their timestamps are all greater than Through.
	Dots []SeenWrite
}

// A SeenWrite is a write that a client has seen. It implies all earlier writes of the same origin.
type SeenWrite struct {
	Dot
	Timestamp clock.Timestamp
}

// WithEntry returns the bookmark of a client that had b and then read e.
func (b Bookmark) WithEntry(e *Entry) Bookmark {
	return b.Merge(e.Bookmark).WithWrite(e.Version, e.Seq)
}

// WithWrite returns b extended by the write with version v and sequence number seq.
func (b Bookmark) WithWrite(v Version, seq uint64) Bookmark {
	return b.addWrite(SeenWrite{Dot: Dot{Origin: v.Origin, Seq: seq}, Timestamp: v.Timestamp}).trim()
}

// Merge returns the union of b and c.
func (b Bookmark) Merge(c Bookmark) Bookmark {
	b.Through = clock.Later(b.Through, c.Through)
	b.Stable = clock.Later(b.Stable, c.Stable)
	for _, s := range c.Dots {
		b = b.addWrite(s)
	}
	return b.trim()
}

// Above returns b without the writes that every node already has, which are those at or below the stable
// timestamp. Such a write stays in the bookmark if replicated returns false for it, for example because
// the cluster rejected it.
func (b Bookmark) Above(stable clock.Timestamp, replicated func(SeenWrite) bool) Bookmark {
	if b.Through.Compare(stable) <= 0 {
		b.Stable = clock.Later(b.Stable, b.Through)
		b.Through = clock.Timestamp{}
	}
	everywhere := func(s SeenWrite) bool { return s.Timestamp.Compare(stable) <= 0 && replicated(s) }
	for _, s := range b.Dots {
		if everywhere(s) {
			b.Stable = clock.Later(b.Stable, s.Timestamp)
		}
	}
	return b.without(everywhere)
}

// WithoutOrigin returns b without the dot of origin o. An entry written by o does not need that
// dot, because the entry itself implies all earlier writes of o.
func (b Bookmark) WithoutOrigin(o Origin) Bookmark {
	return b.without(func(s SeenWrite) bool { return s.Origin == o })
}

// MaxTimestamp returns the greatest timestamp in Through and Dots. The client's next write must get
// a greater one.
func (b Bookmark) MaxTimestamp() clock.Timestamp {
	t := b.Through
	for _, s := range b.Dots {
		t = clock.Later(t, s.Timestamp)
	}
	return t
}

// IsZero reports whether b is empty.
func (b Bookmark) IsZero() bool { return b.Through.IsZero() && b.Stable.IsZero() && len(b.Dots) == 0 }

// Equal reports whether b and c are equal.
func (b Bookmark) Equal(c Bookmark) bool {
	return b.Through == c.Through && b.Stable == c.Stable && slices.Equal(b.Dots, c.Dots)
}

// addWrite adds s to the dots. The result may exceed MaxDots, so the caller must trim it.
func (b Bookmark) addWrite(s SeenWrite) Bookmark {
	i, found := slices.BinarySearchFunc(b.Dots, s.Origin, func(s SeenWrite, o Origin) int { return s.Origin.Compare(o) })
	if found && b.Dots[i].Seq >= s.Seq {
		return b
	}
	before, after := b.Dots[:i], b.Dots[i:]
	if found {
		after = after[1:]
	}
	b.Dots = slices.Concat(before, []SeenWrite{s}, after)
	return b
}

// trim removes the dots at or below Through, which are redundant. If there are more than MaxDots, it
// first raises Through far enough to make the oldest ones redundant.
func (b Bookmark) trim() Bookmark {
	if excess := len(b.Dots) - MaxDots; excess > 0 {
		times := make([]clock.Timestamp, len(b.Dots))
		for i, dot := range b.Dots {
			times[i] = dot.Timestamp
		}
		slices.SortFunc(times, clock.Timestamp.Compare)
		b.Through = clock.Later(b.Through, times[excess-1])
	}
	return b.without(func(s SeenWrite) bool { return s.Timestamp.Compare(b.Through) <= 0 })
}

func (b Bookmark) without(drop func(SeenWrite) bool) Bookmark {
	if slices.ContainsFunc(b.Dots, drop) {
		b.Dots = slices.DeleteFunc(slices.Clone(b.Dots), drop)
	}
	if len(b.Dots) == 0 {
		b.Dots = nil
	}
	return b
}

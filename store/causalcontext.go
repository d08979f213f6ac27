package store

import (
	"slices"

	"hearsay/clock"
)

// MaxContextVersions is the maximum length of CausalContext.Versions. Beyond it, the oldest
// versions are summarized by CausalContext.MaybeThrough.
const MaxContextVersions = 16

// A CausalContext records which earlier versions of a key the writing node knew when it accepted a
// write. It distinguishes a deliberate overwrite from a conflict.
//
// A node knows the versions that it has stored or discarded as older, and transitively the versions
// that their writers knew. Every origin knows its own earlier versions, so it is enough to list the
// newest version of each origin. A CausalContext is immutable.
type CausalContext struct {
	// Through is the timestamp up to which all versions count as known. It is at least the writer's
	// resolved timestamp.
	Through clock.Timestamp
	// MaybeThrough is the greatest timestamp of a version that was dropped from Versions to save
	// space. For an unlisted version at or below it, there is no way to tell whether the writer
	// knew it. It is zero if nothing was dropped.
	MaybeThrough clock.Timestamp
	// Versions lists the newest known version of each other origin, sorted by origin. It has at
	// most MaxContextVersions elements, and their timestamps are all greater than Through.
	Versions []Version
}

// WithEntry returns c extended by e and by the versions that e's writer knew.
func (c CausalContext) WithEntry(e *Entry) CausalContext {
	var first, second versionBuffer
	c = c.merge(e.Context, first[:0])
	return c.merge(CausalContext{Versions: []Version{e.Version}}, second[:0]).clone()
}

// Merge returns the union of c and d.
func (c CausalContext) Merge(d CausalContext) CausalContext {
	var buffer versionBuffer
	return c.merge(d, buffer[:0]).clone()
}

// A versionBuffer has room for the versions of two contexts. It keeps intermediate results on the
// stack.
type versionBuffer [2 * MaxContextVersions]Version

// merge is like Merge, but the result's versions are appended to buffer.
func (c CausalContext) merge(d CausalContext, buffer []Version) CausalContext {
	return CausalContext{
		Through:      clock.Later(c.Through, d.Through),
		MaybeThrough: clock.Later(c.MaybeThrough, d.MaybeThrough),
		Versions:     mergeVersions(buffer, c.Versions, d.Versions),
	}.trim()
}

// clone returns a copy of c that shares no memory with it.
func (c CausalContext) clone() CausalContext {
	return CausalContext{Through: c.Through, MaybeThrough: c.MaybeThrough, Versions: append([]Version(nil), c.Versions...)}
}

// mergeVersions appends the greatest version of each origin in v or w to all. Both lists and the
// appended versions are sorted by origin.
func mergeVersions(all, v, w []Version) []Version {
	for len(v) > 0 && len(w) > 0 {
		switch c := v[0].Origin.Compare(w[0].Origin); {
		case c < 0:
			all = append(all, v[0])
			v = v[1:]
		case c > 0:
			all = append(all, w[0])
			w = w[1:]
		case v[0].Timestamp.Compare(w[0].Timestamp) < 0:
			all = append(all, w[0])
			v = v[1:]
			w = w[1:]
		default:
			all = append(all, v[0])
			v = v[1:]
			w = w[1:]
		}
	}
	return append(append(all, v...), w...)
}

// ForOrigin returns the context to store in a new entry written by origin o, given that o knows c
// and has the given resolved timestamp.
func (c CausalContext) ForOrigin(o Origin, resolved clock.Timestamp) CausalContext {
	c = c.clone()
	if i, ok := c.find(o); ok {
		c.Versions = slices.Delete(c.Versions, i, i+1)
	}
	c.Through = clock.Later(c.Through, resolved)
	return c.trim()
}

// Summarized returns a smaller, less precise context. It has no list of versions, and its
// MaybeThrough is at or above every version that c knows.
func (c CausalContext) Summarized() CausalContext {
	for _, v := range c.Versions {
		c.MaybeThrough = clock.Later(c.MaybeThrough, v.Timestamp)
	}
	return CausalContext{MaybeThrough: clock.Later(c.MaybeThrough, c.Through)}
}

func (c CausalContext) find(o Origin) (int, bool) {
	return slices.BinarySearchFunc(c.Versions, o, func(v Version, o Origin) int { return v.Origin.Compare(o) })
}

// trim removes the versions at or below Through, which are redundant. If more than
// MaxContextVersions remain, it also removes the oldest and raises MaybeThrough to the newest of
// those. It modifies c.Versions in place.
func (c CausalContext) trim() CausalContext {
	c.Versions = slices.DeleteFunc(c.Versions, c.summarizes)
	for len(c.Versions) > MaxContextVersions {
		oldest := slices.MinFunc(c.Versions, Version.Compare)
		c.MaybeThrough = clock.Later(c.MaybeThrough, oldest.Timestamp)
		c.Versions = slices.DeleteFunc(c.Versions, func(v Version) bool { return v == oldest })
	}
	if c.MaybeThrough.Compare(c.Through) <= 0 {
		c.MaybeThrough = clock.Timestamp{}
	}
	if len(c.Versions) == 0 {
		c.Versions = nil
	}
	return c
}

// summarizes reports whether v counts as known because it is at or below Through.
func (c CausalContext) summarizes(v Version) bool { return v.Timestamp.Compare(c.Through) <= 0 }

// Includes reports whether v certainly counts as known.
func (c CausalContext) Includes(v Version) bool {
	if c.summarizes(v) {
		return true
	}
	i, ok := c.find(v.Origin)
	return ok && v.Compare(c.Versions[i]) <= 0
}

// IsZero reports whether c is empty.
func (c CausalContext) IsZero() bool {
	return c.Through.IsZero() && c.MaybeThrough.IsZero() && len(c.Versions) == 0
}

// Equal reports whether c and d are equal.
func (c CausalContext) Equal(d CausalContext) bool {
	return c.Through == d.Through && c.MaybeThrough == d.MaybeThrough && slices.Equal(c.Versions, d.Versions)
}

// Saw reports whether the writer of e knew v, an older version of the same key. If sure is false,
// the context was truncated and the answer is unknown.
//
// A version at or below Context.Through counts as known even if the writer never stored it. Through
// is the resolved timestamp of this or an earlier writer, which knew v or a version that had
// already replaced v. If v lost in a conflict, it lost to that version and not to e.
func (e *Entry) Saw(v Version) (saw, sure bool) {
	if v.Origin == e.Version.Origin || e.Context.Includes(v) {
		return true, true
	}
	return false, v.Timestamp.Compare(e.Context.MaybeThrough) > 0
}

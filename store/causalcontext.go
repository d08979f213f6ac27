package store

import (
	"slices"

	"hearsay/clock"
)

// MaxContextVersions bounds CausalContext.Versions.
const MaxContextVersions = 16

// A CausalContext says which earlier versions of the key an entry's origin knew
// at the write. It knew those that it had held or rejected, and those known to
// their origins. Each origin knew its own earlier versions, so one for each is
// enough. It is immutable.
type CausalContext struct {
	// Through is the timestamp up to which all versions count as known. It is
	// at least the origin's resolved timestamp.
	Through clock.Timestamp
	// MaybeThrough is the timestamp up to which unlisted versions may have been
	// known. Zero if there are none.
	MaybeThrough clock.Timestamp
	// Versions has the greatest known version of other origins, sorted by
	// origin, at most MaxContextVersions, all above Through.
	Versions []Version
}

// WithEntry returns c after e became known.
func (c CausalContext) WithEntry(e *Entry) CausalContext {
	return c.Merge(e.Context).Merge(CausalContext{Versions: []Version{e.Version}})
}

// Merge returns the union of c and d.
func (c CausalContext) Merge(d CausalContext) CausalContext {
	c.Through, c.MaybeThrough = clock.Later(c.Through, d.Through), clock.Later(c.MaybeThrough, d.MaybeThrough)
	c.Versions = mergeVersions(c.Versions, d.Versions)
	return c.trim()
}

// mergeVersions returns the greatest version of each origin. V, w and the
// result are sorted by origin.
func mergeVersions(v, w []Version) []Version {
	switch {
	case len(v) == 0:
		return w
	case len(w) == 0:
		return v
	}
	all := make([]Version, 0, len(v)+len(w))
	for len(v) > 0 && len(w) > 0 {
		switch c := v[0].Origin.Compare(w[0].Origin); {
		case c < 0:
			all, v = append(all, v[0]), v[1:]
		case c > 0:
			all, w = append(all, w[0]), w[1:]
		case v[0].Compare(w[0]) < 0:
			v = v[1:]
		default:
			w = w[1:]
		}
	}
	return append(append(all, v...), w...)
}

// ForOrigin returns the context for an entry that origin o writes, when o knows
// c and has that resolved timestamp.
func (c CausalContext) ForOrigin(o Origin, resolved clock.Timestamp) CausalContext {
	if i, ok := c.find(o); ok {
		c.Versions = slices.Delete(slices.Clone(c.Versions), i, i+1)
	}
	c.Through = clock.Later(c.Through, resolved)
	return c.trim()
}

// Summarized returns c without its list: those versions are only maybe known.
func (c CausalContext) Summarized() CausalContext {
	for _, v := range c.Versions {
		c.MaybeThrough = clock.Later(c.MaybeThrough, v.Timestamp)
	}
	return CausalContext{MaybeThrough: clock.Later(c.MaybeThrough, c.Through)}
}

func (c CausalContext) find(o Origin) (int, bool) {
	return slices.BinarySearchFunc(c.Versions, o, func(v Version, o Origin) int { return v.Origin.Compare(o) })
}

// trim drops what Through covers, and the oldest above MaxContextVersions.
func (c CausalContext) trim() CausalContext {
	if slices.ContainsFunc(c.Versions, c.below) {
		c.Versions = slices.DeleteFunc(slices.Clone(c.Versions), c.below)
	}
	if n := len(c.Versions) - MaxContextVersions; n > 0 {
		byAge := slices.SortedFunc(slices.Values(c.Versions), Version.Compare)
		c.MaybeThrough = clock.Later(c.MaybeThrough, byAge[n-1].Timestamp)
		c.Versions = slices.DeleteFunc(slices.Clone(c.Versions), func(v Version) bool { return v.Compare(byAge[n-1]) <= 0 })
	}
	if c.MaybeThrough.Compare(c.Through) <= 0 {
		c.MaybeThrough = clock.Timestamp{}
	}
	if len(c.Versions) == 0 {
		c.Versions = nil
	}
	return c
}

func (c CausalContext) below(v Version) bool { return v.Timestamp.Compare(c.Through) <= 0 }

// IsZero reports whether nothing was known.
func (c CausalContext) IsZero() bool {
	return c.Through.IsZero() && c.MaybeThrough.IsZero() && len(c.Versions) == 0
}

// Equal reports whether c and d are equal.
func (c CausalContext) Equal(d CausalContext) bool {
	return c.Through == d.Through && c.MaybeThrough == d.MaybeThrough && slices.Equal(c.Versions, d.Versions)
}

// Saw reports whether e's origin knew v, a lesser version of the key, at the
// write. If sure is false, saw says nothing.
func (e *Entry) Saw(v Version) (saw, sure bool) {
	if v.Origin == e.Version.Origin || e.Context.below(v) {
		return true, true
	}
	if i, ok := e.Context.find(v.Origin); ok && v.Compare(e.Context.Versions[i]) <= 0 {
		return true, true
	}
	return false, v.Timestamp.Compare(e.Context.MaybeThrough) > 0
}

package store

import (
	"math"

	"hearsay/clock"
	"hearsay/store/msgpack"
)

// A Codec writes and reads timestamps, versions and entries. Messages, records on disk and
// bookmarks all use it. So a change here needs a new format of each.
type Codec struct {
	msgpack.Cursor
	// Origins is the table of OriginTable. Without a table, entries have their origins in full.
	Origins []Origin
	tabled  bool           // origins are indexes into the table
	indexes map[Origin]int // into Origins, when writing
}

// Implied has the fields of an entry that its reader can tell. They are written as nil if they match.
type Implied struct {
	Key                   Key
	HasNamespace, HasName bool
	Version               Version
	Seq                   uint64 // 0 if the version is unknown
}

// Entry is an array of the fields of e.
func (c *Codec) Entry(what string, e *Entry, implied *Implied) {
	defer c.End(c.Begin(what))
	if implied.Seq == 0 || !c.Null(e.Seq == implied.Seq && e.Version == implied.Version) {
		c.write("version", &e.Version.Origin, &e.Seq, 1, &e.Version.Timestamp)
	} else if c.Reading() {
		e.Version, e.Seq = implied.Version, implied.Seq
	}
	c.keyPart("namespace", &e.Key.Namespace, implied.HasNamespace, implied.Key.Namespace, MaxNamespace)
	c.keyPart("name", &e.Key.Name, implied.HasName, implied.Key.Name, MaxName)
	c.content(e)
	if !c.Null(e.Metadata == nil || len(e.Metadata) == 0 && !c.Lenient()) {
		c.Bytes("metadata", &e.Metadata, 1, MaxMetadata)
	}
	msgpack.Number(&c.Cursor, "expires", &e.Expires, 0, math.MaxInt64)
	if !c.Null(e.Request == "") {
		c.Text("request", &e.Request, 0, MaxRequest)
	}
	if !c.Null(e.Context.IsZero()) {
		c.causalContext("context", &e.Context)
	}
	if !c.Null(e.Bookmark.IsZero()) {
		c.Bookmark("bookmark", &e.Bookmark)
	}
}

// write is what names a write: its origin, number and timestamp.
func (c *Codec) write(what string, o *Origin, seq *uint64, leastSeq uint64, t *clock.Timestamp) {
	defer c.End(c.Begin(what))
	c.originAt("origin", o)
	msgpack.Number(&c.Cursor, "seq", seq, leastSeq, math.MaxUint64)
	c.Timestamp("timestamp", t)
}

func (c *Codec) keyPart(what string, s *string, isImplied bool, implied string, most int) {
	if !isImplied || !c.Null(*s == implied) {
		c.Text(what, s, 0, most)
	} else if c.Reading() {
		*s = implied
	}
}

// content is nil for a tombstone, an array for a manifest, or else the value.
func (c *Codec) content(e *Entry) {
	switch {
	case c.Null(e.Tombstone):
		if c.Reading() {
			e.Tombstone = true
		}
	case e.Manifest != nil || c.AtArray():
		c.Manifest("manifest", msgpack.Allocated(&c.Cursor, &e.Manifest))
	default:
		c.Bytes("value", &e.Value, 0, MaxInline)
	}
	if e.Tombstone && e.Manifest != nil || (e.Tombstone || e.Manifest != nil) && len(e.Value) > 0 {
		c.Fail("value", "more than one of a tombstone, a manifest and bytes")
	}
}

func (c *Codec) causalContext(what string, k *CausalContext) {
	defer c.End(c.Begin(what))
	c.Timestamp("through", &k.Through)
	c.Timestamp("maybe through", &k.MaybeThrough)
	msgpack.Set(&c.Cursor, "version", &k.Versions, 0, MaxContextVersions, c.version,
		func(v, w Version) int { return v.Origin.Compare(w.Origin) })
}

func (c *Codec) version(what string, v *Version) {
	defer c.End(c.Begin(what))
	c.originAt("origin", &v.Origin)
	c.Timestamp("timestamp", &v.Timestamp)
}

// Bookmark is an array of the fields of b.
func (c *Codec) Bookmark(what string, b *Bookmark) {
	defer c.End(c.Begin(what))
	c.Timestamp("through", &b.Through)
	c.Timestamp("stable", &b.Stable)
	msgpack.Set(&c.Cursor, "dot", &b.Dots, 0, MaxDots, c.seenWrite,
		func(s, t SeenWrite) int { return s.Origin.Compare(t.Origin) })
}

func (c *Codec) seenWrite(what string, s *SeenWrite) {
	c.write(what, &s.Origin, &s.Seq, 0, &s.Timestamp)
}

// Manifest has all hashes in one field.
func (c *Codec) Manifest(what string, m *Manifest) {
	defer c.End(c.Begin(what))
	c.Upload("upload", &m.Upload)
	msgpack.Number(&c.Cursor, "size", &m.Size, 1, MaxValue)
	msgpack.Number(&c.Cursor, "chunk bytes", &m.ChunkBytes, 1, MaxChunk)
	const each = len(Hash{})
	n := c.BytesHead("hashes", len(m.Hashes)*each, 0, MaxChunks*each)
	if n%each != 0 {
		c.Fail("hashes", "%d bytes are no hashes of %d", n, each)
	}
	if c.Reading() {
		m.Hashes = make([]Hash, n/each)
	}
	for i := range m.Hashes {
		c.Raw(m.Hashes[i][:])
	}
	if err := m.Validate(); err != nil {
		c.Fail("", "%w", err)
	}
}

// Upload is an array of the fields of u.
func (c *Codec) Upload(what string, u *Upload) {
	defer c.End(c.Begin(what))
	c.Uint("boot", &u.Boot)
	c.Uint("number", &u.Number)
}

// Timestamp is two fields.
func (c *Codec) Timestamp(what string, t *clock.Timestamp) {
	msgpack.Number(&c.Cursor, what, &t.Wall, 0, math.MaxInt64)
	msgpack.Number(&c.Cursor, what, &t.Logical, 0, math.MaxUint32)
	if t.Wall < 0 { // also for a lenient reader
		c.Fail(what, "wall time %d is negative", t.Wall)
	}
}

// Node is an id that is not empty.
func (c *Codec) Node(what string, id *NodeID) { c.Text(what, (*string)(id), 1, MaxNodeID) }

// Origin is an array of the fields of o.
func (c *Codec) Origin(what string, o *Origin) {
	defer c.End(c.Begin(what))
	c.Node("node", &o.Node)
	c.Timestamp("start", &o.Incarnation.Start)
	msgpack.Number(&c.Cursor, "nonce", &o.Incarnation.Nonce, 0, math.MaxUint32)
}

// OriginTable is a list of c.Origins and the other origins of the entries, at least so many. Until
// ForgetOrigins, entries have indexes into it.
func (c *Codec) OriginTable(what string, least, most int, entries []*Entry) {
	for _, e := range entries {
		c.originIndex(&e.Version.Origin)
		for i := range e.Context.Versions {
			c.originIndex(&e.Context.Versions[i].Origin)
		}
		for i := range e.Bookmark.Dots {
			c.originIndex(&e.Bookmark.Dots[i].Origin)
		}
	}
	msgpack.List(&c.Cursor, what, &c.Origins, least, most, c.Origin)
	c.tabled = true
}

// ForgetOrigins empties the table, and keeps its memory.
func (c *Codec) ForgetOrigins() {
	if len(c.indexes) > 1024 { // clearing a large map takes time for its capacity
		c.Origins, c.indexes = nil, nil
	}
	clear(c.Origins)
	clear(c.indexes)
	c.Origins, c.tabled = c.Origins[:0], false
}

// originIndex returns the index of o in the table. It adds o if need be.
func (c *Codec) originIndex(o *Origin) int {
	if len(c.Origins) > 0 && *o == c.Origins[0] {
		return 0 // as in most entries
	}
	i, ok := c.indexes[*o]
	if !ok {
		if c.indexes == nil {
			c.indexes = make(map[Origin]int)
		}
		i = len(c.Origins)
		c.Origins = append(c.Origins, *o)
		c.indexes[*o] = i
	}
	return i
}

// originAt is the index of o if there is a table, or else o.
func (c *Codec) originAt(what string, o *Origin) {
	if !c.tabled {
		c.Origin(what, o)
		return
	}
	i := 0
	if !c.Reading() {
		i = c.originIndex(o)
	}
	msgpack.Number(&c.Cursor, what, &i, 0, math.MaxInt32)
	if i >= len(c.Origins) {
		c.Fail(what, "%d of %d", i, len(c.Origins))
	} else if c.Reading() {
		*o = c.Origins[i]
	}
}

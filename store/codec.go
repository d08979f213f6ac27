package store

import (
	"math"

	"hearsay/clock"
	"hearsay/store/msgpack"
)

// A Codec encodes and decodes timestamps, versions and entries. Wire messages, disk records and
// bookmarks all use it, so changing an encoding here changes all three formats.
type Codec struct {
	msgpack.Cursor
	// Origins is the table set up by OriginTable. Without a table, each origin is encoded in full.
	Origins  []Origin
	hasTable bool           // whether origins are encoded as indexes into Origins
	indexes  map[Origin]int // the index of each origin in Origins beyond the first maxLinear; used only when encoding
}

// Implied holds the fields of an entry that the decoder already knows from elsewhere, for example
// from the Pebble key. A field that matches its implied value is encoded as nil.
type Implied struct {
	Key                   Key
	HasNamespace, HasName bool
	Version               Version
	Seq                   uint64 // 0 if the version is not implied
}

// Entry encodes or decodes e as an array of its fields.
func (c *Codec) Entry(name string, e *Entry, implied *Implied) {
	defer c.End(c.Begin(name))
	if !c.omittedVersion(e, implied) {
		c.identity("version", &e.Version.Origin, &e.Seq, 1, &e.Version.Timestamp)
	}
	if !c.omittedText(&e.Key.Namespace, implied.HasNamespace, implied.Key.Namespace) {
		c.Label("namespace", &e.Key.Namespace, 0, MaxNamespace)
	}
	if !c.omittedText(&e.Key.Name, implied.HasName, implied.Key.Name) {
		c.Text("name", &e.Key.Name, 0, MaxName)
	}
	c.content(e)
	if !c.Null(e.Metadata == nil || (len(e.Metadata) == 0 && !c.Lenient())) {
		c.Bytes("metadata", &e.Metadata, 1, MaxMetadata)
	}
	c.Number("expires", &e.Expires, 0, math.MaxInt64)
	if !c.Null(e.Request == "") {
		c.Text("request", &e.Request, 0, MaxRequest)
	}
	if !c.Null(e.Context.IsZero()) {
		c.causalContext("context", &e.Context)
	}
	if !c.Null(e.Bookmark.IsZero()) {
		c.Bookmark("bookmark", &e.Bookmark)
	}
	if c.More(e.Restored != nil) && !c.Null(e.Restored == nil) {
		c.restoration("restored", c.Allocated(&e.Restored))
	}
}

func (c *Codec) restoration(name string, r *Restoration) {
	defer c.End(c.Begin(name))
	c.version("original", &r.Original)
	c.Bool("placeholder", &r.Placeholder)
}

// identity encodes or decodes what identifies a write: its origin, sequence number and timestamp.
func (c *Codec) identity(name string, o *Origin, seq *uint64, minSeq uint64, t *clock.Timestamp) {
	defer c.End(c.Begin(name))
	c.originOrIndex("origin", o)
	c.Number("seq", seq, minSeq, math.MaxUint64)
	c.Timestamp("timestamp", t)
}

// omittedVersion encodes or decodes nil in place of the version and sequence number of e if they
// are implied, and reports whether it did.
func (c *Codec) omittedVersion(e *Entry, implied *Implied) bool {
	omitted := implied.Seq != 0 && c.Null(e.Seq == implied.Seq && e.Version == implied.Version)
	if omitted && c.Reading() {
		e.Version = implied.Version
		e.Seq = implied.Seq
	}
	return omitted
}

// omittedText encodes or decodes nil in place of a part of a key that is implied, and reports
// whether it did.
func (c *Codec) omittedText(s *string, isImplied bool, implied string) bool {
	omitted := isImplied && c.Null(*s == implied)
	if omitted && c.Reading() {
		*s = implied
	}
	return omitted
}

// content encodes or decodes the value of e: nil for a tombstone, an array for a manifest, and
// bytes otherwise.
func (c *Codec) content(e *Entry) {
	switch {
	case c.Null(e.Tombstone):
		if c.Reading() {
			e.Tombstone = true
		}
	case e.Manifest != nil || c.AtArray():
		c.Manifest("manifest", c.Allocated(&e.Manifest))
	default:
		c.Bytes("value", &e.Value, 0, MaxInline)
	}
	isLarge := e.Manifest != nil
	isInline := len(e.Value) > 0
	if (e.Tombstone && isLarge) || (e.Tombstone && isInline) || (isLarge && isInline) {
		c.Fail("value", "a tombstone, a manifest and an inline value are mutually exclusive")
	}
}

func (c *Codec) causalContext(name string, k *CausalContext) {
	defer c.End(c.Begin(name))
	c.Timestamp("through", &k.Through)
	c.Timestamp("maybe through", &k.MaybeThrough)
	c.Set("version", &k.Versions, 0, MaxContextVersions, c.version,
		func(v, w Version) int { return v.Origin.Compare(w.Origin) })
}

func (c *Codec) version(name string, v *Version) {
	defer c.End(c.Begin(name))
	c.originOrIndex("origin", &v.Origin)
	c.Timestamp("timestamp", &v.Timestamp)
}

// Bookmark encodes or decodes b as an array of its fields.
func (c *Codec) Bookmark(name string, b *Bookmark) {
	defer c.End(c.Begin(name))
	c.Timestamp("through", &b.Through)
	c.Timestamp("stable", &b.Stable)
	c.Set("dot", &b.Dots, 0, MaxDots, c.seenWrite,
		func(s, t SeenWrite) int { return s.Origin.Compare(t.Origin) })
}

func (c *Codec) seenWrite(name string, s *SeenWrite) {
	c.identity(name, &s.Origin, &s.Seq, 0, &s.Timestamp)
}

// Manifest encodes or decodes m as an array. The chunk hashes are concatenated into a single field.
func (c *Codec) Manifest(name string, m *Manifest) {
	defer c.End(c.Begin(name))
	c.Upload("upload", &m.Upload)
	c.Number("size", &m.Size, 1, MaxValue)
	c.Number("chunk bytes", &m.ChunkBytes, 1, MaxChunk)

	const hashBytes = len(Hash{})
	n := c.BytesHead("hashes", len(m.Hashes)*hashBytes, 0, MaxChunks*hashBytes)
	if n%hashBytes != 0 {
		c.Fail("hashes", "length %d is not a multiple of %d", n, hashBytes)
	}
	if c.Reading() {
		m.Hashes = make([]Hash, n/hashBytes)
	}
	for i := range m.Hashes {
		c.Raw(m.Hashes[i][:])
	}

	if err := m.Validate(); err != nil {
		c.Fail("", "%w", err)
	}
}

// Upload encodes or decodes u as an array of its fields.
func (c *Codec) Upload(name string, u *Upload) {
	defer c.End(c.Begin(name))
	c.Uint("boot", &u.Boot)
	c.Uint("number", &u.Number)
}

// Timestamp encodes or decodes t as two fields of the open array.
func (c *Codec) Timestamp(name string, t *clock.Timestamp) {
	c.Number(name, &t.Wall, 0, math.MaxInt64)
	c.Number(name, &t.Logical, 0, math.MaxUint32)
	if t.Wall < 0 { // checked even when decoding leniently
		c.Fail(name, "wall time %d is negative", t.Wall)
	}
}

// Node encodes or decodes a node ID, which must not be empty.
func (c *Codec) Node(name string, id *NodeID) { c.Label(name, (*string)(id), 1, MaxNodeID) }

// Origin encodes or decodes o as an array of its fields.
func (c *Codec) Origin(name string, o *Origin) {
	defer c.End(c.Begin(name))
	c.Node("node", &o.Node)
	c.Timestamp("start", &o.Incarnation.Start)
	c.Number("nonce", &o.Incarnation.Nonce, 0, math.MaxUint32)
}

// OriginTable encodes or decodes a table of lo to hi origins. When encoding, the table consists of
// c.Origins followed by any other origins that the entries mention. From then until ForgetOrigins,
// each origin in an entry is encoded as an index into the table.
func (c *Codec) OriginTable(name string, lo, hi int, entries []*Entry) {
	for _, e := range entries {
		c.originIndex(&e.Version.Origin)
		for i := range e.Context.Versions {
			c.originIndex(&e.Context.Versions[i].Origin)
		}
		for i := range e.Bookmark.Dots {
			c.originIndex(&e.Bookmark.Dots[i].Origin)
		}
		if e.Restored != nil {
			c.originIndex(&e.Restored.Original.Origin)
		}
	}
	c.List(name, &c.Origins, lo, hi, c.Origin)
	c.hasTable = true
}

// maxReusedOrigins is the size of the largest table whose memory is reused. Clearing a map takes
// time proportional to its capacity.
const maxReusedOrigins = 1024

// ForgetOrigins empties the table of origins. It keeps the memory for reuse unless the table was
// large.
func (c *Codec) ForgetOrigins() {
	if len(c.Origins) > maxReusedOrigins {
		c.Origins = nil
		c.indexes = nil
	}
	clear(c.Origins)
	clear(c.indexes)
	c.Origins = c.Origins[:0]
	c.hasTable = false
}

// originIndex returns the index of o in the table, adding o if it is missing.
func (c *Codec) originIndex(o *Origin) int {
	for i := range min(len(c.Origins), maxLinear) {
		if c.Origins[i].equal(o) {
			return i
		}
	}
	if i, ok := c.indexes[*o]; ok {
		return i
	}
	i := len(c.Origins)
	c.Origins = append(c.Origins, *o)
	if i >= maxLinear {
		if c.indexes == nil {
			c.indexes = make(map[Origin]int)
		}
		c.indexes[*o] = i
	}
	return i
}

// originOrIndex encodes or decodes o as an index if there is a table, and in full otherwise.
func (c *Codec) originOrIndex(name string, o *Origin) {
	if !c.hasTable {
		c.Origin(name, o)
		return
	}
	i := 0
	if !c.Reading() {
		i = c.originIndex(o)
	}
	c.Number(name, &i, 0, math.MaxInt32)
	if i >= len(c.Origins) {
		c.Fail(name, "index %d is outside the table of %d origins", i, len(c.Origins))
	} else if c.Reading() {
		*o = c.Origins[i]
	}
}

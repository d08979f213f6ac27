package wire

import (
	"fmt"
	"math"
	"slices"

	"hearsay/gossip"
	"hearsay/store"
)

// A table holds the state for encoding or decoding the entries of one message. An entry omits the
// fields that can be derived from this state, such as a repeated namespace.
type table struct {
	batch     *gossip.LogBatch // nil for a snapshot page
	lastRows  []int            // for each entry, the last row that refers to it, counting from 1; empty if row i refers to entry i
	entries   int              // the number of entries processed so far
	namespace string           // the namespace of the previous entry
	keys      map[store.Key]struct{}
}

// maxKeptTable is the largest number of keys or rows for which a table keeps its memory between
// messages.
const maxKeptTable = 1024

// resetTable drops all references to the current message.
func (c *codec) resetTable() {
	// Large tables are freed, because a codec lives as long as its stream, and because clearing a
	// map takes time in proportion to its capacity.
	if max(len(c.keys), len(c.lastRows)) > maxKeptTable {
		c.table = table{}
	}
	clear(c.keys)
	c.batch = nil
	c.entries = 0
	c.namespace = ""
	c.ForgetOrigins()
}

func (c *codec) logBatch(what string, b *gossip.LogBatch) {
	defer c.End(c.Begin(what))
	defer c.resetTable()
	if !c.Reading() {
		c.Origins = append(c.Origins, b.Origin)
	}
	c.OriginTable("origin", 1, MaxFrame, b.Entries)
	if c.Reading() && c.Err() == nil {
		b.Origin = c.Origins[0]
	}
	c.Uint("from", &b.From)
	c.List("row", &b.Rows, 1, MaxFrame, c.row)
	if b.From > math.MaxUint64-uint64(len(b.Rows)) {
		c.Fail("from", "%d rows after number %d", len(b.Rows), b.From)
	}

	c.batch = b
	entries := c.findLastRows(b.Rows)
	c.List("entry", &b.Entries, entries, entries, c.entry)
	c.checkKeys(b.Entries)

	if c.More(b.Kind != gossip.FreshBatch || len(b.Stubs) > 0 || b.IsRumor || b.Unawaited) {
		c.Number("kind", &b.Kind, gossip.FreshBatch, gossip.OutOfOrderBatch)
	}
	if c.More(len(b.Stubs) > 0 || b.IsRumor || b.Unawaited) {
		c.List("stub", &b.Stubs, 0, entries, c.stub)
	}
	if c.More(b.IsRumor || b.Unawaited) {
		c.Bool("is rumor", &b.IsRumor)
		c.Number("tag", &b.Tag, 0, math.MaxUint32)
	}
	if c.More(b.Unawaited) {
		c.Bool("unawaited", &b.Unawaited)
	}
}

func (c *codec) stub(what string, entry *int) {
	c.Number(what, entry, 0, max(len(c.batch.Entries)-1, 0))
}

func (c *codec) row(what string, r *gossip.BatchRow) {
	defer c.End(c.Begin(what))
	c.Number("entry", &r.Entry, 0, math.MaxInt32)
	c.Timestamp("timestamp", &r.Timestamp)
}

// findLastRows fills lastRows, and returns the number of entries that the rows refer to.
func (c *codec) findLastRows(rows []gossip.BatchRow) int {
	c.lastRows = c.lastRows[:0]
	inOrder := 0
	for inOrder < len(rows) && rows[inOrder].Entry == inOrder {
		inOrder++
	}
	if inOrder == len(rows) {
		return inOrder // as in most batches
	}
	c.lastRows = append(c.lastRows, make([]int, len(rows))...)
	entries := 0
	for i, r := range rows {
		if r.Entry < 0 || r.Entry >= len(rows) {
			c.Fail(fmt.Sprint("row ", i), "entry %d of at most %d", r.Entry, len(rows))
			return 0
		}
		if c.lastRows[r.Entry] == 0 {
			entries++
		}
		c.lastRows[r.Entry] = i + 1
	}
	if i := slices.Index(c.lastRows[:entries], 0); i >= 0 {
		c.Fail(fmt.Sprint("entry ", i), "no row refers to it")
	}
	return entries
}

// checkKeys fails if two entries have the same key.
func (c *codec) checkKeys(entries []*store.Entry) {
	if len(entries) == 1 || c.Err() != nil {
		return // as in most batches
	}
	if c.keys == nil {
		c.keys = make(map[store.Key]struct{}, len(entries))
	}
	for i, e := range entries {
		c.keys[e.Key] = struct{}{}
		if isNew := len(c.keys) > i; !isNew {
			c.Fail(fmt.Sprint("entry ", i), "duplicate key")
			return
		}
	}
}

// entry encodes or decodes one entry. It omits the namespace if that equals the previous entry's,
// and the version if that equals the version of the last row that refers to the entry.
func (c *codec) entry(what string, p **store.Entry) {
	implied := store.Implied{Key: store.Key{Namespace: c.namespace}, HasNamespace: c.entries > 0}
	if b := c.batch; b != nil {
		row := c.entries + 1
		if len(c.lastRows) > 0 {
			row = c.lastRows[c.entries]
		}
		implied.Version = store.Version{Timestamp: b.Rows[row-1].Timestamp, Origin: b.Origin}
		implied.Seq = b.From + uint64(row)
	}
	e := c.Allocated(p)
	c.Entry(what, e, &implied)
	c.entries++
	c.namespace = e.Key.Namespace
}

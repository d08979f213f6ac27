package wire

import (
	"math"

	"hearsay/gossip"
	"hearsay/gossip/repair"
	"hearsay/store"
	"hearsay/store/msgpack"
)

type bounds struct{ least, most int }

// repairBounds has the limits on the fields of each step. A field that is not listed must be empty.
var repairBounds = map[repair.Step]struct{ depth, sums, items, entries, requested bounds }{
	repair.Sums:        {depth: bounds{0, 3}, sums: bounds{16, 16}},
	repair.Items:       {depth: bounds{4, 4}, items: bounds{0, repair.MaxDifferences}},
	repair.Differences: {depth: bounds{4, 4}, entries: bounds{0, repair.MaxDifferences}, requested: bounds{0, repair.MaxDifferences}},
}

func (c *codec) repair(what string, m *gossip.Repair) {
	defer c.End(c.Begin(what))
	msgpack.Number(&c.Cursor, "step", &m.Step, repair.Sums, repair.Differences)
	b := repairBounds[m.Step]
	c.Timestamp("stable", &m.Stable)
	c.Timestamp("through", &m.Through)
	msgpack.Number(&c.Cursor, "prefix", &m.Prefix, 0, math.MaxUint16)
	msgpack.Number(&c.Cursor, "depth", &m.Depth, uint8(b.depth.least), uint8(b.depth.most))
	if m.Prefix>>(4*m.Depth) != 0 {
		c.Fail("prefix", "%#x at depth %d", m.Prefix, m.Depth)
	}
	msgpack.List(&c.Cursor, "sum", &m.Sums, b.sums.least, b.sums.most, c.Uint)
	msgpack.List(&c.Cursor, "item", &m.Items, b.items.least, b.items.most, c.item)
	msgpack.List(&c.Cursor, "entry", &m.Entries, b.entries.least, b.entries.most, c.singleEntry)
	msgpack.List(&c.Cursor, "requested place", &m.Requested, b.requested.least, b.requested.most, c.Uint)
	c.Uint("epoch", &m.Epoch)
}

func (c *codec) item(what string, i *repair.Item) {
	defer c.End(c.Begin(what))
	c.Uint("place", &i.Place)
	c.Uint("fingerprint", &i.Fingerprint)
}

// singleEntry encodes an entry as a log batch with one row.
func (c *codec) singleEntry(what string, p **store.Entry) {
	b := &gossip.LogBatch{}
	if e := *p; !c.Reading() {
		b = &gossip.LogBatch{
			Origin:  e.Version.Origin,
			From:    e.Seq - 1,
			Rows:    []gossip.BatchRow{{Timestamp: e.Version.Timestamp}},
			Entries: []*store.Entry{e},
		}
	}
	c.logBatch(what, b)
	if len(b.Entries) != 1 || len(b.Rows) != 1 {
		c.Fail(what, "%d entries and %d rows, must have one each", len(b.Entries), len(b.Rows))
	} else if c.Reading() {
		*p = b.Entries[0]
	}
}

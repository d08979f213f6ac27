package wire

import (
	"fmt"

	"hearsay/gossip"
	"hearsay/store"
)

func (c *codec) snapshotRequest(what string, r *gossip.SnapshotRequest) {
	defer c.End(c.Begin(what))
	c.Uint("number", &r.Number)
	c.key("from", &r.From)
	c.Uint("limit", &r.Limit)
}

func (c *codec) snapshotPage(what string, p *gossip.SnapshotPage) {
	defer c.End(c.Begin(what))
	defer c.resetTable()
	c.Uint("number", &p.Number)
	c.key("from", &p.From)
	c.key("next", &p.Next)
	c.OriginTable("origin", 0, MaxFrame, p.Entries)
	c.Set("entry", &p.Entries, 0, MaxFrame, c.entry, func(e, f *store.Entry) int { return e.Key.Compare(f.Key) })
	c.vector("version vector", &p.Vector)
	c.facts("facts", &p.Facts)
	c.Uint("total", &p.Total)

	last := p.Next == store.Key{}
	if !last && p.Next.Compare(p.From) <= 0 {
		c.Fail("next", "not after from")
	}
	for i, e := range p.Entries {
		if c.Err() != nil {
			return
		}
		if e.Key.Compare(p.From) < 0 || (!last && e.Key.Compare(p.Next) >= 0) {
			c.Fail(fmt.Sprint("entry ", i), "its key is outside the page")
		}
	}
}

// key encodes a key or the bound of a key range. The name of a bound may be one byte longer than
// that of a key.
func (c *codec) key(what string, k *store.Key) {
	defer c.End(c.Begin(what))
	c.Text("namespace", &k.Namespace, 0, store.MaxNamespace)
	c.Text("name", &k.Name, 0, store.MaxName+1)
}

package wire

import (
	"math"

	"hearsay/gossip"
	"hearsay/store"
)

func (c *codec) mark(what string, m *gossip.Mark) {
	defer c.End(c.Begin(what))
	c.Uint("serial", &m.Serial)
	c.Bool("bulk", &m.Bulk)
	c.Number("patience", &m.Patience, 0, gossip.MaxPatience)
}

func (c *codec) echo(what string, e *gossip.Echo) {
	defer c.End(c.Begin(what))
	c.Uint("serial", &e.Serial)
	c.Number("at", &e.At, 0, math.MaxInt64)
}

func (c *codec) cancel(what string, m *gossip.Cancel) {
	defer c.End(c.Begin(what))
	c.Upload("upload", &m.Upload)
	c.Uint("snapshot", &m.Snapshot)
	if c.More(m.Origin != store.Origin{}) {
		c.Origin("origin", &m.Origin)
	}
}

func (c *codec) fetching(what string, m *gossip.Fetching) {
	defer c.End(c.Begin(what))
	c.vector("writes", &m.Writes)
	if c.More(len(m.Rates) > 0) {
		c.List("rates", &m.Rates, 0, len(m.Writes), c.Uint)
	}
}

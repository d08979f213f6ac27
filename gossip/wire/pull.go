package wire

import (
	"hearsay/gossip"
	"hearsay/store/msgpack"
)

func (c *codec) pull(what string, p *gossip.Pull) {
	defer c.End(c.Begin(what))
	c.vector("from", &p.From)
	msgpack.Number(&c.Cursor, "credit", &p.Credit, 0, MaxCredit)
}

func (c *codec) logTruncated(what string, t *gossip.LogTruncated) {
	defer c.End(c.Begin(what))
	c.vector("version vector", &t.Vector)
}

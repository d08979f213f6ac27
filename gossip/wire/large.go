package wire

import (
	"hearsay/gossip"
	"hearsay/store"
)

func (c *codec) fetch(what string, f *gossip.Fetch) {
	defer c.End(c.Begin(what))
	c.List("piece", &f.Pieces, 1, gossip.MaxPieces, c.piece)
}

func (c *codec) chunk(what string, m *gossip.Chunk) {
	defer c.End(c.Begin(what))
	c.piece("piece", &m.Piece)
	missing := c.Null(m.Missing)
	if c.Reading() {
		m.Missing = missing
	}
	if !missing {
		c.Bytes("data", &m.Data, int(m.Size), int(m.Size))
	} else if len(m.Data) > 0 {
		c.Fail("data", "%d bytes of a missing piece", len(m.Data))
	}
	if m.IsProbe() && !missing {
		c.Fail("data", "the response to a probe has none")
	}
}

func (c *codec) offer(what string, o *gossip.Offer) {
	defer c.End(c.Begin(what))
	c.Manifest("manifest", c.Allocated(&o.Manifest))
}

func (c *codec) has(what string, h *gossip.Has) {
	defer c.End(c.Begin(what))
	c.Upload("upload", &h.Upload)
}

func (c *codec) piece(what string, p *gossip.Piece) {
	defer c.End(c.Begin(what))
	c.Upload("upload", &p.Upload)
	c.Number("offset", &p.Offset, 0, store.MaxValue)
	c.Number("size", &p.Size, 0, store.MaxChunk) // 0 in a probe
	c.BytesHead("hash", len(p.Hash), len(p.Hash), len(p.Hash))
	c.Raw(p.Hash[:])
	if p.Offset > store.MaxValue-p.Size {
		c.Fail("", "%d bytes from offset %d, a value has at most %d", p.Size, p.Offset, store.MaxValue)
	}
}

package wire

import (
	"math"

	"hearsay/gossip"
)

func (c *codec) signal(what string, s *gossip.Signal) {
	defer c.End(c.Begin(what))
	c.Number("kind", &s.Kind, 0, math.MaxUint8)
	c.Number("tag", &s.Tag, 0, math.MaxUint32)
	c.List("rumor", &s.Rumors, 0, gossip.MaxRumors, c.rumor)
}

func (c *codec) rumor(what string, id *gossip.Rumor) { c.Uint(what, (*uint64)(id)) }

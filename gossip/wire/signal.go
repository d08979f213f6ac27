package wire

import (
	"math"

	"hearsay/gossip"
	"hearsay/store/msgpack"
)

func (c *codec) signal(what string, s *gossip.Signal) {
	defer c.End(c.Begin(what))
	msgpack.Number(&c.Cursor, "kind", &s.Kind, 0, math.MaxUint8)
	msgpack.Number(&c.Cursor, "tag", &s.Tag, 0, math.MaxUint32)
	msgpack.List(&c.Cursor, "rumor", &s.Rumors, 0, gossip.MaxRumors, c.rumor)
}

func (c *codec) rumor(what string, id *gossip.Rumor) { c.Uint(what, (*uint64)(id)) }

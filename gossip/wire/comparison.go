package wire

import (
	"math"

	"hearsay/gossip"
	"hearsay/gossip/compare"
)

// prefixBitsPerDepth is the number of bits that select one of the compare.Parts.
const prefixBitsPerDepth = 4

func (c *codec) comparison(what string, m *gossip.Comparison) {
	defer c.End(c.Begin(what))
	c.Number("step", &m.Step, compare.Sums, compare.CheckReply)
	var minDepth, maxDepth uint8 = compare.BucketDepth, compare.BucketDepth
	sums := 1
	if m.Step == compare.Sums {
		minDepth = 0
		maxDepth = compare.BucketDepth - 1
		sums = compare.Parts
	}
	c.Timestamp("stable", &m.Stable)
	c.Timestamp("through", &m.Through)
	c.Number("prefix", &m.Prefix, 0, math.MaxUint16)
	c.Number("depth", &m.Depth, minDepth, maxDepth)
	if m.Prefix>>(prefixBitsPerDepth*m.Depth) != 0 {
		c.Fail("prefix", "%#x at depth %d", m.Prefix, m.Depth)
	}
	c.List("sum", &m.Sums, sums, sums, c.Uint)
	c.Bool("settled", &m.Settled)
	c.Uint("entries", &m.Entries)
	c.Uint("epoch", &m.Epoch)
}

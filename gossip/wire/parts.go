package wire

import (
	"cmp"

	"hearsay/clock"
	"hearsay/store"
)

func (c *codec) vector(what string, v *store.VersionVector) {
	byOrigin := func(a, b store.Dot) int { return a.Origin.Compare(b.Origin) }
	c.Set(what, (*[]store.Dot)(v), 0, MaxFrame, c.dot, byOrigin)
}

func (c *codec) dot(what string, d *store.Dot) {
	defer c.End(c.Begin(what))
	c.Origin("origin", &d.Origin)
	c.Uint("seq", &d.Seq)
}

// nodes encodes a sorted set of node IDs.
func (c *codec) nodes(what string, ids *[]store.NodeID, most int) {
	c.Set(what, ids, 0, most, c.Node, cmp.Compare[store.NodeID])
}

// optionalNode encodes a node ID that may be empty.
func (c *codec) optionalNode(what string, id *store.NodeID) {
	c.Label(what, (*string)(id), 0, store.MaxNodeID)
}

func (c *codec) label(what string, s *string) { c.Label(what, s, 0, MaxLabel) }

// flagIf returns flag if set is true, and 0 otherwise.
func flagIf(set bool, flag uint64) uint64 {
	if set {
		return flag
	}
	return 0
}

// optionalTimestamp encodes a timestamp as a single field, which is nil if the timestamp is zero.
func (c *codec) optionalTimestamp(what string, t *clock.Timestamp) {
	if c.Null(t.IsZero()) {
		return
	}
	defer c.End(c.Begin(what))
	c.Timestamp("", t)
}

package wire

import (
	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/store/msgpack"
)

func (c *codec) lease(what string, m *gossip.LeaseMessage) {
	defer c.End(c.Begin(what))
	c.label("region", &m.Region)
	c.leaseStep("step and flags", &m.Message)
	c.holderSetID(&m.Holders.ID)
	c.Uint("round", &m.Round)
	c.Uint("grantor epoch", &m.GrantorEpoch)
	if c.More(len(m.Holders.Nodes)+len(m.Unreachable)+len(m.Vector) > 0) {
		c.nodes("holder", &m.Holders.Nodes, MaxHolders)
		c.nodes("unreachable node", &m.Unreachable, 2*MaxHolders)
		c.vector("version vector", &m.Vector)
	}
}

func (c *codec) leaseStep(what string, m *lease.Message) {
	n := uint64(m.Step)<<2 | bit(m.Known)<<1 | bit(m.Granted)
	msgpack.Number(&c.Cursor, what, &n, uint64(lease.Request)<<2, uint64(lease.Reply)<<2|3)
	if c.Reading() {
		m.Step = lease.Step(n >> 2)
		m.Known = n&2 != 0
		m.Granted = n&1 != 0
	}
}

func (c *codec) holderSetID(id *lease.ID) {
	c.Uint("holder set", &id.Number)
	c.optionalNode("holder set's proposer", &id.Proposer)
}

func (c *codec) tag(what string, t *lease.Tag) {
	if c.Null(*t == lease.Tag{}) {
		return
	}
	defer c.End(c.Begin(what))
	c.holderSetID(&t.Granted)
	c.Uint("grantor epoch", &t.GrantorEpoch)
}

package wire

import (
	"hearsay/gossip"
	"hearsay/gossip/lease"
)

func (c *codec) lease(what string, m *gossip.LeaseMessage) {
	defer c.End(c.Begin(what))
	c.label("region", &m.Region)
	c.leaseStep("step and flags", &m.Message)
	c.holderSetID(&m.Holders.ID)
	c.Uint("round", &m.Round)
	c.Uint("grantor epoch", &m.GrantorEpoch)
	if c.More(m.CanWait || len(m.Holders.Nodes)+len(m.Unreachable)+len(m.Vector) > 0) {
		c.nodes("holder", &m.Holders.Nodes, MaxHolders)
		c.nodes("unreachable node", &m.Unreachable, 2*MaxHolders)
		c.vector("version vector", &m.Vector)
	}
	if c.More(m.CanWait) {
		c.Bool("can wait", &m.CanWait)
	}
}

// The step of a lease message shares one number with two flags.
const (
	flagGranted = 1 << 0
	flagKnown   = 1 << 1
	stepShift   = 2
)

func (c *codec) leaseStep(what string, m *lease.Message) {
	const (
		least = uint64(lease.Request) << stepShift
		most  = uint64(lease.Reply)<<stepShift | flagKnown | flagGranted
	)
	n := uint64(m.Step)<<stepShift | flagIf(m.Known, flagKnown) | flagIf(m.Granted, flagGranted)
	c.Number(what, &n, least, most)
	if c.Reading() {
		m.Step = lease.Step(n >> stepShift)
		m.Known = n&flagKnown != 0
		m.Granted = n&flagGranted != 0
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

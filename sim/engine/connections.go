package engine

import (
	"errors"
	"slices"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// connections opens and closes the streams between machines, and tells their nodes.
type connections struct {
	fleet *fleet
	links *links

	// peerIDs[a][b] is the ID of the node at machine b if machine a is connected to it, and
	// otherwise empty.
	peerIDs [][]store.NodeID
}

// resetPeers leaves m, which is starting, without connections.
func (c *connections) resetPeers(m *machine) {
	c.peerIDs[m.index] = make([]store.NodeID, len(c.peerIDs))
}

// breakAll loses the buffered messages from and to m, which has stopped.
func (c *connections) breakAll(m *machine) {
	for other := range c.peerIDs {
		c.links.discardBuffered(link{from: m.index, to: other})
		c.links.discardBuffered(link{from: other, to: m.index})
	}
}

// tell gives m a PeerUp or a PeerDown for another machine.
func (c *connections) tell(m *machine, kind sim.Kind, other int) {
	m.deliver(input{source: c, kind: kind, other: other})
}

// preconnect has m connect to all machines without discovering them first.
func (c *connections) preconnect(m *machine) { m.deliver(input{source: c, kind: sim.Preconnected}) }

func (c *connections) applyInput(machine int, in *input) {
	m := c.fleet.machines[machine]
	switch in.kind {
	case sim.PeerUp:
		if in.verified {
			c.openStream(m, in)
		} else {
			c.connectPeer(m, c.fleet.machines[in.other])
		}
	case sim.PeerDown:
		c.disconnectPeer(m, in.other)
	case sim.Preconnected:
		c.connectAll(m)
	case sim.RejectedAsCopy:
		m.feed(node.RejectedAsCopy{By: in.from, Reason: "its disk is old"})
	}
}

var errDuplicate = errors.New("another process is running with the same node ID")

// connectPeer begins to open a stream from m to other, by asking the node of m to check that the
// peer's disk is not outdated or a copy. It rejects other if m is connected to another machine that
// runs as the same node.
func (c *connections) connectPeer(m, other *machine) {
	if other.peer.ID == m.peer.ID {
		return
	}
	if duplicate := c.otherDuplicate(m, other); duplicate != nil {
		if c.links.reachable(m.index, duplicate.index) {
			c.rejectPeer(m, other, errDuplicate)
			return
		}
		c.disconnectPeer(m, duplicate.index)
	}
	if c.peerIDs[m.index][other.index] != other.peer.ID {
		c.disconnectPeer(m, other.index)
	}
	ticket := m.tickets.openRequest(&input{source: c, kind: sim.PeerUp, other: other.index, from: other.peer.ID})
	m.feed(node.VerifyDisk{Ticket: ticket, ID: other.peer.ID, History: other.bootHistory})
}

// diskChecked handles the reply of the node of m to the request that connectPeer has made.
func (c *connections) diskChecked(m *machine, in *input, err error) {
	other := c.fleet.machines[in.other]
	switch {
	case err == nil:
		if m.inbox.addVerified(*in) {
			m.checkInbox()
		}
	case other.peer.ID == in.from: // otherwise another node runs there by now
		c.rejectPeer(m, other, err)
	}
}

// openStream tells the node of m that a peer whose disk it has verified is up, unless that machine
// has become another node in the meantime.
func (c *connections) openStream(m *machine, in *input) {
	other := c.fleet.machines[in.other]
	if other.peer.ID == in.from {
		c.peerIDs[m.index][in.other] = in.from
		m.feed(node.PeerUp{Peer: other.peer})
	}
}

// rejectPeer tells other that m rejects its disk. It is a violation if that disk is neither
// outdated nor involved in a proc.clone fault.
func (c *connections) rejectPeer(m, other *machine, why error) {
	if !other.lineage.inDoubt() {
		m.violated("admit", "%s rejected %s, whose disk is neither outdated nor a copy: %v", m.peer.ID, other.peer.ID, why)
		return
	}
	other.deliver(input{source: c, kind: sim.RejectedAsCopy, from: m.peer.ID})
}

func (c *connections) connectAll(m *machine) {
	for _, other := range c.fleet.present {
		if other != m && c.links.reachable(m.index, other.index) {
			c.connectPeer(m, other)
		}
	}
}

// disconnectPeer closes the stream from m to other. It tells the node unless m is still connected
// to another machine that runs as the same node.
func (c *connections) disconnectPeer(m *machine, other int) {
	c.links.discardBuffered(link{from: m.index, to: other})
	id := c.peerIDs[m.index][other]
	c.peerIDs[m.index][other] = ""
	if id != "" && !slices.Contains(c.peerIDs[m.index], id) {
		m.feed(node.PeerDown{ID: id})
	}
}

// otherDuplicate returns a machine to which m is connected and which runs as the same node as
// other, or nil.
func (c *connections) otherDuplicate(m, other *machine) *machine {
	if !other.IsDuplicate() {
		return nil
	}
	for i, id := range c.peerIDs[m.index] {
		if id == other.peer.ID && i != other.index {
			return c.fleet.machines[i]
		}
	}
	return nil
}

// recipient returns the machine that receives what m sends to the node id.
func (c *connections) recipient(m *machine, id store.NodeID) (int, bool) {
	for _, duplicate := range c.fleet.directory.copies {
		if c.peerIDs[m.index][duplicate.machine] == id {
			return duplicate.machine, true
		}
	}
	i, ok := c.fleet.directory.byID[id]
	if ids := c.peerIDs[m.index]; ok && ids[i] != id && slices.Contains(ids, id) {
		return slices.Index(ids, id), true // the stream of m still leads to a copy that has stopped
	}
	return i, ok
}

// accepts reports whether m accepts the message in. Of two machines that run as the same node, it
// listens only to the one to which it is connected.
func (c *connections) accepts(m *machine, in *input) bool {
	return !c.fleet.machines[in.other].IsDuplicate() || c.peerIDs[m.index][in.other] == in.from
}

package engine

import (
	"slices"

	"hearsay/sim"
	"hearsay/store"
)

// An inbox has the inputs for the next steps of a machine.
type inbox struct {
	inputs []input
	bytes  int // of the messages among them
}

// An input is one thing that a node receives in a step.
type input struct {
	kind   sim.Kind // Arrived, PeerUp, PeerDown, ClientRequest, or what an operator wants
	other  int
	others []int        // that an operator wants removed together
	from   store.NodeID // the sender of the message
	op     operation

	verified bool // of a PeerUp: the node knows the peer's disk

	packet    *packet // a message
	corrupted bool    // it is not what was sent
}

func (in *input) size() int {
	if in.packet == nil {
		return 0
	}
	return len(in.packet.data)
}

// The bounds of a machine, as a server has them. There is one more input for each peer at most, a
// PeerUp or PeerDown.
const (
	maxInbox      = 1024
	maxInboxBytes = 8 << 20
	maxStepInputs = 64      // of one step
	maxStepBytes  = 1 << 20 // likewise, of messages
)

// deliver hands an input to m. An input that finds the inbox full is lost. News of a peer is not:
// it replaces older news of the same peer.
func (w *World) deliver(m *machine, in input) {
	if m.node == nil {
		if in.kind == sim.Arrived {
			w.stats.LostAtDownNode++
		}
		return
	}
	switch in.kind {
	case sim.PeerUp, sim.PeerDown:
		m.inbox.dropPeerNews(in.other)
	default:
		if len(m.inbox.inputs) >= maxInbox || m.inbox.bytes+in.size() > maxInboxBytes {
			w.stats.LostAtFullInbox++
			return
		}
	}
	m.inbox.inputs = append(m.inbox.inputs, in)
	m.inbox.bytes += in.size()
	w.checkInbox(m)
	w.startStep(m)
}

// checkInbox checks that the inbox of m keeps to its bounds, with one PeerUp or PeerDown for each peer.
func (w *World) checkInbox(m *machine) {
	w.stats.LongestInbox = max(w.stats.LongestInbox, len(m.inbox.inputs))
	if len(m.inbox.inputs) > maxInbox+w.cfg.Nodes || m.inbox.bytes > maxInboxBytes {
		w.violated(sim.BoundedResources, m, "holds %d inputs of %d bytes in its inbox", len(m.inbox.inputs), m.inbox.bytes)
	}
}

func (b *inbox) dropPeerNews(other int) {
	if i := b.peerNews(other); i >= 0 {
		b.inputs = slices.Delete(b.inputs, i, i+1)
	}
}

// peerNews returns the place of news of a peer, -1 if there is none.
func (b *inbox) peerNews(other int) int {
	return slices.IndexFunc(b.inputs, func(in input) bool { return (in.kind == sim.PeerUp || in.kind == sim.PeerDown) && in.other == other })
}

package engine

import (
	"slices"

	"hearsay/sim"
	"hearsay/store"
)

// An inbox queues the inputs for the next steps of a machine.
type inbox struct {
	inputs []input
	bytes  int // total size of the messages among the inputs
}

// An input is one thing that a node receives in a step.
type input struct {
	source inputSource
	kind   sim.Kind     // Arrived, PeerUp, PeerDown, ClientRequest, or a request of an operator
	other  int          // the machine of the peer or the sender
	others []int        // the machines that a ForgetRequest names
	cause  *sim.Fault   // the fault for which an operator drains or forgets a node, if any
	from   store.NodeID // the sender of the message
	op     *operation   // the write of a ClientRequest

	verified bool // for a PeerUp: the node has checked that the peer's disk is not outdated or a copy

	packet packet // the message of an Arrived
}

// An inputSource is a part that gives inputs to machines. What an input means for a node depends on
// the moment at which it leaves the inbox, so the machine then passes it back to its source.
type inputSource interface {
	// applyInput feeds in to the step that the machine with that index is preparing.
	applyInput(machine int, in *input)
}

// These limits are the same as in a real server. Beyond maxInbox, an inbox also has room for one
// PeerUp or PeerDown for each peer.
const (
	maxInbox      = 1024
	maxInboxBytes = 8 << 20
	maxStepInputs = 64      // inputs in one step
	maxStepBytes  = 1 << 20 // bytes of messages in one step
)

// add appends an input, or reports false if the inbox is full. A PeerUp or PeerDown always fits,
// because it replaces any earlier one for the same peer.
func (b *inbox) add(in input) bool {
	if in.isPeerNews() {
		if i := b.peerNews(in.other); i >= 0 {
			b.inputs = slices.Delete(b.inputs, i, i+1)
		}
	} else if len(b.inputs) >= maxInbox || b.bytes+in.packet.size > maxInboxBytes {
		return false
	}
	b.inputs = append(b.inputs, in)
	b.bytes += in.packet.size
	return true
}

// addVerified queues a PeerUp again after the node has checked the peer's disk. The input goes to
// the front, ahead of the messages that the peer has sent. addVerified reports false if the inbox
// has a newer PeerUp or PeerDown for that peer, which means that the connection has broken in the
// meantime.
func (b *inbox) addVerified(in input) bool {
	if b.peerNews(in.other) >= 0 {
		return false
	}
	in.verified = true
	b.inputs = slices.Insert(b.inputs, 0, in)
	return true
}

// take calls apply for the inputs of one step, removes them, and returns their number.
func (b *inbox) take(apply func(*input)) (taken int) {
	bytes := 0
	for ; taken < len(b.inputs) && taken < maxStepInputs && bytes < maxStepBytes; taken++ {
		bytes += b.inputs[taken].packet.size
		apply(&b.inputs[taken])
	}
	b.inputs = slices.Delete(b.inputs, 0, taken)
	if len(b.inputs) == 0 {
		b.inputs = emptied(b.inputs)
	}
	b.bytes -= bytes
	return taken
}

// emptied returns an empty list of inputs. It reuses the memory of list unless that has grown in a
// burst, as when a node meets a thousand peers.
func emptied[T any](list []T) []T {
	if cap(list) > maxStepInputs {
		return nil
	}
	clear(list)
	return list[:0]
}

func (b *inbox) len() int { return len(b.inputs) }

// peerNews returns the index of the PeerUp or PeerDown for a peer, or -1 if there is none.
func (b *inbox) peerNews(other int) int {
	return slices.IndexFunc(b.inputs, func(in input) bool { return in.isPeerNews() && in.other == other })
}

func (in *input) isPeerNews() bool { return in.kind == sim.PeerUp || in.kind == sim.PeerDown }

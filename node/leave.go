package node

import (
	"errors"
	"fmt"

	"hearsay/clock"
	"hearsay/gossip/membership"
)

// ErrDrain refuses a DrainRequest.
var ErrDrain = errors.New("cannot drain")

// Epoch returns the members of the cluster as far as the node knows. The caller does not change it.
func (n *Node) Epoch() *membership.Epoch { return n.engine.Membership().Epoch() }

func (r ForgetRequest) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	if r.SwitchedOff {
		n.engine.Membership().SetSwitchedOff(r.IDs)
	}
	err := n.engine.Forget(now, r.IDs, r.Force)
	if err != nil {
		n.engine.Membership().SetSwitchedOff(nil)
	}
	n.reply(Reply{Ticket: r.Ticket, Err: err})
}

func (r DrainRequest) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	n.reply(Reply{Ticket: r.Ticket, Err: n.drain()})
}

func (n *Node) drain() error {
	switch {
	case n.engine.Membership().Replaced():
		return fmt.Errorf("%w: %w", ErrDrain, ErrReplaced)
	case n.engine.Recovering():
		return fmt.Errorf("%w: the recovery of its cluster is not complete", ErrDrain)
	case !n.membership.member && !n.membership.draining:
		return fmt.Errorf("%w: it is no member of the cluster", ErrDrain)
	case len(n.Epoch().Members) == 1 && n.membership.member:
		return fmt.Errorf("%w: it is the only member of the cluster, and all data would be gone", ErrDrain)
	}
	n.membership.draining = true
	return nil
}

func (r CancelDrainRequest) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	n.reply(Reply{Ticket: r.Ticket, Err: n.cancelDrain(now)})
}

func (n *Node) cancelDrain(now clock.Reading) error {
	m := n.engine.Membership()
	switch {
	case !n.membership.draining && !m.LeavePending():
		return errors.New("cannot cancel the drain: the node is not draining")
	case !m.IsMember():
		return fmt.Errorf("cannot cancel the drain: %w; restart it to join as a new member", ErrLeft)
	}
	n.membership.draining = false
	m.Stay(now.Mono)
	return nil
}

// Drained reports whether the node has left since a DrainRequest. A node that others removed before
// it had handed over its writes has not.
func (n *Node) Drained() bool { return n.membership.drained }

// DrainResult interprets a read view that follows the Reply to a DrainRequest. It returns done and a
// nil error only if the node has confirmed that it has left. A nil view stands for a node that has stopped.
func DrainResult(f *ReadView) (done bool, err error) {
	switch {
	case f == nil:
		return true, errors.New("the node stopped before it had left the cluster")
	case f.Drained:
		return true, nil
	case f.State != Draining && f.State != Removed:
		return true, errors.New("the drain was cancelled")
	}
	return false, nil
}

// leave asks for the removal of a draining node once others hold all that it wrote.
func (n *Node) leave(now clock.Reading) {
	if !n.membership.draining || n.membership.drained {
		return
	}
	if n.membership.member && len(n.large.offered) == 0 && n.engine.HandedOver() {
		n.engine.Membership().Leave(now.Mono)
	}
	n.membership.drained = n.engine.Left()
}

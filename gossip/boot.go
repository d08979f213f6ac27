package gossip

import (
	"hearsay/clock"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// boots say whether the disks of this node and of others are the right ones.
type boots struct {
	check bootcheck.Check
	disks *bootcheck.Disks
}

// VerifyDisk is called before PeerUp, with the starts of the peer's disk. The error, ErrOtherDisk,
// says why there may be no stream to the peer. What SaveBoots returns then has to be durable before
// the stream is used.
func (e *Engine) VerifyDisk(id store.NodeID, history bootcheck.History) error {
	return e.boots.disks.Verify(e.membership.Epoch(), id, history)
}

// SaveBoots returns the starts of members that this node knows, and whether they changed since the
// last SaveBoots.
func (e *Engine) SaveBoots() ([]bootcheck.KnownBoot, bool) { return e.boots.disks.Save() }

// checkBoot takes in what p knows of this node's earlier starts.
func (e *Engine) checkBoot(p *peer, s *Status) error {
	if !s.Full || !e.isOfThisEpoch(s) {
		return nil
	}
	return e.boots.check.Answer(p.ID, s.ReceiverClosed)
}

// isOfThisEpoch reports whether s says what its sender knows of this node as a member.
func (e *Engine) isOfThisEpoch(s *Status) bool {
	return e.membership.IsMember() && s.Facts.Epoch == e.membership.Epoch().Number
}

// confirmBoot compares this node's own writes with what p holds of them. P's version vector is
// complete.
func (e *Engine) confirmBoot(p *peer, s *Status) {
	if e.boots.check.Pending() && e.isOfThisEpoch(s) && e.holdsAll(p.held.vector.Of(e.self.ID)) {
		e.boots.check.Confirm(p.ID)
	}
}

// passedBootCheck reports whether this node is known to hold all that it ever wrote. It asks the
// members that have not said so.
func (e *Engine) passedBootCheck() bool {
	missing := e.boots.check.Missing(e.membership.Epoch().Members)
	for _, id := range missing {
		if p := e.peer(id); p != nil {
			e.requestFullStatus(p)
		}
	}
	return len(missing) == 0
}

// asksForPromise reports whether an answer to m may bind this node, or contradict what it promised
// before its last start.
func asksForPromise(m Message) bool {
	switch m := m.(type) {
	case *LeaseMessage:
		return true
	case *MembershipMessage:
		return m.Step == membership.Prepare || m.Step == membership.Accept || m.Step == membership.CheckQuorum
	}
	return false
}

// closedBy returns the timestamp up to which p is known to have closed, zero if that is unknown.
// The timestamp at which a member was admitted counts as closed, but the member did not say so
// itself.
func (e *Engine) closedBy(p *peer) clock.Timestamp {
	i := e.progress.Index(p.ID)
	if i < 0 {
		return clock.Timestamp{}
	}
	closed := clock.Later(e.progress.Complete(i), e.Resolved()) // which may be from before a restart of this node
	if closed.Compare(e.progress.Members()[i].Since) <= 0 {
		return clock.Timestamp{}
	}
	return closed
}

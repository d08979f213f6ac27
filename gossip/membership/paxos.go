package membership

import (
	"slices"
	"time"

	"hearsay/store"
)

// proposal is a ballot of this node.
type proposal struct {
	ballot   Ballot
	value    Epoch  // the epoch to propose
	highest  Ballot // in which a member had accepted value
	proposed bool   // the Accept is sent
	recovers bool   // its quorum is all members but removals; see recover.go
	// superseded are the identities of recoveries that survivors have accepted before.
	superseded []uint64
	reports    []memberReport
	accepted   []store.NodeID
	// tiebreakers are what members suggest for their regions.
	tiebreakers map[string]store.NodeID
	removals    []store.NodeID // members to remove
	offline     []store.NodeID // those of removals that findOffline named
	outgoing    []store.NodeID // see Membership.outgoing
	silence     time.Duration  // how long no remaining member had a stream to removals
}

func (r *Membership) startProposal() {
	if a := r.proposal; a != nil && r.mayPropose(a) {
		r.countFailedRemoval()
	}
	r.proposal = &proposal{ballot: Ballot{Round: r.hardState.Promised.Round + 1, Node: r.self.Node}, tiebreakers: map[string]store.NodeID{}, removals: r.nextRemovals()}
	r.proposal.offline, r.proposal.silence = r.findOffline(r.proposal.removals), never
	r.proposal.outgoing = r.outgoing()
	r.due = r.now + r.retryDelay()
	m := Message{Step: Prepare, Number: r.hardState.Epoch.Number + 1, Ballot: r.proposal.ballot, Removals: r.proposal.removals}
	r.sendToMembers(m)
	r.receivePrepare(r.self.Node, &m)
}

func (r *Membership) sendToMembers(m Message) {
	r.send(m, r.hardState.Epoch.nodesWhere(func(other Member) bool { return other.Node != r.self.Node })...)
}

func (r *Membership) send(m Message, to ...store.NodeID) {
	if len(to) > 0 && !r.Replaced() {
		r.out = append(r.out, Envelope{To: to, Message: m})
	}
}

func (r *Membership) reply(to store.NodeID, m Message) {
	if to == r.self.Node {
		r.receiveVote(to, &m)
		return
	}
	r.send(m, to)
}

// isForNextEpoch also sends the present epoch to a sender that is behind.
func (r *Membership) isForNextEpoch(from store.NodeID, m *Message) bool {
	if m.Number <= r.hardState.Epoch.Number {
		r.send(Message{Step: Decided, Value: r.hardState.Epoch}, from)
		return false
	}
	return m.Number == r.hardState.Epoch.Number+1 && r.IsMember()
}

func (r *Membership) receivePrepare(from store.NodeID, m *Message) {
	if !r.isForNextEpoch(from, m) {
		return
	}
	if m.Ballot.Compare(r.hardState.Promised) <= 0 {
		r.reply(from, Message{Step: Reject, Number: m.Number, Ballot: r.hardState.Promised})
		return
	}
	r.hardState.Promised = m.Ballot
	r.dirty = true
	r.noteGrantsExpired()
	if len(m.Removals) > 0 && from != r.self.Node {
		// A removal waits for all remaining members, other ballots for a majority. So a ballot
		// started now would always win.
		r.due = max(r.due, r.now+r.retryDelay()/2)
	}
	promise := Message{
		Step: Promise, Number: m.Number, Ballot: m.Ballot, Accepted: r.hardState.Accepted, Value: r.hardState.Value,
		GrantsExpired: r.grantsExpired, Resolved: r.owner.Resolved(), Tiebreaker: r.owner.Tiebreaker(),
	}
	if len(m.Removals) > 0 {
		r.removal.proposed, r.removal.proposedAt = slices.Clone(m.Removals), r.now
		if r.grantorsAt == 0 {
			r.grantorsAt = r.now // a node that restarted during a ballot has not begun to wait for its grants
		}
		// A node to be removed reports too, because the ballot may have to keep it.
		others := slices.DeleteFunc(slices.Clone(m.Removals), func(id store.NodeID) bool { return id == r.self.Node })
		promise.Silence = r.leastSilence(others) // before reportHeld rejects them
		if held, ok := r.reportHeld(others); ok {
			promise.Held, promise.Timestamp = held, r.owner.NextTimestamp()
		}
	}
	r.reply(from, promise)
}

func (r *Membership) receiveAccept(from store.NodeID, m *Message) {
	if !r.isForNextEpoch(from, m) || m.Value.Number != m.Number || r.Recovering() && !m.Value.recovers() {
		return
	}
	if m.Ballot.Compare(r.hardState.Promised) < 0 {
		r.reply(from, Message{Step: Reject, Number: m.Number, Ballot: r.hardState.Promised})
		return
	}
	r.hardState.Promised, r.hardState.Accepted, r.hardState.Value = m.Ballot, m.Ballot, m.Value
	r.dirty = true
	// If the proposer fails, another member completes the ballot. Earlier ballots would only
	// compete.
	r.due = r.now + r.retryDelay()
	r.reply(from, Message{Step: Accepted, Number: m.Number, Ballot: m.Ballot})
}

func (r *Membership) receiveVote(from store.NodeID, m *Message) {
	a := r.proposal
	if a == nil || m.Number != r.hardState.Epoch.Number+1 || !r.hardState.Epoch.hasMember(from) {
		return
	}
	if m.Step == Reject {
		// The next ballot must be higher.
		if m.Ballot.Compare(r.hardState.Promised) > 0 {
			r.hardState.Promised.Round = m.Ballot.Round
			r.dirty = true
		}
		return
	}
	if m.Ballot != a.ballot {
		return
	}
	if a.recovers {
		r.countRecoveryVote(a, from, m)
		return
	}
	if m.Step == Promise {
		r.countPromise(a, from, m)
		return
	}
	if !a.proposed {
		return // nobody can have accepted what was not proposed
	}
	a.accepted = insert(a.accepted, from)
	if len(a.accepted) == r.hardState.Epoch.majority() {
		r.decide(a.value)
	}
}

func (r *Membership) countPromise(a *proposal, from store.NodeID, m *Message) {
	if a.proposed {
		return
	}
	if m.Accepted.Compare(a.highest) > 0 {
		a.highest, a.value = m.Accepted, m.Value
	}
	if slices.ContainsFunc(a.reports, func(v memberReport) bool { return v.node == from }) {
		return
	}
	if !slices.Contains(a.removals, from) {
		a.silence = min(a.silence, m.Silence)
	}
	a.reports = append(a.reports, memberReport{from, m.GrantsExpired, m.Resolved, m.Held, m.Timestamp})
	// One node names the tiebreaker of a region: its first member or, where that is not up, the proposer.
	// Members that disagree would change their region for ever.
	promiser, _ := r.hardState.Epoch.Member(from)
	if m.Tiebreaker != "" && (from == r.self.Node || from == r.hardState.Epoch.Nodes(promiser.Region)[0]) {
		a.tiebreakers[promiser.Region] = m.Tiebreaker
	}
	if r.mayPropose(a) && (a.value.Number > 0 || !a.awaitsReports(&r.hardState.Epoch) && r.urgent(a)) {
		r.propose(a)
	}
}

// urgent reports whether a should not wait for more promises.
func (r *Membership) urgent(a *proposal) bool {
	if len(a.removals) > 0 {
		// A grantor that leaves may have to consent.
		now := &r.hardState.Epoch
		left := Epoch{Members: without(now.Members, a.removals)}
		return left.setGrantors(now, a, r.cfg.Horizon) ||
			!slices.ContainsFunc(a.removals, func(id store.NodeID) bool { return a.reportOf(id).node == "" && !r.silent(id) })
	}
	return len(r.admissible(nil)) > 0 || !r.hardState.MinTimestamp.IsZero() || len(r.hardState.RejectedNodes) > 0 || len(a.reports) == len(r.hardState.Epoch.Members)
}

func (r *Membership) mayPropose(a *proposal) bool {
	return !a.proposed && !a.recovers && len(a.reports) >= r.hardState.Epoch.majority()
}

func (r *Membership) propose(a *proposal) {
	if a.value.Number == 0 {
		a.value = r.nextEpoch(a)
	}
	if !a.value.hasMember(r.self.Node) {
		// This node would be gone before another member knows the epoch.
		r.proposal, r.due = nil, r.now+r.retryDelay()
		return
	}
	if r.hardState.MinTimestamp.IsZero() && len(r.hardState.RejectedNodes) == 0 && a.highest == (Ballot{}) && a.value.same(&r.hardState.Epoch) && !r.staying() {
		r.proposal = nil
		r.scheduleGrantorCheck()
		return
	}
	a.proposed = true
	accept := Message{Step: Accept, Number: a.value.Number, Ballot: a.ballot, Value: a.value}
	r.sendToMembers(accept)
	r.receiveAccept(r.self.Node, &accept)
}

// nextEpoch returns the epoch to propose. One MinTimestamp, above all that this node has closed,
// serves all its proposals.
func (r *Membership) nextEpoch(a *proposal) Epoch {
	now, admit := &r.hardState.Epoch, r.admissible(a.removals)
	if r.hardState.MinTimestamp.IsZero() && len(admit) > 0 {
		r.hardState.MinTimestamp = r.owner.NextTimestamp()
		r.dirty = true
	}
	next := Epoch{
		Number: now.Number + 1, Cluster: now.Cluster, Proposer: r.self.Node, MinTimestamp: r.hardState.MinTimestamp,
		Members: without(now.Members, a.removals), Removed: slices.Clone(now.Removed), Recovery: now.Recovery,
	}
	if next.recordRemovals(now, a, r.cfg.Horizon); next.countRanges() > MaxRanges {
		a.removals, r.removal.notBefore = nil, r.now+removalPause*r.cfg.RetryTimeout
		return r.nextEpoch(a)
	}
	for _, m := range admit {
		m.Since = next.MinTimestamp
		i, _ := next.find(m.Node)
		next.Members = slices.Insert(next.Members, i, m)
	}
	if !next.setGrantors(now, a, r.cfg.Horizon) {
		r.removeFewer(a)
		return r.nextEpoch(a)
	}
	return next
}

// decide also informs the members that e removes.
func (r *Membership) decide(e Epoch) {
	for _, m := range r.hardState.Epoch.Members {
		if !e.hasMember(m.Node) {
			r.send(Message{Step: Decided, Value: e}, m.Node)
		}
	}
	r.adopt(e)
	r.sendToMembers(Message{Step: Decided, Value: e})
}

package membership

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// This file recovers a cluster that has permanently lost its majority.
//
// A recovery is a removal with another quorum. The survivors report their writes of the lost members
// as for any removal, and all of them, instead of a majority, accept the next epoch. Because the lost
// members could decide a different next epoch, the recovered epoch has a new cluster identity, and so
// the two can never be confused.

// A Recovery describes the last recovery in the history of a cluster. It is zero if there was none.
type Recovery struct {
	// Replaces lists the identities that the cluster had before, oldest first, up to MaxReplaced. It
	// includes those of interrupted recoveries, which a lost member may know as decided.
	Replaces []uint64
	// Epoch is the number of the first epoch with the present identity.
	Epoch uint64
	// Timestamp is above every write that a survivor had. A node has all of these writes once its
	// resolved timestamp has reached Timestamp.
	Timestamp clock.Timestamp
}

// MaxReplaced bounds Recovery.Replaces. A member of an older cluster counts as a member of an
// unrelated cluster.
const MaxReplaced = 16

var (
	// ErrRecover is wrapped by the errors of CheckRecovery. Nothing has changed.
	ErrRecover = errors.New("cannot recover")
	// ErrHasMajority is wrapped beside ErrRecover if the cluster does not need a recovery.
	ErrHasMajority = errors.New("a majority of the members is reachable")
)

// A recoveryAttempt is an operator's request that no survivor has accepted yet, as far as this node
// knows.
type recoveryAttempt struct {
	lost     []store.NodeID // sorted
	deadline time.Duration
}

// recoveryBallots is about how many ballots a call of Recover starts.
const recoveryBallots = 5

// WasLost reports whether the last recovery left the member id behind in the replaced cluster.
func (e *Epoch) WasLost(id store.NodeID) bool {
	if e.Recovery.Epoch == 0 {
		return false
	}
	r, removed := e.WasRemoved(id)
	return removed && r.Epoch == e.Recovery.Epoch
}

// Continues reports whether the cluster of e has that identity, or had it before a recovery.
func (e *Epoch) Continues(cluster uint64) bool {
	return e.Cluster == cluster || slices.Contains(e.Recovery.Replaces, cluster)
}

// recovers reports whether e is the first epoch of a recovered cluster.
func (e *Epoch) recovers() bool { return e.Number > 0 && e.Number == e.Recovery.Epoch }

// Recovering reports whether this node has accepted a recovery, and does not know the decision yet.
// Other survivors may already be in the new cluster, so the node takes no further part in the old
// one, and it completes the recovery even after a restart.
func (r *Membership) Recovering() bool { return r.hardState.Value.recovers() }

// ignoresEpoch reports whether the recovery that this node has accepted takes precedence over e. It
// does not if e comes from one of that recovery's survivors: a survivor that has gone on to another
// epoch will never accept the recovery, which therefore cannot be decided.
func (r *Membership) ignoresEpoch(from store.NodeID, e *Epoch) bool {
	accepted := &r.hardState.Value
	return r.Recovering() && !e.Continues(accepted.Cluster) && !accepted.hasMember(from)
}

// Replaced reports whether a recovery has replaced this node's cluster without this node. The node
// then sends and handles no membership messages, even after a restart.
func (r *Membership) Replaced() bool { return r.hardState.Replaced }

// CheckRecovery returns why this node may not recover the cluster without the members in lost, or nil.
// The node has a stream to each of up.
func (r *Membership) CheckRecovery(lost, up []store.NodeID) error {
	e := &r.hardState.Epoch
	if !r.IsMember() || r.Replaced() {
		return fmt.Errorf("%w: this node is not a member of the cluster: ask a member that has its data", ErrRecover)
	}
	reachable := 0
	var running, unnamed []string
	for _, m := range e.Members {
		isUp, isLost := m.Node == r.self.Node || slices.Contains(up, m.Node), slices.Contains(lost, m.Node)
		switch {
		case isUp && isLost:
			running = append(running, m.label())
		case !isUp && !isLost:
			unnamed = append(unnamed, m.label())
		}
		if isUp {
			reachable++
		}
	}
	slices.Sort(running)
	slices.Sort(unnamed)
	switch {
	case reachable >= e.majority() && !r.Recovering():
		return fmt.Errorf("%w: %w (%d of %d): remove lost members with 'hearsay cluster forget'", ErrRecover, ErrHasMajority, reachable, len(e.Members))
	case len(running) > 0:
		return fmt.Errorf("%w: named as lost, but reachable: %s", ErrRecover, strings.Join(running, ", "))
	case len(unnamed) > 0:
		return fmt.Errorf("%w: neither reachable nor named as lost: %s: start these members, or add them to --lost", ErrRecover, strings.Join(unnamed, ", "))
	}
	return nil
}

// Recover starts to replace the cluster by a new one without the members in lost, which
// CheckRecovery has accepted. The recovery is decided when Epoch has another Cluster. If a survivor
// does not respond, or has recently seen a lost member, the attempt ends after a few ballots.
func (r *Membership) Recover(now time.Duration, lost []store.NodeID) {
	r.advanceTo(now)
	if r.recovery == nil {
		r.due = now // a repeated request does not interrupt the ballot
	}
	lost = r.hardState.Epoch.nodesWhere(func(m Member) bool { return slices.Contains(lost, m.Node) })
	r.recovery = &recoveryAttempt{lost: lost, deadline: now + recoveryBallots*r.cfg.RetryTimeout}
}

// tickRecovery starts a ballot if a recovery is in progress, and reports whether it did.
func (r *Membership) tickRecovery() bool {
	if r.recovery != nil && r.now >= r.recovery.deadline && !r.Recovering() {
		r.recovery, r.proposal = nil, nil
	}
	var lost []store.NodeID
	switch {
	case r.recovery != nil:
		lost = r.recovery.lost
	case r.Recovering():
		lost = r.hardState.Epoch.nodesWhere(func(m Member) bool { return !r.hardState.Value.hasMember(m.Node) })
	default:
		return false
	}
	r.proposal = &proposal{ballot: Ballot{Round: r.hardState.Promised.Round + 1, Node: r.self.Node}, recovers: true, removals: lost, offline: lost, silence: never}
	r.due = r.now + r.retryDelay()
	r.sendToSurvivors(Message{Step: Prepare, Number: r.hardState.Epoch.Number + 1, Ballot: r.proposal.ballot, Removals: lost})
	return true
}

// survivors returns the members that the recovery ballot a keeps. They are its quorum.
func (a *proposal) survivors(e *Epoch) []store.NodeID {
	return e.nodesWhere(func(m Member) bool { return !slices.Contains(a.removals, m.Node) })
}

// sendToSurvivors sends a message of the present recovery ballot to its quorum, this node included.
func (r *Membership) sendToSurvivors(m Message) {
	survivors := r.proposal.survivors(&r.hardState.Epoch)
	r.send(m, slices.DeleteFunc(survivors, func(id store.NodeID) bool { return id == r.self.Node })...)
	r.Receive(r.now, r.self.Node, &m)
}

// countRecoveryVote counts a Promise or an Accepted for the recovery ballot a.
func (r *Membership) countRecoveryVote(a *proposal, from store.NodeID, m *Message) {
	survivors := a.survivors(&r.hardState.Epoch)
	switch {
	case !slices.Contains(survivors, from):
	case m.Step == Accepted && a.proposed:
		if a.accepted = insert(a.accepted, from); len(a.accepted) == len(survivors) {
			r.decide(a.value)
		}
	case m.Step == Promise && a.reportOf(from).node == "":
		if m.Value.recovers() { // an ordinary epoch belongs to the old cluster
			a.superseded = append(append(a.superseded, m.Value.Recovery.Replaces...), m.Value.Cluster)
			if m.Accepted.Compare(a.highest) > 0 {
				a.highest, a.value = m.Accepted, m.Value
			}
		}
		a.silence = min(a.silence, m.Silence)
		a.reports = append(a.reports, memberReport{from, m.GrantsExpired, m.Resolved, m.Held, m.Timestamp})
		if len(a.reports) < len(survivors) {
			return
		}
		// An earlier recovery may have been decided, so this ballot completes it. If that recovery has
		// other survivors, only an operator's request may supersede it, and the new cluster replaces both.
		sameSurvivors := slices.EqualFunc(a.value.Members, survivors, func(m Member, id store.NodeID) bool { return m.Node == id })
		if sameSurvivors || r.recovery != nil && r.draftRecovery(a) {
			a.proposed = true
			r.sendToSurvivors(Message{Step: Accept, Number: a.value.Number, Ballot: a.ballot, Value: a.value})
		}
	}
}

// draftRecovery sets a.value to the first epoch of the new cluster. It reports false if the reports of
// the survivors do not allow that yet.
func (r *Membership) draftRecovery(a *proposal) bool {
	now := &r.hardState.Epoch
	if a.awaitsReports(now) || a.silence < r.cfg.Silence {
		return false
	}
	replaces := slices.Clone(now.Recovery.Replaces)
	for _, id := range a.superseded {
		if id != now.Cluster && !slices.Contains(replaces, id) {
			replaces = append(replaces, id)
		}
	}
	replaces = append(replaces, now.Cluster)
	next := Epoch{
		Number: now.Number + 1, Cluster: max(1, r.rand("recovered cluster", now.Cluster, uint64(r.owner.Wall()))), Proposer: r.self.Node,
		Members: without(now.Members, a.removals), Removed: slices.Clone(now.Removed),
		Recovery: Recovery{Replaces: replaces[max(0, len(replaces)-MaxReplaced):], Epoch: now.Number + 1},
	}
	for _, v := range a.reports {
		next.Recovery.Timestamp = clock.Later(next.Recovery.Timestamp, v.maxTimestamp)
	}
	next.recordRemovals(now, a, r.cfg.Horizon)
	if next.countRanges() > MaxRanges || !next.setGrantors(now, a, r.cfg.Horizon) {
		return false
	}
	a.value = next
	return true
}

// receiveForeignEpoch handles an epoch of another cluster. Two clusters never merge, so the epoch
// matters only if its cluster has replaced this node's.
func (r *Membership) receiveForeignEpoch(e Epoch) {
	own, replaces := &r.hardState.Epoch, e.Recovery.Replaces
	if !slices.Contains(replaces, own.Cluster) {
		return
	}
	survived := e.hasMember(r.self.Node) && replaces[len(replaces)-1] == own.Cluster && e.Recovery.Epoch == own.Number+1
	if survived || !r.IsMember() {
		r.adopt(e)
		return
	}
	r.hardState.Replaced, r.dirty = true, true
}

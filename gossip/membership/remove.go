package membership

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/store"
)

// The remaining members first report which writes of a removed one they hold, and then accept no
// more of them. The epoch names the union. A majority of reports is not enough, because another
// member may hold more and show it.

// removal says which members this node was asked to remove, and when it may start.
type removal struct {
	forget         []store.NodeID // for an operator, sorted
	leave          []store.NodeID // at their own request in this epoch, sorted
	notBefore      time.Duration
	failures       int            // in a row
	silentForAllAt time.Duration  // until then another member has seen those that are silent here
	proposed       []store.NodeID // by the last ballot with removals, of any member
	proposedAt     time.Duration
}

// ErrForget is returned by Forget. Nothing changed.
var ErrForget = errors.New("cannot forget a member")

// Find returns the member with the name or id.
func (e *Epoch) Find(name string) (store.NodeID, error) {
	if m, ok := e.Member(store.NodeID(name)); ok {
		return m.Node, nil
	}
	var found []string
	for _, m := range e.Members {
		if m.Name == name {
			found = append(found, string(m.Node))
		}
	}
	switch len(found) {
	case 0:
		return "", fmt.Errorf("no member has the name or id %q", name)
	case 1:
		return store.NodeID(found[0]), nil
	}
	return "", fmt.Errorf("%d members have the name %q: give the id of one: %s", len(found), name, strings.Join(found, ", "))
}

// Forget starts to remove ids, which must be silent unless force is set. The removal is done when
// Epoch lacks them.
func (r *Membership) Forget(now time.Duration, ids []store.NodeID, force bool) error {
	r.advanceTo(now)
	e := &r.hardState.Epoch
	if !r.IsMember() {
		return fmt.Errorf("%w: this node is not a member: ask a member", ErrForget)
	}
	up := 1
	var silent []string
	for _, m := range e.Members {
		forgotten := slices.Contains(ids, m.Node)
		switch {
		case m.Node == r.self.Node && forgotten:
			return fmt.Errorf("%w: %s is the node that got the request: drain it, or ask another member", ErrForget, m.label())
		case m.Node == r.self.Node:
		case !r.silent(m.Node) && forgotten && !force:
			return fmt.Errorf("%w: %s was up less than %v ago: drain it, wait, or use --force", ErrForget, m.label(), r.cfg.Silence)
		case !r.silent(m.Node):
			up++
		case !forgotten:
			silent = append(silent, m.label())
		}
	}
	for _, id := range ids {
		if !e.hasMember(id) {
			return fmt.Errorf("%w: %s is not a member", ErrForget, id)
		}
	}
	switch {
	case up < e.majority():
		return fmt.Errorf("%w: no majority: this node reaches %d of %d members and needs %d", ErrForget, up, len(e.Members), e.majority())
	case len(silent) > 0:
		return fmt.Errorf("%w: also silent: %s: they may hold writes that no other member has: restart them, or forget them together", ErrForget, strings.Join(silent, ", "))
	}
	if err := r.checkGrantorsRemain(ids); err != nil {
		return err
	}
	for _, id := range ids {
		r.removal.forget = insert(r.removal.forget, id)
	}
	r.removal.notBefore, r.due = 0, r.now
	return nil
}

// Leave starts to remove this node. Its owner must have handed over its writes.
func (r *Membership) Leave(now time.Duration) {
	r.advanceTo(now)
	if !r.leaving && r.IsMember() {
		r.leaving, r.due = true, r.now
		r.hardState.LeaveRequested, r.dirty = true, true
	}
}

// Stay undoes Leave as far as possible; see LeavePending. This node must be a member.
func (r *Membership) Stay(now time.Duration) {
	r.advanceTo(now)
	r.leaving, r.due = false, r.now
}

// LeavePending reports whether another member may still remove this node at its own request, even
// after Stay or a restart. A request cannot be taken back, but it is valid for the next epoch only.
// So a node that wants to stay proposes that epoch itself, and accepts no writes until it is decided.
func (r *Membership) LeavePending() bool { return r.hardState.LeaveRequested }

func (r *Membership) staying() bool { return r.LeavePending() && !r.leaving }

// Left reports whether this node was removed after Leave.
func (r *Membership) Left() bool { return r.leaving && !r.IsMember() }

func (r *Membership) requestLeave() {
	for _, member := range r.hardState.Epoch.Members {
		if member.Node != r.self.Node && !r.silent(member.Node) {
			r.send(Message{Step: LeaveRequest, Number: r.hardState.Epoch.Number + 1}, member.Node)
			return
		}
	}
}

func (r *Membership) receiveLeaveRequest(from store.NodeID, m *Message) {
	if !r.isForNextEpoch(from, m) || !r.hardState.Epoch.hasMember(from) {
		return
	}
	r.removal.leave = insert(r.removal.leave, from)
	if !r.leaving { // else two members that leave would interrupt each other's ballots for ever
		r.tickSoon()
	}
}

// RejectsWrites reports whether this node rejects writes of id, from its report about id until the
// next epoch. That includes all nodes removed earlier.
func (r *Membership) RejectsWrites(id store.NodeID) bool {
	if len(r.hardState.RejectedNodes) == 0 {
		return false
	}
	_, refused := slices.BinarySearch(r.hardState.RejectedNodes, id)
	_, removed := r.hardState.Epoch.findRemoved(id)
	return refused || removed
}

func (m Member) label() string { return cmp.Or(m.Name, string(m.Node)) }

// nextRemovals returns the members to remove. It returns none while another member is silent,
// because all must report. It also waits for grantsExpired: grantors cannot consent earlier, and a
// failed ballot restarts that wait.
func (r *Membership) nextRemovals() []store.NodeID {
	if r.now < r.removal.notBefore || r.grantsExpired.IsZero() {
		return nil
	}
	removals := r.removable()
	for _, id := range r.owner.Stopped(removals) {
		if r.hardState.Epoch.hasMember(id) {
			removals = insert(removals, id)
		}
	}
	for _, m := range r.hardState.Epoch.Members {
		if m.Node != r.self.Node && r.silent(m.Node) && !slices.Contains(removals, m.Node) {
			return nil
		}
	}
	return removals
}

// removable returns the other members, sorted, to remove for reasons other than their timestamps.
func (r *Membership) removable() []store.NodeID {
	return r.hardState.Epoch.nodesWhere(func(m Member) bool {
		return m.Node != r.self.Node && (slices.Contains(r.removal.forget, m.Node) || slices.Contains(r.removal.leave, m.Node) && r.mayConsent() || r.isGone(m))
	})
}

// mayConsent reports whether a grantor could consent now, judged by this node. A grantor that
// leaves waits for that up to a pause, because a failed ballot restarts the wait.
func (r *Membership) mayConsent() bool {
	ready := !r.grantsExpired.IsZero() && r.owner.Resolved().Compare(r.grantsExpired) >= 0
	return ready || r.now-r.adoptedAt >= removalPause*r.cfg.RetryTimeout
}

func (r *Membership) isGone(m Member) bool {
	silence := r.silence(m.Node)
	return silence >= r.cfg.Horizon && r.now >= r.removal.silentForAllAt || silence >= r.cfg.Silence && r.isReplaced(m)
}

func (r *Membership) isReplaced(m Member) bool {
	return slices.ContainsFunc(r.newcomers, func(n newcomer) bool { return n.replaces(m) && !r.silent(n.Node) })
}

func without(members []Member, removals []store.NodeID) []Member {
	return slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return slices.Contains(removals, m.Node) })
}

// countFailedRemoval pauses removals after maxFailedRemovals. Members cannot reject writes or delay
// newcomers for ever.
func (r *Membership) countFailedRemoval() {
	if r.removal.failures++; r.removal.failures < maxFailedRemovals {
		return
	}
	r.removal.failures, r.removal.notBefore = 0, r.now+removalPause*r.cfg.RetryTimeout
}

const (
	maxFailedRemovals = 3
	removalPause      = 4
)

// outgoing returns the members that a recent ballot tried to remove. Its proposer tries again after a
// pause.
func (r *Membership) outgoing() []store.NodeID {
	if r.now-r.removal.proposedAt > 2*removalPause*r.cfg.RetryTimeout {
		return nil
	}
	return r.removal.proposed
}

// reportHeld returns this node's writes of removals and of nodes removed earlier, and rejects more
// of them. It reports false if the node cannot tell yet.
func (r *Membership) reportHeld(removals []store.NodeID) (held []SeqRange, ok bool) {
	of := slices.Clone(removals)
	for _, removed := range r.hardState.Epoch.Removed {
		of = insert(of, removed.Node)
	}
	for _, id := range of {
		ranges, ok := r.owner.Held(id)
		if held = append(held, ranges...); !ok || len(held) > MaxRanges {
			return nil, false
		}
	}
	for _, id := range removals {
		r.hardState.RejectedNodes = insert(r.hardState.RejectedNodes, id)
	}
	return held, true
}

func (a *proposal) awaitsReports(e *Epoch) bool {
	return len(a.removals) > 0 && slices.ContainsFunc(e.Members, func(m Member) bool {
		return !slices.Contains(a.removals, m.Node) && a.reportOf(m.Node).maxTimestamp.IsZero()
	})
}

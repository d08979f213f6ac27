package node

import (
	"fmt"
	"time"

	"hearsay/clock"
	"hearsay/gossip/membership"
)

// A State is what a node may do. Only an Active one takes writes.
type State uint8

const (
	// Joining is until the cluster has admitted the node.
	Joining State = iota
	// CatchingUp is while the node installs a snapshot, because its data may have been deleted elsewhere.
	CatchingUp
	// ReadOnly is a member whose disk or clock does not allow writes now.
	ReadOnly
	// Active is a member that serves reads and writes.
	Active
	// Draining is a member that hands over its writes to leave the cluster.
	Draining
	// Removed is a node that has left.
	Removed
	// Recovering is a member of a recovered cluster until it has every write that a survivor had. It
	// serves neither reads nor writes.
	Recovering
	// Replaced is a member of a cluster that a recovery has replaced. It keeps its data, and never
	// serves reads or writes again.
	Replaced
)

func (s State) String() string {
	return [...]string{"joining", "catching up", "read-only", "active", "draining", "removed", "recovering", "replaced"}[s]
}

// Serves reports whether a node in state s may respond to clients at all, even to those that accept
// stale data.
func (s State) Serves() bool { return s != Recovering && s != Replaced }

// memberState is how the node stands to the cluster, by what its disk has.
type memberState struct {
	member          bool
	removed         error   // ErrRemoved, once the disk has the epoch that removes the node
	restart         bool    // see ErrRestart
	init            *Ticket // of the pending InitRequest
	draining        bool
	drained         bool // it has left, and a majority of the remaining members know that
	heardFromMember bool // see awaitingStatus
}

// Ready returns why the node takes no writes at now, nil if it does.
func (n *Node) Ready(now clock.Reading) error {
	_, reason := n.State(now)
	return reason
}

// State returns the node's state at now, and unless that is Active the reason. The reason
// wraps ErrNotReady.
func (n *Node) State(now clock.Reading) (State, error) {
	switch {
	case n.engine.Membership().Replaced():
		return Replaced, fmt.Errorf("%w: %w", ErrNotReady, ErrReplaced)
	case n.engine.Recovering():
		return Recovering, fmt.Errorf("%w: the cluster was recovered, and this node does not have the writes of all members yet", ErrNotReady)
	case n.membership.draining && n.membership.member:
		return Draining, fmt.Errorf("%w: draining", ErrNotReady)
	case n.membership.draining:
		return Removed, fmt.Errorf("%w: %w", ErrNotReady, ErrLeft)
	case n.engine.Membership().LeavePending():
		return Draining, fmt.Errorf("%w: its drain was interrupted, and a majority of the members has yet to confirm that it stays", ErrNotReady)
	case n.disk.full:
		return ReadOnly, fmt.Errorf("%w: %w, and it takes no writes until there is room", ErrNotReady, ErrDiskFull)
	}
	return n.mayTimestamp(now)
}

// mayTimestamp returns Active if the node may give a write a timestamp at now.
func (n *Node) mayTimestamp(now clock.Reading) (State, error) {
	refuse := func(s State, format string, args ...any) (State, error) {
		return s, fmt.Errorf("%w: "+format, append([]any{ErrNotReady}, args...)...)
	}
	switch {
	case n.Epoch().Number == 0:
		return refuse(Joining, "it knows no cluster yet: it waits for a member at --join, or for 'hearsay cluster init' if the cluster is new")
	case !n.membership.member:
		if other, taken := n.Epoch().Namesake(membership.Member{Node: n.cfg.ID, Region: n.cfg.Region, Name: n.cfg.Name}); taken {
			return refuse(Joining, "the cluster has a member of its name, %s, in its region: it takes that place once node %s is silent, or give it another --name", n.cfg.Name, other.Node)
		}
		return refuse(Joining, "the cluster has not admitted it yet")
	case n.engine.NeedsSnapshot():
		return refuse(CatchingUp, "%w", ErrNeedsSnapshot)
	case now.Wall < n.clocks.restartBound.Wall:
		return refuse(ReadOnly, "its clock has to pass the timestamps that it closed before its restart, in %v", time.Duration(n.clocks.restartBound.Wall-now.Wall))
	case n.awaitingClocks(now):
		return refuse(ReadOnly, "no clock comparison with another member since the start")
	case n.clockSkewed(now):
		return refuse(ReadOnly, "its clock is off from those of its peers by %v at least; set it right", n.engine.ClockSkew(now, 0).Abs().Round(time.Millisecond))
	case n.stopped != nil:
		return refuse(ReadOnly, "its timestamps ran %v ahead of its clock, which was wrong; the members whose clocks were right remove it, and it starts as another node", n.stopped.Lead.Round(time.Millisecond))
	case n.lead(now) > n.maxAhead():
		return refuse(ReadOnly, "its timestamps are %v ahead of its clock, and others reject them until that has passed", n.lead(now).Round(time.Millisecond))
	}
	return Active, nil
}

// statusWait is how long after its start a node keeps plain reads waiting for a member's status. It
// is less than a read waits by default, so a node that is cut off serves its first reads late
// instead of refusing them.
const statusWait = 1500 * time.Millisecond

// awaitingStatus reports whether no member has sent a status since the start. The cluster may have
// removed the node while it was off, and deleted what the node still holds.
func (n *Node) awaitingStatus(now clock.Reading) bool {
	m := &n.membership
	m.heardFromMember = m.heardFromMember || n.engine.StatusReceived() || now.Mono-n.clocks.waitsSince > statusWait
	return !m.heardFromMember && len(n.Epoch().Members) > 1
}

// Package membership decides which nodes belong to the cluster.
//
// The members form an epoch. A majority of epoch e decides epoch e+1 by single-decree Paxos
// (Lamport, "Paxos Made Simple", 2001). So a minority can neither admit nor remove a node.
//
// Membership is a state machine without I/O. Its owner makes HardState durable before it sends what
// TakeMessages returns. DESIGN.md describes the protocol.
package membership

import (
	"cmp"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// Member is a node that belongs to the cluster.
type Member struct {
	Node   store.NodeID
	Region string
	Name   string // for people, may be empty
	// Since counts as closed by the member.
	Since clock.Timestamp
}

// Epoch is a decided membership. Numbers start at 1.
type Epoch struct {
	Number uint64
	// Cluster is the cluster's identity. It is a nonce, because two clusters may have the same name.
	Cluster uint64
	Members []Member // sorted by node
	// Proposer closes nothing above MinTimestamp before it adopts the epoch, and new members write
	// above it. So no node's resolved timestamp passes MinTimestamp before that node knows them.
	Proposer     store.NodeID
	MinTimestamp clock.Timestamp
	GrantorSets  []GrantorSet // sorted by name
	Removed      []Removed    // sorted by node, the last MaxRemoved
	Recovery     Recovery     `json:",omitzero"`
}

// Member returns the member with the id.
func (e *Epoch) Member(id store.NodeID) (Member, bool) {
	i, ok := e.find(id)
	if !ok {
		return Member{}, false
	}
	return e.Members[i], true
}

func (e *Epoch) find(id store.NodeID) (int, bool) {
	return slices.BinarySearchFunc(e.Members, id, func(m Member, id store.NodeID) int { return cmp.Compare(m.Node, id) })
}

func (e *Epoch) hasMember(id store.NodeID) bool {
	_, member := e.find(id)
	return member
}

// nodesWhere returns the members, sorted, that match.
func (e *Epoch) nodesWhere(match func(Member) bool) []store.NodeID {
	var nodes []store.NodeID
	for _, m := range e.Members {
		if match(m) {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

func (e *Epoch) majority() int { return len(e.Members)/2 + 1 }

// Ballot numbers a Paxos proposal. The zero Ballot is below all others.
type Ballot struct {
	Round uint64
	Node  store.NodeID
}

// Compare orders ballots by round, then by node.
func (b Ballot) Compare(c Ballot) int {
	return cmp.Or(cmp.Compare(b.Round, c.Round), cmp.Compare(b.Node, c.Node))
}

// HardState must survive a restart: the last known epoch, and the Paxos acceptor's state for the
// next one.
type HardState struct {
	Epoch    Epoch
	Promised Ballot
	Accepted Ballot
	Value    Epoch // accepted in ballot Accepted
	// MinTimestamp is that of the node's own proposals, zero without one. It stays until the next
	// epoch, because another member may complete such a proposal.
	MinTimestamp clock.Timestamp
	// RejectedNodes are the nodes, sorted, whose writes are rejected until the next epoch; see
	// RejectsWrites.
	RejectedNodes []store.NodeID
	// Claim is the claim that the node has granted while it knows no cluster; see Membership.Init.
	Claim Ballot `json:",omitzero"`
	// Replaced is set permanently; see Membership.Replaced.
	Replaced bool `json:",omitzero"`
	// LeaveRequested says that this node has asked for its removal in this epoch; see LeavePending.
	LeaveRequested bool `json:",omitempty"`
	// QuorumAt is the Reading.Wall of the last quorum; see HasQuorum.
	QuorumAt int64
}

// Config tunes a Membership.
type Config struct {
	// BatchDelay is how long a proposer waits for more newcomers. With 20, 100 or 250 ms, ten nodes
	// in five regions are ready after 1.3, 1.0 or 1.5 s.
	BatchDelay time.Duration
	// RetryTimeout is the least wait before a retry. Each wait is drawn from one to two of it, so
	// that competing proposers fall out of step.
	RetryTimeout time.Duration
	// GrantExpiry is longer than any lease, by any clock.
	GrantExpiry time.Duration
	// Silence is how long a member is silent before a newcomer of its name and region replaces it.
	Silence time.Duration
	// Horizon is how long a member is silent before the others remove it. A grantor that is cut off
	// stops after half of it.
	Horizon time.Duration
	// InitTimeout is how long Init waits for its claims before it fails.
	InitTimeout time.Duration
	MaxMembers  int
}

// DefaultConfig returns settings for regions far apart.
func DefaultConfig() Config {
	return Config{
		BatchDelay: 100 * time.Millisecond, RetryTimeout: 2 * time.Second, GrantExpiry: 1500 * time.Millisecond,
		Silence: 5 * time.Second, Horizon: 7 * 24 * time.Hour, InitTimeout: 5 * time.Second, MaxMembers: 1024,
	}
}

// Step is the kind of a Message.
type Step uint8

// The steps of joining, of Paxos, of leaving, of a quorum check and of creating a cluster.
const (
	JoinRequest   Step = iota + 1 // a node asks to become a member
	Prepare                       // Paxos phase 1a
	Promise                       // Paxos phase 1b
	Reject                        // the sender has promised a higher ballot
	Accept                        // Paxos phase 2a
	Accepted                      // Paxos phase 2b
	Decided                       // Value is decided
	LeaveRequest                  // a member asks to be removed
	CheckQuorum                   // a grantor asks for a later epoch
	QuorumAck                     // there is none
	Claim                         // the sender wants to create a cluster, in the attempt Ballot
	ClaimGranted                  // the sender grants no other claim than Ballot
	ClaimRefused                  // the sender has granted the claim Accepted instead
	ClaimReleased                 // the attempt Ballot has ended without a cluster
)

// Message goes from one node's Membership to another's.
type Message struct {
	Step   Step
	Number uint64 // the epoch to decide
	Ballot Ballot
	// Accepted is the ballot in which the sender of a Promise accepted Value.
	Accepted Ballot
	Value    Epoch
	Newcomer Member // the sender of a JoinRequest
	// Removals are the nodes, sorted, that a Prepare would remove. A Promise has in Held the
	// sender's synced writes of these, and of all nodes removed earlier. Timestamp is above them;
	// in a CheckQuorum it is the sender's clock.
	Removals  []store.NodeID
	Held      []SeqRange
	Timestamp clock.Timestamp
	// These belong to a Promise; see memberReport. Tiebreaker is the nearest node of another
	// region, if known.
	GrantsExpired, Resolved clock.Timestamp
	Tiebreaker              store.NodeID
	// Silence is how long the sender of a Promise had no stream to any of Removals.
	Silence time.Duration
}

// Envelope is a message and its receivers.
type Envelope struct {
	To      []store.NodeID
	Message Message
}

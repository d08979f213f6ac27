// Package lease decides which nodes may answer `region`: those that hold every write that their
// region has acknowledged. The leases follow "Paxos Quorum Leases" (Moraru et al., SoCC 2014),
// without Paxos.
//
// Group is a state machine without I/O. Its owner makes HardState durable before it sends what
// TakeMessages returns. DESIGN.md has the rules.
package lease

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// ID names a holder set. The zero ID is below all others and names none.
type ID struct {
	Number   uint64
	Proposer store.NodeID
}

// Compare orders IDs by number, then by proposer.
func (id ID) Compare(other ID) int {
	return cmp.Or(cmp.Compare(id.Number, other.Number), cmp.Compare(id.Proposer, other.Proposer))
}

// Tag goes with every report of a node's writes. It has the latest set that the node had granted by
// then.
type Tag struct {
	Granted      ID
	GrantorEpoch uint64
}

// HolderSet is the nodes, sorted, that may answer `region`.
type HolderSet struct {
	ID
	Nodes []store.NodeID
}

// Has reports whether node is in the set.
func (s *HolderSet) Has(node store.NodeID) bool {
	_, has := slices.BinarySearch(s.Nodes, node)
	return has
}

// HardState must survive a restart.
type HardState struct {
	// Holders is the highest set that the node knows. The node never asks for a lower one, nor
	// reuses its number.
	Holders HolderSet
	// Granted is the latest set that the node has granted.
	Granted ID
}

// Lease is a node's right to answer `region`. The zero Lease has expired.
type Lease struct {
	// Until is a Reading.Mono.
	Until time.Duration
	// Offset is the wall clock minus the monotonic one. A change by more than drift means that the
	// machine was suspended.
	Offset, drift time.Duration
}

// Valid reports whether the lease holds at now.
func (l Lease) Valid(now clock.Reading) bool {
	return now.Mono < l.Until && (clockOffset(now)-l.Offset).Abs() <= l.drift
}

func clockOffset(r clock.Reading) time.Duration { return time.Duration(r.Wall) - r.Mono }

// Config tunes a Group. All nodes of a region and its grantors share Lease and Slack.
type Config struct {
	// Lease is how long a grant lasts, counted by the holder from its request.
	Lease time.Duration
	// Slack is how much longer the grantor counts, from its reply. Half of it is for clock rates,
	// half for unnoticed suspensions.
	Slack time.Duration
	// Renew is the time between requests with a lease, Retry without one.
	Renew, Retry time.Duration
	// Silence is how long a node may be silent, or leave writes unconfirmed. Then others propose a
	// set without it. Below Lease this costs nothing, because the node's lease must expire first.
	Silence time.Duration
	// Settle is how long a better set must stay the same before it is proposed.
	Settle time.Duration
	// MaxNodes bounds a holder set.
	MaxNodes int
}

// DefaultConfig returns settings with which a dead node costs its region little more than a second.
func DefaultConfig() Config {
	return Config{
		Lease:    time.Second,
		Slack:    50 * time.Millisecond,
		Renew:    300 * time.Millisecond,
		Retry:    50 * time.Millisecond,
		Silence:  600 * time.Millisecond,
		Settle:   100 * time.Millisecond,
		MaxNodes: 128,
	}
}

// Validate returns an error if two settings do not fit. All are positive.
func (c Config) Validate() error {
	switch {
	case c.Renew < c.Retry:
		return fmt.Errorf("lease: Renew is %v, must be at least Retry, %v", c.Renew, c.Retry)
	case c.Silence < 2*c.Renew:
		return fmt.Errorf("lease: Silence is %v, must be at least twice Renew, %v, so that one late answer does not count as silence", c.Silence, c.Renew)
	case c.Lease <= c.Silence:
		return fmt.Errorf("lease: Lease is %v, must be more than Silence, %v", c.Lease, c.Silence)
	}
	return nil
}

// Step is the kind of a Message.
type Step uint8

// The steps of a lease request.
const (
	Request Step = iota + 1 // the sender asks for a lease
	Reply                   // the answer, or news of Holders
)

// Message goes from one node's Group to another's. It may be lost, late or repeated.
type Message struct {
	Step Step
	// Holders is the highest set that the sender knows. Nodes is nil if the receiver knows it.
	Holders HolderSet
	// Round numbers the requests of a process. A Reply repeats it.
	Round uint64
	// GrantorEpoch is the latest that the sender of a Request knows.
	GrantorEpoch uint64
	// Unreachable are the nodes, sorted, that cannot share a set with the sender.
	Unreachable []store.NodeID
	// Granted says that a Reply grants the request.
	Granted bool
	// Vector is what the grantor holds, synced. It is nil if Known: the receiver has one for this
	// set.
	Vector store.VersionVector
	Known  bool
}

// Envelope is a message and its receiver.
type Envelope struct {
	To      store.NodeID
	Message Message
}

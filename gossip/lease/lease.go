// Package lease decides which nodes may serve `region` reads: those that have every write that
// their region has acknowledged. The leases follow "Paxos Quorum Leases" (Moraru et al., SoCC
// 2014), without the Paxos.
//
// The nodes of a region that may hold leases at the same time are its holder set. Up to five nodes
// are the region's grantors, and a lease needs grants from a majority of them. A node is silent if
// it has not been heard from for Config.Silence.
//
// A Group is a state machine that does no I/O. Its owner must make the HardState durable before it
// sends the messages that TakeMessages returns. DESIGN.md lists the rules.
package lease

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// An ID identifies a holder set. The zero ID is below all others and identifies no set.
type ID struct {
	Number   uint64
	Proposer store.NodeID
}

// Compare orders IDs by number, then by proposer.
func (id ID) Compare(other ID) int {
	return cmp.Or(cmp.Compare(id.Number, other.Number), cmp.Compare(id.Proposer, other.Proposer))
}

// A Tag is attached whenever a node tells a writer which writes it has. It identifies the last
// holder set under which the node had granted leases at that time, and the grantors that it knew.
// From the tags, the writer can tell whether nodes outside its own holder set may have leases.
type Tag struct {
	Granted      ID
	GrantorEpoch uint64
}

// A HolderSet lists the nodes of a region that may hold leases at the same time. A write at level
// `region` waits for all of them. Nodes is sorted.
type HolderSet struct {
	ID
	Nodes []store.NodeID
}

// Has reports whether node is in the set.
func (s *HolderSet) Has(node store.NodeID) bool {
	_, has := slices.BinarySearch(s.Nodes, node)
	return has
}

// HardState is the state that must survive a restart.
type HardState struct {
	// Holders is the holder set with the highest ID that the node knows. The node never requests a
	// lease under a lower set, and never proposes another set with the same number.
	Holders HolderSet
	// Granted is the latest holder set under which the node has granted a lease.
	Granted ID
}

// A Lease is a node's right to serve `region` reads. The zero Lease has expired.
type Lease struct {
	// Until is the Reading.Mono at which the lease expires.
	Until time.Duration
	// Offset is the wall clock minus the monotonic clock. If that difference changes by more than
	// drift, the machine was suspended and the lease is invalid.
	Offset, drift time.Duration
}

// Valid reports whether the lease is valid at now.
func (l Lease) Valid(now clock.Reading) bool {
	return now.Mono < l.Until && (clockOffset(now)-l.Offset).Abs() <= l.drift
}

func clockOffset(r clock.Reading) time.Duration { return time.Duration(r.Wall) - r.Mono }

// Config holds the settings of a Group. All values must be positive. Lease and Slack must be the
// same on all nodes of a region and on its grantors.
type Config struct {
	// Lease is how long a grant lasts. The holder counts from the time of its request. The default
	// is 1s.
	Lease time.Duration
	// Slack is how much longer the grantor honors a grant, counting from its reply. Half of it
	// allows for differing clock rates, and half for undetected suspensions. The default is 50ms.
	Slack time.Duration
	// Renew is the longest time between requests while the node has a lease, and Retry while it has
	// none. Renew must be at least Retry. The defaults are 300ms and 50ms.
	Renew, Retry time.Duration
	// Silence is how long a node may fail to respond, or leave writes unconfirmed, before the
	// others propose a holder set without it. It must be at least twice Renew and less than Lease.
	// Waiting this long costs nothing, because the node's lease has to expire first anyway. The
	// default is 600ms.
	Silence time.Duration
	// Settle is how long a grantor's choice of a new holder set must remain unchanged before the
	// grantor proposes it. The default is 100ms.
	Settle time.Duration
	// MaxNodes limits the size of a holder set. Further nodes of the region get no lease. The
	// default is 128.
	MaxNodes int
}

// DefaultConfig returns settings with which a region recovers from the failure of a node in little
// more than a second.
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

// Failover returns how long a region takes to drop a failed node.
func (c Config) Failover() time.Duration { return c.Lease + c.Slack + c.Settle }

// Validate returns an error if two settings contradict each other. It assumes that all are
// positive.
func (c Config) Validate() error {
	switch {
	case c.Renew < c.Retry:
		return fmt.Errorf("lease: Renew is %v, must be at least Retry, %v", c.Renew, c.Retry)
	case c.Silence < 2*c.Renew:
		return fmt.Errorf("lease: Silence is %v, must be at least twice Renew, %v, so that one late reply does not count as silence",
			c.Silence, c.Renew)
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
	Reply                   // the response to a Request, or an announcement of new Holders
)

// A Message is sent from one node's Group to another's. It may be lost, delayed or duplicated.
type Message struct {
	Step Step
	// Holders is the holder set with the highest ID that the sender knows. Its Nodes are omitted if
	// the receiver already knows that set.
	Holders HolderSet
	// Round numbers the requests of one process. A Reply echoes it.
	Round uint64
	// GrantorEpoch is the epoch of the latest grantors that the sender of a Request knows.
	GrantorEpoch uint64
	// Unreachable lists, in sorted order, the nodes that the sender cannot reach or that do not
	// confirm its writes. They cannot be in the same holder set as the sender.
	Unreachable []store.NodeID
	// Granted is set in a Reply that grants the request.
	Granted bool
	// Vector is the grantor's durable version vector. It is omitted if Known is set, which means
	// that the requester already has a vector from this grantor for this set.
	Vector store.VersionVector
	Known  bool
	// CanWait is set in a renewal that has time and no news, and in the Reply that grants it. The
	// receiver may keep the message until its next round; see Group.BeginRound.
	CanWait bool
}

// Equal reports whether m and other have the same contents.
func (m *Message) Equal(other *Message) bool {
	return m.Step == other.Step && m.Round == other.Round && m.GrantorEpoch == other.GrantorEpoch &&
		m.Granted == other.Granted && m.Known == other.Known && m.CanWait == other.CanWait &&
		m.Holders.ID == other.Holders.ID && slices.Equal(m.Holders.Nodes, other.Holders.Nodes) &&
		slices.Equal(m.Unreachable, other.Unreachable) && slices.Equal(m.Vector, other.Vector)
}

// An Envelope is a message with its destination.
type Envelope struct {
	To      store.NodeID
	Message Message
}

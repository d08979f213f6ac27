package compare

import (
	"hearsay/clock"
	"hearsay/store"
)

// A Message is one step of a comparison. If it is lost, the next comparison starts over.
type Message struct {
	Step    Step
	Epoch   uint64
	Stable  clock.Timestamp
	Through clock.Timestamp
	// Prefix has the top 4·Depth bits of the numbers of the buckets that are being compared. In a
	// Check and its reply, Depth is BucketDepth and Prefix is therefore the bucket.
	Prefix uint16
	Depth  uint8
	// Sums has a checksum for each of the sixteen parts of Prefix, which is 0 for a bucket that
	// cannot be compared. In a Check and its reply, it has only the checksum of the bucket's
	// entries.
	Sums []uint64

	// The remaining fields are set only in a Check and its reply.

	// Settled is true if the sender's bucket has never had an entry newer than Through.
	Settled bool
	// Entries is the number of entries in the sender's whole replica.
	Entries uint64
}

// GossipMessage implements gossip.Message.
func (*Message) GossipMessage() {}

// A Step is the kind of a Message.
type Step uint8

// The steps of a comparison.
const (
	Sums Step = iota + 1
	Check
	CheckReply
)

const (
	// Parts is the number of parts into which each step divides a range of buckets.
	Parts = 16
	// partBits is the number of bits that each step adds to the prefix, to select one of the Parts.
	partBits = 4
	// BucketDepth is the depth at which a prefix is a single bucket.
	BucketDepth = 3
)

// scope returns an empty message for the same range and timestamps as m.
func (m *Message) scope(step Step) *Message {
	return &Message{Step: step, Epoch: m.Epoch, Stable: m.Stable, Through: m.Through, Prefix: m.Prefix, Depth: m.Depth}
}

// A Mismatch is a lasting difference between the entries of this node and those of a peer, although
// both have received the same writes.
type Mismatch struct {
	Peer   store.NodeID
	Bucket int // one of the buckets that differ
	// Here and There are the numbers of entries in this node's replica and in the peer's, including
	// tombstones, at the last check.
	Here, There uint64
}

// An Event is something that the node should log.
type Event interface{ EventName() string }

type (
	// DigestMismatch reports that the entries in a bucket of this node's disk are not those that
	// the node wrote.
	DigestMismatch struct{ Bucket int }
	// ReplicaMismatch reports that a Mismatch has begun.
	ReplicaMismatch Mismatch
	// ReplicaMismatchEnded reports that the Mismatch with Peer has ended.
	ReplicaMismatchEnded struct{ Peer store.NodeID }
)

func (DigestMismatch) EventName() string       { return "digest_mismatch" }
func (ReplicaMismatch) EventName() string      { return "replica_mismatch" }
func (ReplicaMismatchEnded) EventName() string { return "replica_mismatch_ended" }

package repair

import (
	"hearsay/clock"
	"hearsay/store"
)

// A Message is one step of a comparison. The two nodes order their entries by the hash of the key, which
// this package calls the entry's place.
type Message struct {
	Step    Step
	Epoch   uint64
	Stable  clock.Timestamp
	Through clock.Timestamp
	// Prefix has the top 4·Depth bits of the places that are being compared.
	Prefix uint16
	Depth  uint8
	// Sums has a checksum for each of the sixteen parts of Prefix. It is 0 for a bucket that is empty
	// or cannot be compared.
	Sums []uint64
	// Items lists all of the sender's entries within Prefix.
	Items []Item
	// Entries has the sender's entries that differ from the receiver's. Requested lists the places
	// for which the sender wants the receiver's entries.
	Entries   []*store.Entry
	Requested []uint64
}

// GossipMessage implements gossip.Message.
func (*Message) GossipMessage() {}

// A Step is the kind of a Message.
type Step uint8

// The steps of a comparison.
const (
	Sums Step = iota + 1
	Items
	Differences
)

// An Item summarizes an entry by its place and the first word of its fingerprint.
type Item struct{ Place, Fingerprint uint64 }

func itemOf(e *store.Entry) Item { return Item{Place: e.Key.Hash(), Fingerprint: e.Fingerprint()[0]} }

// MaxDifferences limits the items, entries and requests in a message. A later comparison finds the
// rest.
const MaxDifferences = 1024

// scope returns an empty message for the same range and timestamps as m.
func (m *Message) scope(step Step) *Message {
	return &Message{Step: step, Epoch: m.Epoch, Stable: m.Stable, Through: m.Through, Prefix: m.Prefix, Depth: m.Depth}
}

// An Event is something that the node should log.
type Event interface{ EventName() string }

type (
	// DigestMismatch reports that the entries in a bucket of this node's disk are not those that the
	// node wrote. The correct entries will be fetched from peers.
	DigestMismatch struct{ Bucket int }
	// ReplicaMismatch reports that this node and a peer have different entries, although neither is
	// missing any write. Here counts the entries that only this node has, and There those that only
	// the peer has.
	ReplicaMismatch struct {
		Peer        store.NodeID
		Bucket      int
		Here, There int
	}
	// EntryRepaired reports that an entry was replaced with a peer's.
	EntryRepaired struct {
		Peer store.NodeID
		Key  store.Key
	}
)

func (DigestMismatch) EventName() string  { return "digest_mismatch" }
func (ReplicaMismatch) EventName() string { return "replica_mismatch" }
func (EntryRepaired) EventName() string   { return "entry_repaired" }

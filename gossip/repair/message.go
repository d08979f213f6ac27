// Package repair finds and repairs replicas that differ although both say that they miss nothing: a
// disk or a program has failed.
//
// Two nodes take turns. The one that gets sums over sixteen parts of the keys answers with the sums
// of one part that differs, and from a certain depth on with its items. Once a part is small
// enough, the entries that differ travel.
//
// Only data that cannot be under way is compared:
//
//   - both nodes have the same epoch and the same stable timestamp, and have cleared what these let
//     go;
//   - no bucket has anything newer than Through, which both have resolved.
package repair

import (
	"hearsay/clock"
	"hearsay/store"
)

// A Message is one step of a comparison. Its places are hashes of keys.
type Message struct {
	Step    Step
	Epoch   uint64
	Stable  clock.Timestamp
	Through clock.Timestamp
	// Prefix has the highest 4·Depth bits of the places that are compared.
	Prefix uint16
	Depth  uint8
	// Sums has one for each of the sixteen parts, 0 for a bucket that may not be compared.
	Sums []uint64
	// Items are all that the sender has in a part.
	Items []Item
	// Entries are the sender's where the two differ. Requested are the places whose entries it
	// wants from the receiver.
	Entries   []*store.Entry
	Requested []uint64
}

// GossipMessage implements gossip.Message.
func (*Message) GossipMessage() {}

// A Step says what a message is about.
type Step uint8

// The steps of a comparison.
const (
	Sums Step = iota + 1
	Items
	Differences
)

// An Item stands for an entry: its place, and the first word of its fingerprint.
type Item struct{ Place, Fingerprint uint64 }

func itemOf(e *store.Entry) Item { return Item{Place: e.Key.Hash(), Fingerprint: e.Fingerprint()[0]} }

// MaxDifferences bounds the items, entries and requests of a message. A later comparison finds the
// rest.
const MaxDifferences = 1024

// scope returns a message that compares the same as m and says nothing yet.
func (m *Message) scope(step Step) *Message {
	return &Message{Step: step, Epoch: m.Epoch, Stable: m.Stable, Through: m.Through, Prefix: m.Prefix, Depth: m.Depth}
}

// An Event is worth a log line.
type Event interface{ EventName() string }

type (
	// DigestMismatch says that entries on this node's disk are not those that it had put there. The
	// right ones come from others.
	DigestMismatch struct{ Bucket int }
	// ReplicaMismatch says that this node and a peer hold different entries though both miss
	// nothing. Here and There count the entries that the other side lacks, or has otherwise.
	ReplicaMismatch struct {
		Peer        store.NodeID
		Bucket      int
		Here, There int
	}
	// EntryRepaired says that an entry was taken from a peer that differed.
	EntryRepaired struct {
		Peer store.NodeID
		Key  store.Key
	}
)

func (DigestMismatch) EventName() string  { return "digest_mismatch" }
func (ReplicaMismatch) EventName() string { return "replica_mismatch" }
func (EntryRepaired) EventName() string   { return "entry_repaired" }

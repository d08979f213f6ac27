package gossip

import (
	"slices"

	"hearsay/clock"
	"hearsay/gossip/internal/largevalue"
	"hearsay/gossip/internal/snapshot"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/gossip/repair"
	"hearsay/store"
)

// A Peer is another node, seen from this one.
type Peer struct {
	ID     store.NodeID
	Region string
	Name   string // a label for people, empty for none
}

// A Message travels between two engines. It is immutable once sent, and one may be sent to several
// peers. These are all messages:
//
//   - LogBatch, Status and Pull;
//   - Fetch, Chunk, Offer and Has, of large values;
//   - SnapshotRequest, SnapshotPage and LogTruncated;
//   - Repair, MembershipMessage and LeaseMessage.
type Message interface{ GossipMessage() }

// Facts is what the sender of a message knows of the whole cluster.
type Facts = progress.Facts

// A LogBatch is a run of one origin's log, in order, with what each row's key holds now at the
// sender, whichever node wrote that. Once all of it is applied and its large values are complete,
// the receiver's version vector covers the origin up to Through.
type LogBatch struct {
	Origin store.Origin
	// From is the number before the first row. The batch is in order for a receiver that has
	// applied all rows up to From.
	From uint64
	// Rows[i] is the origin's write number From + 1 + i.
	Rows []BatchRow
	// Entries holds each key of Rows once, each named by at least one row.
	Entries []*store.Entry
	Kind    BatchKind
}

// A BatchKind says why a log batch was sent.
type BatchKind uint8

const (
	// FreshBatch is one that the receiver did not ask for. Its sender has all rows before it.
	FreshBatch BatchKind = iota
	// PulledBatch is one that the receiver asked for, and gave credit.
	PulledBatch
	// OutOfOrderBatch is a fresh one that a relay forwards while it lacks rows before it.
	OutOfOrderBatch
)

// A BatchRow is one row of a log: when the origin wrote it, and which of the batch's entries its
// key has.
type BatchRow struct {
	Entry     int // index into LogBatch.Entries
	Timestamp clock.Timestamp
}

// Through returns the number of the last row.
func (b *LogBatch) Through() uint64 { return b.From + uint64(len(b.Rows)) }

// Size returns the bytes that f counts for against a budget.
func (b *LogBatch) Size() int {
	n := len(b.Rows) * rowOverhead
	for _, e := range b.Entries {
		n += e.Size()
	}
	return n
}

// hasOldEntry reports whether an entry is older than a row that refers to it. The receiver of such a
// batch would cover a write that it does not have, and could not send that row to others.
func (b *LogBatch) hasOldEntry() bool {
	return slices.ContainsFunc(b.Rows, func(row BatchRow) bool {
		return b.Entries[row.Entry].Version.Compare(store.Version{Timestamp: row.Timestamp, Origin: b.Origin}) < 0
	})
}

// rowOverhead is about what a row takes in a message.
const rowOverhead = 12

// A Status says how much its sender holds. It is the only message that may be lost without harm,
// and dropped from a full queue.
type Status struct {
	// Vector has the dots of the sender's version vector that moved since before its last Status,
	// or all if Full.
	Vector store.VersionVector
	Full   bool
	// Hash is over the sender's whole version vector and its stable timestamp; see HashVector and
	// HashStable. It is 0 in an answer, which only says up to where log batches have brought some
	// origins.
	Hash uint64
	// RequestFull asks for a full Status in return.
	RequestFull bool
	Facts       Facts
	// Progress says how complete the sender, with the version vector that Hash is over, is with
	// the writes of each member of Facts.Epoch. It is nil in an answer, and before the sender
	// belongs to the cluster.
	Progress *progress.Report
	// Tag says which leases the sender had granted last in the receiver's region when it held
	// Vector. It is zero if nothing changed.
	Tag lease.Tag
	// Applied says up to where the sender has applied rows, where that is past its version vector.
	Applied store.VersionVector
	// StableVotes says which members of Facts.Epoch have resolved the next stable timestamp. It is
	// nil in an answer, and while none is due.
	StableVotes *progress.Votes
	// ReceiverClosed is the timestamp up to which the receiver is known to have closed, as a
	// member of Facts.Epoch. It is zero if that is unknown, or if not Full.
	ReceiverClosed clock.Timestamp
	// Wall is the sender's wall clock in the step that sent this, in nanoseconds since the Unix
	// epoch. It is 0 in most statuses, because it costs bytes.
	Wall int64
}

// isAnswer reports whether s only says up to where the sender holds some origins.
func (s *Status) isAnswer() bool { return s.Hash == 0 }

// AckedThrough returns a lower bound on the sender's Engine.AckedThrough, in an epoch with the given
// number of members.
func (s *Status) AckedThrough(members int) clock.Timestamp {
	return clock.Later(s.Facts.Resolved, s.Progress.AckedThrough(members))
}

// A Pull opens streams and grants the credit to send on them.
type Pull struct {
	// From says past which number the stream of each origin begins, or begins again. It is empty
	// if a Pull only grants credit to the open streams.
	From store.VersionVector
	// Credit is how many more bytes of log batches and pages the sender of the Pull has room for.
	Credit int
}

// A LogTruncated answers a Pull of rows that the sender's logs do not have any more.
type LogTruncated struct {
	Vector store.VersionVector // up to where the logs are trimmed
}

// A MembershipMessage is one of package membership, which agrees on the members of the cluster.
type MembershipMessage struct{ membership.Message }

// A LeaseMessage is one of package lease, about the group of a region.
type LeaseMessage struct {
	Region string
	lease.Message
}

func (*LeaseMessage) GossipMessage() {}

// Deferrable reports whether m only repeats, for a later time, what its sender has said before. No
// node waits for such a message.
func Deferrable(m Message) bool {
	switch m := m.(type) {
	case *Status:
		return m.Hash != 0 && !m.Full && !m.RequestFull && len(m.Vector) == 0 && len(m.Applied) == 0 && m.Tag == (lease.Tag{}) && m.Wall == 0
	case *LeaseMessage:
		return m.Known && len(m.Unreachable) == 0 && len(m.Holders.Nodes) == 0 && (m.Step == lease.Request || m.Granted)
	}
	return false
}

// MaxPieces bounds the pieces of a Fetch.
const MaxPieces = 64

// A Piece is a chunk of a large value.
type Piece = largevalue.Piece

// A Fetch asks for chunks of large values. Each comes as a Chunk.
type Fetch struct{ Pieces []Piece }

// A Chunk is a piece that was asked for. The engine that sends it leaves it to its driver to fill
// in Data. The driver at the other end checks, stages and syncs Data if it was asked for, and gives
// its engine the rest.
type Chunk struct {
	Piece
	// Missing says that the sender does not have it.
	Missing bool
	Data    []byte
}

// An Offer makes its receiver fetch all of a large value that the sender has and is about to write,
// and answer with Has.
type Offer struct{ Manifest *store.Manifest }

// A Has says that its sender has all of an upload that was offered, or that the receiver waits for.
type Has struct{ Upload store.Upload }

func (*LogBatch) GossipMessage()          {}
func (*LogTruncated) GossipMessage()      {}
func (*Status) GossipMessage()            {}
func (*Pull) GossipMessage()              {}
func (*MembershipMessage) GossipMessage() {}
func (*Fetch) GossipMessage()             {}
func (*Chunk) GossipMessage()             {}
func (*Offer) GossipMessage()             {}
func (*Has) GossipMessage()               {}

// An Envelope is a message and the peer it goes to.
type Envelope struct {
	To      store.NodeID
	Message Message
}

type (
	// SnapshotRequest asks for pages of a snapshot.
	SnapshotRequest = snapshot.Request
	// SnapshotPage is a page of a snapshot.
	SnapshotPage = snapshot.Page
	// Repair is one step in the comparison of two replicas.
	Repair = repair.Message
)

package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/repair"
	"hearsay/store"
)

// An Event is worth a log line, a counter or a line of trace, under its name.
type Event interface{ EventName() string }

type (
	// PeerUp says that there is a stream to a peer, or that there is one again.
	PeerUp struct{ Peer Peer }
	// PeerDown says that the stream is gone.
	PeerDown struct{ Peer Peer }
	// BatchApplied says that a log batch was applied. If it is out of order, rows before it are
	// missing.
	BatchApplied struct {
		From       store.NodeID
		Origin     store.Origin
		Rows       int
		OutOfOrder bool
	}
	// BatchRepeated says that a log batch had nothing new and was dropped.
	BatchRepeated struct {
		From   store.NodeID
		Origin store.Origin
	}
	// WANBatchSent says that a log batch left for the relay in another region.
	WANBatchSent struct{ WANBatch }
	// WANHedgeSent says that it left for a second relay, because the first did not confirm it.
	WANHedgeSent struct{ WANBatch }
	// WANPullServed says that a log batch left for another region because that asked for it.
	WANPullServed struct{ WANBatch }
	// BatchRelayed says that rows from another region were forwarded to so many peers of this one.
	BatchRelayed struct {
		Origin store.Origin
		Rows   int
		Peers  int
	}
	// RelayTimedOut says that a relay confirmed nothing in time. What was under way to it goes to
	// another one.
	RelayTimedOut struct {
		Peer   store.NodeID
		Region string
	}
	// OriginPaused says that a stream waits, because a timestamp is ahead of this machine's clock
	// by more than the maximum skew.
	OriginPaused struct {
		Origin store.Origin
		For    time.Duration
	}
	// TimestampsRejected says that the writes of a node are not applied, because their timestamps
	// are ahead of this machine's clock by more than twice the maximum skew. One of the two clocks
	// is wrong, or was.
	TimestampsRejected struct {
		Node  store.NodeID
		Ahead time.Duration
	}
	// TimestampsAccepted says that this is over, after so long.
	TimestampsAccepted struct {
		Node  store.NodeID
		After time.Duration
	}
	// GapFound says that the rows past Applied and up to From went missing on the way.
	GapFound struct {
		Origin        store.Origin
		Applied, From uint64
	}
	// PullSent says that a node asked a peer for what it lacks of so many origins.
	PullSent struct {
		To      store.NodeID
		Origins int
	}
	// PullTimedOut says that a pull brought nothing in time.
	PullTimedOut struct {
		To     store.NodeID
		Origin store.Origin
	}
	// MessageBeforeStream says that a message was dropped, because there is no stream to its
	// sender yet. The sender will repeat it.
	MessageBeforeStream struct{ From store.NodeID }
	// EpochAdopted says that this node follows a new epoch of the membership.
	EpochAdopted struct {
		Number  uint64
		Members int
	}
	// ForeignClusterDetected says that there is a stream to a node of another cluster that has
	// this one's name.
	ForeignClusterDetected struct{ Peer Peer }
	// StableAdvanced says that every member has resolved Stable.
	StableAdvanced struct{ Stable clock.Timestamp }
	// FetchFailed says that a peer did not bring a large value in time, or does not have it.
	FetchFailed struct {
		From   store.NodeID
		Upload store.Upload
	}
	// OriginRemoved says that an origin has ended and every member holds all of it.
	OriginRemoved struct{ Origin store.Origin }
	// LateStreamDropped says that a late copy of an origin was dropped that every member holds.
	LateStreamDropped struct {
		From   store.NodeID
		Origin store.Origin
	}
	// SnapshotNeeded says that this node takes a snapshot, because logs do not help it any more.
	// If it is required, the node takes and gives nothing else until then.
	SnapshotNeeded struct{ Required bool }
	// SnapshotRestarted says that a snapshot begins again after so many entries. The donor has
	// collected meanwhile, or none of its large values came.
	SnapshotRestarted struct {
		From    store.NodeID
		Entries uint64
	}
	// SnapshotInstalled says that a snapshot of so many entries is complete.
	SnapshotInstalled struct {
		From    store.NodeID
		Entries uint64
		Took    time.Duration
	}
	// MessageRefused says that a message made no sense here and was dropped.
	MessageRefused struct {
		From store.NodeID
		Why  string
	}
)

// A WANBatch is a log batch that leaves for another region.
type WANBatch struct {
	To     store.NodeID
	Origin store.Origin
	Rows   int
}

func (PeerUp) EventName() string                 { return "peer_up" }
func (PeerDown) EventName() string               { return "peer_down" }
func (BatchApplied) EventName() string           { return "batch_applied" }
func (BatchRepeated) EventName() string          { return "batch_repeated" }
func (WANBatchSent) EventName() string           { return "wan_batch_sent" }
func (WANHedgeSent) EventName() string           { return "wan_hedge_sent" }
func (WANPullServed) EventName() string          { return "wan_pull_served" }
func (BatchRelayed) EventName() string           { return "batch_relayed" }
func (RelayTimedOut) EventName() string          { return "relay_timed_out" }
func (OriginPaused) EventName() string           { return "origin_paused_future_timestamp" }
func (TimestampsRejected) EventName() string     { return "timestamps_rejected" }
func (TimestampsAccepted) EventName() string     { return "timestamps_accepted" }
func (GapFound) EventName() string               { return "gap_found" }
func (PullSent) EventName() string               { return "pull_sent" }
func (PullTimedOut) EventName() string           { return "pull_timed_out" }
func (MessageBeforeStream) EventName() string    { return "message_before_stream" }
func (EpochAdopted) EventName() string           { return "epoch_adopted" }
func (ForeignClusterDetected) EventName() string { return "foreign_cluster_detected" }
func (StableAdvanced) EventName() string         { return "stable_advanced" }
func (FetchFailed) EventName() string            { return "fetch_failed" }
func (OriginRemoved) EventName() string          { return "origin_removed" }
func (LateStreamDropped) EventName() string      { return "late_stream_dropped" }
func (SnapshotNeeded) EventName() string         { return "snapshot_needed" }
func (SnapshotRestarted) EventName() string      { return "snapshot_restarted" }
func (SnapshotInstalled) EventName() string      { return "snapshot_installed" }
func (MessageRefused) EventName() string         { return "message_refused" }

func newWANBatch(to store.NodeID, batch *LogBatch) WANBatch {
	return WANBatch{To: to, Origin: batch.Origin, Rows: len(batch.Rows)}
}

// These events are described in package repair.
type (
	// DigestMismatch is repair.DigestMismatch.
	DigestMismatch = repair.DigestMismatch
	// ReplicaMismatch is repair.ReplicaMismatch.
	ReplicaMismatch = repair.ReplicaMismatch
	// EntryRepaired is repair.EntryRepaired.
	EntryRepaired = repair.EntryRepaired
)

package node

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// An Event is worth a log line, a counter or a line of a trace.
type Event = gossip.Event

// Events returns an event of each kind. The simulator numbers them by their places, so a new
// one goes to the end.
func Events() []Event {
	return []Event{
		gossip.PeerUp{},
		gossip.PeerDown{},
		gossip.BatchApplied{},
		gossip.BatchRepeated{},
		gossip.WANBatchSent{},
		gossip.WANHedgeSent{},
		gossip.WANPullServed{},
		gossip.BatchRelayed{},
		gossip.RelayTimedOut{},
		gossip.OriginPaused{},
		gossip.TimestampsRejected{},
		gossip.TimestampsAccepted{},
		gossip.GapFound{},
		gossip.PullSent{},
		gossip.PullTimedOut{},
		gossip.MessageBeforeStream{},
		gossip.EpochAdopted{},
		gossip.ForeignClusterDetected{},
		gossip.StableAdvanced{},
		gossip.FetchFailed{},
		gossip.OriginRemoved{},
		gossip.LateStreamDropped{},
		gossip.SnapshotNeeded{},
		gossip.SnapshotRestarted{},
		gossip.SnapshotInstalled{},
		gossip.DigestMismatch{},
		gossip.ReplicaMismatch{},
		gossip.EntryRepaired{},
		gossip.MessageRefused{},
		WriteAccepted{},
		WriteDeduplicated{},
		EntriesMerged{},
		EntriesCollected{},
		LateEntryDropped{},
		PropagationBoundExceeded{},
		PropagationBoundMet{},
		ClockSkewDetected{},
		ClockSkewResolved{},
		ClockAhead{},
		DiskFull{},
		DiskSpaceRecovered{},
		UpdateLost{},
		WriteDowngraded{},
		WriteUnconfirmed{},
	}
}

type (
	// WriteAccepted says that a client's write got its version. It is durable once its Reply is out.
	WriteAccepted struct {
		Ticket  Ticket
		Key     store.Key
		Version store.Version
		Delete  bool
	}
	// WriteDeduplicated says that the key holds a first try of this write, by its Request.
	WriteDeduplicated struct {
		Ticket  Ticket
		Key     store.Key
		Version store.Version
	}
	// WriteDowngraded says that a write of the level AckPreferRegion was acknowledged AckLocal, because its
	// region did not confirm it.
	WriteDowngraded struct {
		Ticket  Ticket
		Version store.Version
	}
	// WriteUnconfirmed says that a write failed with an UnconfirmedError.
	WriteUnconfirmed struct {
		Ticket   Ticket
		Version  store.Version
		Required Ack
	}
	// EntriesMerged says how many entries of a log batch won their keys.
	EntriesMerged struct{ Offered, Won int }
	// EntriesCollected says that these deleted or expired entries are gone, because every member has them.
	EntriesCollected struct{ Entries []*store.Entry }
	// LateEntryDropped says that an entry came too late: every member had it, and it may have been
	// deleted since.
	LateEntryDropped struct {
		Key     store.Key
		Version store.Version
	}
	// PropagationBoundExceeded says that writes may be missing here that were acknowledged longer ago than
	// the bound.
	PropagationBoundExceeded struct {
		Bound        time.Duration
		AckedThrough clock.Timestamp // as in ReadView
		// Laggard is the member whose writes are the latest, "" for none.
		Laggard store.NodeID
	}
	// PropagationBoundMet says that none are missing any more, after so long.
	PropagationBoundMet struct{ After time.Duration }
	// UpdateLost says that a write lost to another, whose client had not seen it. It comes once for each
	// pair.
	UpdateLost struct {
		Key           store.Key
		Loser, Winner store.Version
		// LoserExcerpt and WinnerExcerpt have the beginnings of both values.
		LoserExcerpt, WinnerExcerpt Excerpt
		// Uncertain says that the winner's node may have known the loser: it had restarted, or knew more
		// than an entry can say.
		Uncertain bool
	}
)

func (WriteAccepted) EventName() string            { return "write_accepted" }
func (WriteDeduplicated) EventName() string        { return "write_deduplicated" }
func (WriteDowngraded) EventName() string          { return "write_downgraded" }
func (WriteUnconfirmed) EventName() string         { return "write_unconfirmed" }
func (EntriesMerged) EventName() string            { return "entries_merged" }
func (EntriesCollected) EventName() string         { return "entries_collected" }
func (LateEntryDropped) EventName() string         { return "late_entry_dropped" }
func (PropagationBoundExceeded) EventName() string { return "propagation_bound_exceeded" }
func (PropagationBoundMet) EventName() string      { return "propagation_bound_met" }
func (UpdateLost) EventName() string               { return "update_lost" }

// An Arrival is an entry that came from a peer and won its key.
type Arrival struct {
	Key       store.Key
	Version   store.Version
	Tombstone bool
	// Wall is this machine's clock then, in nanoseconds since the Unix epoch.
	Wall int64
	Via  gossip.Via
}

func (n *Node) arrived(now clock.Reading, e *store.Entry, via gossip.Via) {
	if n.cfg.Arrived != nil {
		n.cfg.Arrived(Arrival{Key: e.Key, Version: e.Version, Tombstone: e.Tombstone, Wall: now.Wall, Via: via})
	}
}

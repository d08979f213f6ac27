package sim

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/store"
)

// An Observer judges a run. The engine calls it for all that happens to a machine, in order, and
// ends the run with its first Violation. An observer changes nothing that it is shown.
type Observer interface {
	// Start comes first. The observer counts in stats what it measures, and calls Config.Applied.
	Start(c Cluster, stats *Stats)
	// Violation returns the first one so far, nil for none. Some show only at the end of the run.
	Violation() *Violation
	// Stopped says that the run ends early, and that the observer has no violation yet. It comes last.
	Stopped()

	// Booted says that m has a node again, on what its disk holds.
	Booted(m Machine)
	// Crashed says that m has none any more, whether its power failed or it was stopped.
	Crashed(m Machine)
	// Left says that the operator who drains m is told that its node has left the cluster.
	Left(m Machine)
	// DiskReplaced says that the disk of m is another one, and so perhaps its node.
	DiskReplaced(m Machine)
	// CopyEnded says that m, which runs on a copy of another machine's disk, is about to lose it.
	CopyEnded(m Machine)

	// StepBegan says that m begins a step, and what its wall clock shows. An idle step has no input.
	StepBegan(m Machine, wall int64, idle bool)
	// StepEnded says that the step is on the disk of m, and whether it has published a read view.
	StepEnded(m Machine, published bool)
	// Synced says that a crash took nothing from m, though the last steps were not synced.
	Synced(m Machine)
	// Received says that m gets a message.
	Received(m Machine, message gossip.Message)
	// NodeEvent says that the node of m tells of an event.
	NodeEvent(m Machine, e node.Event)

	// WriteRequested says that the node of m is asked for a write, which it may refuse.
	WriteRequested(m Machine, w *ClientWrite)
	// WriteAccepted says that the write has a version. Covered is what the node covered then.
	WriteAccepted(m Machine, w *ClientWrite, covered store.VersionVector)
	// Replied says that the write is acknowledged.
	Replied(m Machine, w *ClientWrite, r node.Reply)
	// RestoreEnded says that a restore at m has made these writes, and reports that writes of other
	// nodes lost to them only under these keys.
	RestoreEnded(m Machine, written []*ClientWrite, lost []store.Key)
	// ReadEnded says what a client that reads a key is shown, nil for nothing.
	ReadEnded(m Machine, r *ClientRead, shown *store.Entry)
	// BulkRead says what a bulk get shows under one of its keys, nil for nothing.
	BulkRead(m Machine, now clock.Reading, key store.Key, shown *store.Entry)
	// Listed says that a client is shown the live entries of the keys whose entries are held.
	Listed(m Machine, now clock.Reading, live, held []*store.Entry)
	// Answered says what a profile shows in place of that, for a read or one key of a list.
	Answered(m Machine, a *Answer)

	SessionObserver

	// FaultBegins says that a fault is about to begin.
	FaultBegins()
	// Probe asks again and again, once all is healed, how far the replicas are. Late says that
	// their time is over.
	Probe(late bool) Agreement
}

// A SessionObserver judges what sessions that pass a bookmark along are shown. They have numbers.
type SessionObserver interface {
	// SessionServed says that m serves a session that passes b.
	SessionServed(m Machine, session int, b store.Bookmark)
	// SessionRead says what m holds under a key when a session reads that, live or not, nil for nothing.
	SessionRead(m Machine, session int, key store.Key, held *store.Entry)
	// SessionListed says the same of all keys from start on and before end.
	SessionListed(m Machine, session int, start, end store.Key, held []*store.Entry)
	// SessionWrites says that a session asks for a write.
	SessionWrites(id OperationID)
	// SessionWrote says that a session hears that its write is done.
	SessionWrote(session int, key store.Key, v store.Version)
	// BookmarkGiven says that m gives a session b.
	BookmarkGiven(m Machine, session int, b store.Bookmark)
	// BookmarkLost says that m tells a session that b is lost. The session begins again without one.
	BookmarkLost(m Machine, session int, b store.Bookmark, why error)
}

// An Agreement is how far replicas are on their way to be equal.
type Agreement uint8

// How far replicas are.
const (
	Different Agreement = iota
	Equal               // and something is left to clean up
	Settled
)

// A ClientWrite is what a client has asked of a machine.
type ClientWrite struct {
	node.Write // as the client asked for it, with its value
	ID         OperationID
	Ticket     node.Ticket // on that machine, ascending
	Large      bool        // its value is staged, so it gets its version after all inputs of a step
	// Shown is the version that the machine showed under the key when it was asked.
	Shown store.Version
	// Version is zero until the node has accepted the write. Retry says that it is the one of
	// an earlier try.
	Version store.Version
	Retry   bool
}

// A ClientRead is under way from the moment at which it takes the clock until it takes a read view.
type ClientRead struct {
	Key store.Key
	At  time.Duration // when it took the clock, in true time …
	Now clock.Reading // … and by that
}

// An Answer is what a profile shows a client under one key.
type Answer struct {
	Key store.Key
	Now clock.Reading
	// Entry may be deleted or expired, and is nil for none. Live says that the client gets its value.
	Entry *store.Entry
	Live  bool
	// Claims has the staleness and the consistency that the answer states.
	Claims *node.ReadView
	// CacheStatus is HIT or MISS for a get under profile.WorkersKV with that CacheTTL, else empty.
	CacheStatus string
	CacheTTL    time.Duration
	List        bool
}

// A Cluster is all machines of a run, as an observer sees them.
type Cluster interface {
	// Config returns what is run, with the defaults filled in.
	Config() Config
	Now() time.Duration
	// Machines returns those that are part of the run. Their indices may have gaps.
	Machines() []Machine
	// Machine returns the one on which a node runs or ran.
	Machine(id store.NodeID) Machine
	// MaxBatch returns the bounds that all nodes have for one batch or page.
	MaxBatch() (rows, bytes int)
	// Author returns which operation writes a value, if one does.
	Author(value []byte) (OperationID, bool)
	// Bookmark opens the one that a session has now.
	Bookmark(session int) (store.Bookmark, error)
	// HealthySince reports whether no fault has lasted since then, nor the removal of a member:
	// until that is decided, others take no write of it.
	HealthySince(since time.Duration) bool
	// BitRot reports whether a fault has spoilt a disk.
	BitRot() bool
}

// A Machine is one computer with a disk that outlives crashes, as an observer sees it.
type Machine interface {
	Index() int
	ID() store.NodeID // of its node: another one on each new disk
	Disk() Disk
	Node() *node.Node         // nil while it is off
	ReadView() *node.ReadView // what clients are shown, nil for nothing
	Clock() clock.Reading
	BootedAt() time.Duration
	// Value returns the value of an entry that the machine holds, or what is wrong with it.
	Value(e *store.Entry) ([]byte, error)
	// Pending is how many writes wait for a reply.
	Pending() int
	// Votes are what its nodes have sent since the disk is there.
	Votes() *Votes

	// DiskFull reports whether its node knows that.
	DiskFull() bool
	// DiskInDoubt reports whether the disk was copied or put back, and the cluster is not done with that.
	DiskInDoubt() bool
	// AwaitsOperator reports whether the disk was put back, and either the cluster or the node
	// does not know yet that the node is to go.
	AwaitsOperator() bool
	// IsDuplicate reports whether another machine runs as the same node.
	IsDuplicate() bool
	// Interrupted reports whether the disk may have a step that was never published.
	Interrupted() bool
}

// Votes are the latest votes on epochs and grants of leases that a node has sent.
type Votes struct {
	Epoch              uint64 // that is being decided
	Promised, Accepted membership.Ballot
	Leave              uint64              // the epoch from which the node has asked to be removed
	Leases             []gossip.LeaseState // the latest that it named, and that it granted
}

// Note takes in a message that was sent, and reports whether it says something new.
func (v *Votes) Note(m gossip.Message) bool {
	switch m := m.(type) {
	case *gossip.MembershipMessage:
		if m.Step == membership.LeaveRequest {
			v.Leave = m.Number
		}
		if m.Step != membership.Promise && m.Step != membership.Accepted || m.Number < v.Epoch {
			return false
		}
		if m.Number > v.Epoch {
			v.Epoch, v.Promised, v.Accepted = m.Number, membership.Ballot{}, membership.Ballot{}
		}
		last := &v.Promised
		if m.Step == membership.Accepted {
			last = &v.Accepted
		}
		if m.Ballot.Compare(*last) > 0 {
			*last = m.Ballot
			return true
		}
	case *gossip.LeaseMessage:
		r := &v.lease(m.Region).HardState
		if m.Holders.Compare(r.Holders.ID) > 0 {
			r.Holders.ID = m.Holders.ID
		}
		if m.Granted && m.Holders.Compare(r.Granted) > 0 {
			r.Granted = m.Holders.ID
			return true
		}
	}
	return false
}

// Holders returns the latest holder set that the node has named for a region.
func (v *Votes) Holders(region string) lease.ID { return v.lease(region).HardState.Holders.ID }

// lease returns what was said of a region.
func (v *Votes) lease(region string) *gossip.LeaseState {
	i := slices.IndexFunc(v.Leases, func(s gossip.LeaseState) bool { return s.Region == region })
	if i < 0 {
		i = len(v.Leases)
		v.Leases = append(v.Leases, gossip.LeaseState{Region: region})
	}
	return &v.Leases[i]
}

// Must returns v, which was read from a disk that has not failed. An error there ends the run with a
// panic.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A Disk is a machine's store, which outlives its crashes. memstore.Store is one, and
// package pebbledisk has one.
type Disk interface {
	store.Store
	// Uploads returns what is staged, sorted.
	Uploads() []store.Upload
	// Unsynced reports whether a crash would take back a commit.
	Unsynced() bool
	// Crash leaves what is synced, as a reopened store. Batches from before it are of no
	// use any more, snapshots only to be closed.
	Crash()
	// Copy returns another Disk that holds what is synced.
	Copy() store.Store
	// Fail has the next commit fail with err, and so everything after it until Crash. Kept
	// says that what it wrote is durable all the same. A nil err takes that back, if no
	// commit has failed yet.
	Fail(err error, kept bool)
	// BitRot makes e, nil for none, the entry of key, and the digest does not know of it.
	BitRot(key store.Key, e *store.Entry)
}

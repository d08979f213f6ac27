package node

import (
	"fmt"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A ReadView is what reads show after one step: the replica at one moment. It never changes, so any
// number of reads may use it beside the node's steps, without a lock. Its owner closes Entries after
// the last read.
type ReadView struct {
	Entries store.Snapshot
	Vector  store.VersionVector
	// Resolved is the resolved timestamp: nothing stamped at or below it is missing, whichever member
	// wrote it. Zero if none is known.
	Resolved clock.Timestamp
	// AckedThrough is a time: nothing is missing that any member acknowledged `region` before it. It is
	// never before Resolved, and later while a region goes on without one of its nodes. Zero if none is known.
	AckedThrough clock.Timestamp
	// Stable is the stable timestamp: every member has everything at or below it. Never above
	// Resolved, zero if none is known.
	Stable clock.Timestamp
	// Epoch has the members over which these count, and the writes of removed members that do not.
	Epoch membership.Epoch
	// Lease is how long the node may answer `region`; see LeaseValid.
	Lease lease.Lease
	// State is the node's state, and NotReady the reason if it takes no writes; see ErrNotReady.
	State    State
	NotReady error
	// NeedsSnapshot says that the entries may have been deleted long ago. Their staleness is unknown.
	NeedsSnapshot bool
	// Stopped says that the node has stopped; see stop.go.
	Stopped bool
	// Drained says that the node has left the cluster after a DrainRequest; see DrainResult.
	Drained bool
	// AwaitingStatus says that the node has just started, and no member has sent a status yet. The cluster
	// may have removed the node meanwhile.
	AwaitingStatus bool
	// MaxSkew bounds how far apart the cluster's clocks are.
	MaxSkew time.Duration
	// Wall is the greatest wall time that the node has seen, in nanoseconds since the Unix epoch. It
	// keeps expired keys expired when the clock steps back.
	Wall int64
	// Clock is the reading of the step, and ClockSkewed whether the clock was known to be wrong then.
	Clock       clock.Reading
	ClockSkewed bool
	// LostUpdates are the last MaxLostUpdates that the node has seen since its start, oldest first.
	LostUpdates []UpdateLost
}

// viewStatus is the part of a read view that may change without a write.
type viewStatus struct {
	resolved, ackedThrough, stable clock.Timestamp
	lease                          lease.Lease
	state                          State
	ready, clockSkewed             bool
	awaitingStatus, drained        bool
}

// nextReadView returns the view of what the step has committed, nil if nothing changed. Wrote says that
// the store did.
func (n *Node) nextReadView(wrote bool) (*ReadView, error) {
	now := n.step.now
	state, notReady := n.State(now)
	status := viewStatus{
		resolved: n.engine.Resolved(), ackedThrough: n.engine.AckedThrough(), stable: n.engine.Stable(), lease: n.engine.Lease(),
		state: state, ready: notReady == nil, clockSkewed: n.clocks.skewReported, awaitingStatus: n.awaitingStatus(now),
		drained: n.membership.drained,
	}
	if !wrote && n.published != nil && status == *n.published {
		return nil, nil
	}
	snapshot, err := n.store.Snapshot()
	if err != nil {
		return nil, fmt.Errorf("take snapshot: %w", err)
	}
	if n.published == nil {
		n.published = new(viewStatus) // &status would be allocated in every step
	}
	*n.published = status
	if n.viewVector == nil {
		n.viewVector = n.vector.Clone()
	}
	return &ReadView{
		Entries:        snapshot,
		Vector:         n.viewVector,
		Resolved:       status.resolved,
		AckedThrough:   status.ackedThrough,
		Stable:         status.stable,
		Epoch:          *n.Epoch(),
		Lease:          status.lease,
		State:          state,
		NotReady:       notReady,
		NeedsSnapshot:  n.engine.NeedsSnapshot(),
		Stopped:        n.stopped != nil,
		Drained:        status.drained,
		AwaitingStatus: status.awaitingStatus,
		MaxSkew:        n.cfg.MaxSkew,
		Wall:           n.clocks.wall,
		Clock:          now,
		ClockSkewed:    status.clockSkewed,
		LostUpdates:    n.conflicts.lostUpdates(),
	}, nil
}

// Staleness returns how long before now the latest write that f misses may have been acknowledged
// `region`. It returns false if that is unknown, as with a clock that is wrong or was set since f. The
// figure is never too small while all clocks are within the maximum skew. It grows while a
// member cannot be reached, unless that member's region goes on without it.
func (f *ReadView) Staleness(now clock.Reading) (time.Duration, bool) {
	set := time.Duration(now.Wall-f.Clock.Wall) - (now.Mono - f.Clock.Mono)
	if f.AckedThrough.IsZero() || f.NeedsSnapshot || f.Stopped || f.ClockSkewed || set.Abs() > f.MaxSkew/2 {
		return 0, false
	}
	// The greatest wall time would keep the error of a clock that was ahead once.
	return time.Duration(max(now.Wall, f.Clock.Wall)-f.AckedThrough.Wall) + f.MaxSkew, true
}

// CaughtUp reports whether reads without any condition may be answered from f. Before that a missing
// key may exist, and a value may have been deleted long ago.
func (f *ReadView) CaughtUp() bool {
	return !f.NeedsSnapshot && !f.Stopped && !f.AwaitingStatus && !f.Resolved.IsZero()
}

// LeaseValid reports whether f shows every write that the region had acknowledged before now, or a
// later one of its key. The reader takes now first, and f second.
func (f *ReadView) LeaseValid(now clock.Reading) bool { return f.Lease.Valid(now) }

// Read returns the live entry of key in f at now, or store.ErrNotFound. The reader takes now first, and
// f second.
func Read(now clock.Reading, f *ReadView, key store.Key) (*store.Entry, error) {
	e, err := f.Entries.Get(key)
	if err != nil {
		return nil, fmt.Errorf("read %v: %w", key, err)
	}
	if !e.Live(f.wallAt(now)) {
		return nil, store.ErrNotFound
	}
	return e, nil
}

// Scan visits up to limit entries of f from key start on and before end. It returns those that are
// live at now, in the order of their keys. Next is where the next scan begins, the zero key at the end.
// A page may be empty and not the last, because deleted and expired keys count against limit.
func Scan(now clock.Reading, f *ReadView, start, end store.Key, limit int) (live []*store.Entry, next store.Key, err error) {
	visited, err := f.Entries.Scan(start, end, limit)
	if err != nil {
		return nil, store.Key{}, fmt.Errorf("scan from %v: %w", start, err)
	}
	wall := f.wallAt(now)
	for _, e := range visited {
		if e.Live(wall) {
			live = append(live, e)
		}
	}
	if len(visited) == limit && limit > 0 {
		next = visited[limit-1].Key
		next.Name += "\x00"
	}
	return live, next, nil
}

func (f *ReadView) wallAt(now clock.Reading) int64 { return max(now.Wall, now.Latest, f.Wall) }

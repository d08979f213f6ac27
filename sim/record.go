package sim

import (
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// RunStart is the true wall time at which every run begins, in nanoseconds: 2026-01-01 UTC.
const RunStart = 1767225600 * int64(time.Second)

// An Outcome is how an operation ended.
type Outcome uint8

// How an operation ends.
const (
	Done    Outcome = iota
	Failed          // surely not applied
	Unknown         // a write whose client never heard of its end
)

// An Operation is what a session asks for.
type Operation uint8

// What a session asks for, in the order of Workload.Mix.
const (
	Get Operation = iota
	Put
	Delete
	List // one record for each key that it shows
)

// MaxListed bounds the keys that a list visits.
const MaxListed = 8

// NoSession is the session of a machine's own clients, which remember nothing.
const NoSession = -1

// A Record is one operation of a client.
type Record struct {
	Session   int
	Ordinal   uint64
	Machine   int
	Operation Operation
	Key       store.Key
	Invoked   time.Duration
	Returned  time.Duration // when the client had the answer, or gave up
	Outcome   Outcome
	// Version is the version that was written or found, zero for none.
	Version store.Version
	// Live says that a read found a value.
	Live bool
	// Expires says that the value of a put does.
	Expires bool
	// Content is a hash of the value that was written or found, 0 for none.
	Content uint64
	// Stable is the stable timestamp of a machine whose read found nothing: the entry may have been
	// collected.
	Stable clock.Timestamp
	// Region says that the answer was consistent within its region.
	Region bool
	// Staleness is how stale the answer to a read said that it may be, 0 for unknown.
	Staleness time.Duration
	// Refusal is why the operation was not answered, nil for no reason given.
	Refusal error
	// Lost says that the session learned that its bookmark is lost. It begins again without one.
	Lost bool
	// In is the bookmark that the session passed, Out the one it was given.
	In, Out store.Bookmark
}

// A Replica is what one machine holds at the end of a run.
type Replica struct {
	Machine int
	Stable  clock.Timestamp // the stable timestamp
	Entries []Holding       // by the order in which their keys were first written
}

// A Holding is what a machine holds under one key.
type Holding struct {
	Key     store.Key
	Version store.Version
	Live    bool // by its own clock
	Content uint64
}

// Package node is one replica as a deterministic state machine.
//
// Step takes the time and all that happened since the last step: requests of clients and operators,
// messages of peers. It commits what follows to the store and returns what goes out: messages,
// replies, and the view that reads use from now on. A node reads no clock, opens no file and starts no
// goroutine. node/server runs one on a real machine, and the simulator hundreds in one goroutine.
//
// Read step.go first, then write.go and read.go.
package node

import (
	"errors"
	"fmt"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/bootcheck"
	"hearsay/store"
)

var (
	// ErrWrite refuses a write that no replica could hold.
	ErrWrite = errors.New("node: bad write")
	// ErrTooSoon refuses a write because of its MinInterval.
	ErrTooSoon = errors.New("node: the key was written a moment ago")
	// ErrRequestReused refuses a write whose key holds a different write with the same Request.
	ErrRequestReused = errors.New("node: the request id was used for a different write")
	// ErrNotReady refuses a write because of the node's State. The error that wraps it has the reason.
	ErrNotReady = errors.New("node: not ready")
	// ErrNeedsSnapshot is wrapped beside ErrNotReady while the node catches up by snapshot: what it
	// holds may have been deleted long ago.
	ErrNeedsSnapshot = errors.New("it catches up by snapshot")
	// ErrRemoved is returned by New and Commit once the cluster has removed the node. The node never
	// returns under its id: its owner archives the store and starts another node. See Unreplicated.
	ErrRemoved = errors.New("node: removed from the cluster")
	// ErrLeft is wrapped beside ErrNotReady by a node that was drained.
	ErrLeft = errors.New("it has left the cluster")
	// ErrReplaced is wrapped beside ErrNotReady in the state Replaced.
	ErrReplaced = errors.New("its cluster was replaced by 'hearsay cluster recover', which declared this node lost. " +
		"Its data is unchanged: save it with 'hearsay cluster backup', then restart the node on an empty directory to join the new cluster")
)

// Node is one replica. Its methods must be called from one goroutine.
type Node struct {
	cfg    Config
	store  store.Store
	engine *gossip.Engine
	hlc    *clock.HLC
	err    error // see failf

	step        openStep
	deferred    []Received    // messages that wait for a step; see deferMessage
	due         time.Duration // Reading.Mono at which the next step is due
	unsynced    unsynced
	bootHistory bootcheck.History // this start included
	savedEpoch  epochText

	own        ownLog
	vector     store.VersionVector // the open step included
	viewVector store.VersionVector // a copy of it for read views, nil once it has moved
	trimmed    store.VersionVector // the open step included

	clocks         clocks
	membership     memberState
	stopped        *stop // nil while its timestamps are near its clock
	disk           diskState
	propagation    propagation
	large          largeWrites
	conflicts      conflicts
	pendingReplies pendingReplies
	published      *viewStatus // of the last read view, nil before the first
}

// An openStep is what the present step has done so far.
type openStep struct {
	now      clock.Reading
	dirty    bool           // there is something to commit or to send
	batch    store.Batch    // nil if nothing was written
	mustSync bool           // it has something that a crash must not take back
	logged   []store.LogRow // rows above gaps that the batch has
	replies  []Reply
}

// An ownLog is the node's own log in this life.
type ownLog struct {
	origin  store.Origin // zero until the first write
	seq     uint64       // of the last write
	durable uint64       // up to which number it is synced
}

// New returns a node on what st holds. The staging of st was swept. The node owns st's batches but
// not st. The first Step returns a read view.
func New(cfg Config, st store.Store) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	vector, err := st.VersionVector()
	trimmed, trimmedErr := st.Trimmed()
	newest, newestErr := st.Newest()
	if err := errors.Join(err, trimmedErr, newestErr); err != nil {
		return nil, fmt.Errorf("read store: %w", err)
	}
	n := &Node{
		cfg:     cfg,
		store:   st,
		hlc:     clock.NewHLC(cfg.MaxSkew),
		vector:  vector,
		trimmed: trimmed,
		conflicts: conflicts{
			pairs:     make(map[versionPair]struct{}),
			contexts:  make(map[store.Key]keyConflicts),
			forgotten: store.CausalContext{MaybeThrough: newest},
		},
	}
	past, err := n.loadState(newest)
	if err != nil {
		return nil, err
	}
	n.bootHistory = n.bootHistory.Next(cfg.Rand("life", n.bootHistory.Boots, 0))
	if n.saveMeta(metaBootHistory, n.bootHistory); n.err != nil {
		return nil, n.err
	}
	self := gossip.Peer{ID: cfg.ID, Region: cfg.Region, Name: cfg.Name}
	n.engine = gossip.NewEngine(self, cfg.Gossip, cfg.Rand, replica{st, n}, past)
	n.engine.SetStopped(n.stopped != nil)
	n.engine.SetReadOnly(n.stopped != nil)
	return n, nil
}

// BootHistory returns the starts of the node on its disk, this one included. The disk has it after
// the first step.
func (n *Node) BootHistory() bootcheck.History { return n.bootHistory }

// VersionVector returns how far the node is, the open step included. The caller may keep it.
func (n *Node) VersionVector() store.VersionVector { return n.vector.Clone() }

// openBatch returns the batch of the open step.
func (n *Node) openBatch() store.Batch {
	if n.step.batch == nil {
		n.step.batch = n.store.NewBatch()
	}
	return n.step.batch
}

// current returns the entry of key as the open step leaves it, nil if there is none.
func (n *Node) current(key store.Key) *store.Entry {
	e, err := n.openBatch().Get(key)
	if err == nil {
		return e
	}
	if !errors.Is(err, store.ErrNotFound) {
		n.failf("get %v: %w", key, err)
	}
	return nil
}

// failf ends the node, unless an earlier failure has. The step may go on in memory, but Commit
// writes nothing of it and returns the error. So a function that changes the open step returns none.
func (n *Node) failf(format string, args ...any) {
	if n.err == nil {
		n.err = fmt.Errorf(format, args...)
	}
}

func (n *Node) observe(e Event) {
	if n.cfg.Observe != nil {
		n.cfg.Observe(e)
	}
}

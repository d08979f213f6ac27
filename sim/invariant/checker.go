// Package invariant checks the promises of a simulated run while package engine runs it. Each promise
// has a file of its name. They share what was ever written (history.go), and what a client is shown
// (read.go). Package consistency judges what needs no look inside the machines (clients.go).
//
// Start at checker.go: it says what is checked when.
package invariant

import (
	"fmt"
	"time"

	"github.com/tidwall/btree"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/lease"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// A checker checks all promises. It sees all machines at once, and looks only at what has changed, so
// that every step can be checked.
type checker struct {
	cluster   sim.Cluster
	cfg       sim.Config
	stats     *sim.Stats
	violation *sim.Violation // the first

	originLogs map[store.Origin]*originLog
	keys       map[store.Key]*keyHistory
	histories  []*keyHistory // all keys, in the order in which the checker first met them
	sortedKeys *btree.BTreeG[*keyHistory]
	writes     map[store.Version]*clientWrite
	issued     map[sim.OperationID]*node.Write
	timeline   writeTimeline
	converged  bool             // all replicas were equal once
	epoch      membership.Epoch // the latest that any node has
	state      []machineState   // by machine

	clients    clientHistory
	sessions   []session
	rolledBack map[store.Origin]uint64 // how much of an origin a crash left

	contexts      map[store.Version]writeContext
	origins       []store.Origin          // of writes …
	originNumbers map[store.Origin]uint32 // … and their places there

	regionAcks    []regionAck                       // of regions, as clients got them
	regionRemoved map[store.NodeID]bool             // removed with their whole regions: others may stand there now
	maxClockLead  time.Duration                     // by how much a wall clock was ahead of the truth at most
	gcTimestamps  map[store.Version]clock.Timestamp // the stable timestamp at which a version may be collected, if ever
	restoredAt    map[store.Version]clock.Timestamp // the stable timestamp when a restored write was accepted
	expiries      []expiry                          // of versions that are above the stable timestamp
}

// A machineState is what the checker keeps of one machine.
type machineState struct {
	// Of the last read view:
	resolved      clock.Timestamp // zero after a crash
	stable        clock.Timestamp
	needsSnapshot bool
	epoch         membership.Epoch
	vector        store.VersionVector

	leased       bool                // see noteLeases
	syncedVector store.VersionVector // of the last step after which all was synced
	idle         struct {
		since time.Duration
		steps int // without an input, since then
	}
	leasedIn    lease.ID // the latest holder set in which it had a lease
	conflicts   conflictLog
	collected   []*store.Entry        // since the last read view
	gets        map[store.Key]lastGet // under a profile, since the start
	acked       []ackedWrite
	coveredAcks int           // how many of the checker's regionAcks a read view has said it covers since the start …
	shownAcks   int           // … and how many it was seen to show
	snapshotAt  time.Duration // when it was last seen to take a snapshot
	stepWall    int64         // the wall clock at the start of the last step …
	firstWall   int64         // … and what the first read view since the start stated, 0 for none
	maxWall     int64         // the greatest that a read view stated: for expiry the clock never runs back, restarts included
}

func newMachineState() machineState {
	return machineState{conflicts: conflictLog{lost: map[store.Version]bool{}}, gets: map[store.Key]lastGet{}}
}

// All returns an observer that checks every promise, for one run.
func All() sim.Observer { return newChecker() }

func newChecker() *checker {
	return &checker{
		originLogs: map[store.Origin]*originLog{}, keys: map[store.Key]*keyHistory{}, writes: map[store.Version]*clientWrite{}, issued: map[sim.OperationID]*node.Write{},
		sortedKeys: btree.NewBTreeGOptions(func(a, b *keyHistory) bool { return a.key.Compare(b.key) < 0 }, btree.Options{NoLocks: true}),
		clients:    clientHistory{asked: map[sim.OperationID]sessionWrite{}}, rolledBack: map[store.Origin]uint64{},
		contexts: map[store.Version]writeContext{}, originNumbers: map[store.Origin]uint32{},
		regionRemoved: map[store.NodeID]bool{}, gcTimestamps: map[store.Version]clock.Timestamp{}, restoredAt: map[store.Version]clock.Timestamp{},
	}
}

func (c *checker) Start(cluster sim.Cluster, stats *sim.Stats) {
	c.cluster, c.cfg, c.stats = cluster, cluster.Config(), stats
	for range c.cfg.Nodes {
		c.state = append(c.state, newMachineState())
	}
	for i := range c.cfg.Sessions {
		c.sessions = append(c.sessions, session{number: uint32(i)})
	}
}

func (c *checker) Violation() *sim.Violation { return c.violation }

func (c *checker) Stopped() { c.judgeClients() }

// violated notes the first promise that did not hold. So a check may go on after a violation.
func (c *checker) violated(invariant string, m sim.Machine, format string, args ...any) {
	c.violatedMissing(invariant, m, nil, format, args...)
}

// violatedMissing is violated where m misses a write, nil for one unknown.
func (c *checker) violatedMissing(invariant string, m sim.Machine, missed *sim.MissingWrite, format string, args ...any) {
	if c.violation == nil {
		c.violation = &sim.Violation{Invariant: invariant, At: c.cluster.Now(), Machine: m.ID(), Message: fmt.Sprintf(format, args...), Format: format, Missing: missed}
		c.judgeClients()
	}
}

// savedState returns the state of its node that the disk of m has. It may be ahead of the last read
// view, if a commit failed and is there all the same.
func savedState(m sim.Machine) gossip.SavedState { return sim.Must(node.ReadSavedState(m.Disk())) }

// entries returns all that a store or a snapshot holds. The caller owns the slice.
func (c *checker) entries(of store.Reader) []*store.Entry {
	return sim.Must(of.Scan(store.Key{}, store.Key{}, len(c.histories)+1))
}

// StepEnded checks what the new read view of m claims beyond the one before it.
func (c *checker) StepEnded(m sim.Machine, published bool) {
	c.learn(m, allTickets)
	if published {
		c.published(m)
	} else {
		c.Synced(m)
	}
	c.checkPropagation(m)
}

func (c *checker) published(m sim.Machine) {
	l, view := &c.state[m.Index()], m.ReadView()
	l.maxWall = max(l.maxWall, view.Wall)
	c.checkEpoch(m)
	c.checkStable(m)
	c.checkCollected(m)
	if !sameVector(l.vector, view.Vector) {
		c.checkVector(m, l.vector, view.Vector)
		l.vector = view.Vector
	}
	c.Synced(m)
	c.checkResolved(m)
	c.checkAckedThrough(m)
	c.checkStableEverywhere(m)
	c.checkLostUpdates(m)
	c.checkOneHolderSet(m)
	l.epoch = view.Epoch
}

func (c *checker) StepBegan(m sim.Machine, wall int64, idle bool) {
	c.learn(m, allTickets)
	c.clockRead(m, wall)
	if idle {
		c.checkIdle(m)
	}
}

func (c *checker) Received(m sim.Machine, message gossip.Message) {
	switch message := message.(type) {
	case *gossip.Repair:
		c.repairReceived(m, message)
	case *gossip.LogBatch:
		c.batchReceived(m, message)
	case *gossip.SnapshotPage:
		c.entriesReceived(m, message.Entries)
	}
}

func (c *checker) NodeEvent(m sim.Machine, e node.Event) {
	switch e := e.(type) {
	case gossip.BatchApplied:
		c.checkTakesNothingWhenFull(m, e)
	case node.EntriesCollected:
		l := &c.state[m.Index()]
		l.collected = append(l.collected, e.Entries...)
	case node.UpdateLost:
		c.updateLost(m, e)
	}
}

func (c *checker) WriteRequested(m sim.Machine, w *sim.ClientWrite) {
	c.state[m.Index()].conflicts.lastTicket = w.Ticket
	c.checkHidden(m, w)
	if c.issued[w.ID] == nil {
		c.issued[w.ID] = new(w.Write)
	}
}

func (c *checker) WriteAccepted(m sim.Machine, w *sim.ClientWrite, covered store.VersionVector) {
	if w.Retry {
		if first := c.writes[w.Version]; first == nil || first.id != w.ID {
			c.violated("reply", m, "takes %v for the first try of a write to %v, which it is not", w.Version, w.Key)
		}
		return
	}
	if w.Condition != nil {
		c.checkRestored(m, w, covered)
	} else {
		c.checkWriteInterval(m, w)
	}
	c.checkNotLeaving(m, w)
	c.learnBefore(m, w)
	c.noteWrite(m, w)
	c.timestamped(w.Version)
	c.noteGrantsAhead(m, w.Version)
	c.noteContext(m, w.Key, w.Version, w.Hidden, covered)
	c.noteExpiry(w.Key, w.Version, c.issued[w.ID])
}

// Replied checks an acknowledgement: the write is durable, and wins over what its node had shown.
func (c *checker) Replied(m sim.Machine, w *sim.ClientWrite, r node.Reply) {
	switch seq := c.keyHistory(w.Key).id(r.Version).seq; {
	case seq == 0:
		c.violated(sim.Durability, m, "acknowledges a write to %v as %v, which is not durable", w.Key, r.Version)
	case r.Seq != seq:
		c.violated("reply", m, "acknowledges write %d of %v, which is its write %d", r.Seq, r.Version, seq)
	case r.Version != w.Version:
		c.violated("reply", m, "acknowledges a write to %v as %v, but had given it %v", w.Key, r.Version, w.Version)
	case r.Ack < max(w.Ack, node.AckLocal):
		c.violated(sim.Durability, m, "acknowledges a write to %v as %v, but its client required %v", w.Key, r.Ack, w.Ack)
	default:
		c.checkWins(m, w, r)
		c.checkAck(m, r)
		c.noteAck(m, w.Key, r)
	}
}

func (c *checker) ReadEnded(m sim.Machine, r *sim.ClientRead, shown *store.Entry) {
	c.checkRead(m, r.Now, r.Key, shown)
	c.noteRegionRead(m, r.At, r.Now, r.Key)
	c.checkStaleness(m, r)
}

func (c *checker) Crashed(m sim.Machine) {
	c.learn(m, allTickets)
	l := &c.state[m.Index()]
	l.conflicts.fresh, l.collected = nil, nil
	l.resolved = clock.Timestamp{}
	l.coveredAcks, l.shownAcks, l.firstWall = 0, 0, 0
	clear(l.gets)
	c.rollBack(m)
	c.checkKeepsVotes(m)
	c.checkKeepsLeases(m)
	c.checkKeepsNeedsSnapshot(m)
}

// Booted checks that m came back with all it had promised.
func (c *checker) Booted(m sim.Machine) {
	if c.checkKeepsVector(m) {
		c.checkKeepsAcked(m)
		c.recordSurvived(m)
	}
}

func (c *checker) FaultBegins() {
	c.checkBuckets()
}

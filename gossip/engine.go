package gossip

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/internal/clockcheck"
	"hearsay/gossip/membership"
	"hearsay/gossip/progress"
	"hearsay/gossip/repair"
	"hearsay/store"
)

// A Rand returns one random number for a purpose and what it is for: the same arguments give the
// same number.
type Rand func(purpose string, a, b uint64) uint64

// Engine runs the protocol for one node. It does no I/O and starts no goroutine: its owner feeds it
// inputs and collects its messages, all from one goroutine.
//
// The engine routes messages and knows peers, streams and relays. Each other part has a package, or
// a struct and a file.
type Engine struct {
	self     Peer
	cfg      Config
	rand     Rand
	replica  Replica
	now      clock.Reading // of the last Tick; Wall is never before 1970
	readOnly bool          // see SetReadOnly

	peers   peers
	own     ownWrites
	streams streams
	relays  relays
	status  statuses
	out     []Envelope

	gaps      []gap // sorted by origin
	applied   appliedRows
	downloads downloads
	snapshot  *snapshotInstall // nil if this node takes none
	repairer  *repair.Repairer
	gc        collector

	membership *membership.Membership
	foreign    foreignPeers
	boots      boots
	clocks     clocks
	stops      stops
	leases     leases
	progress   epochProgress
}

// A SavedState is what must survive a restart of the node; zero on its first start.
type SavedState struct {
	Membership membership.HardState
	Progress   SavedProgress
	Leases     []LeaseState
	Boots      []bootcheck.KnownBoot
	// ClosedBound is above all that the node closed.
	ClosedBound clock.Timestamp
}

// NewEngine returns an engine without peers. The config is valid.
func NewEngine(self Peer, cfg Config, rand Rand, r Replica, past SavedState) *Engine {
	phase := rand("status phase", hashText(string(self.ID)), 0) % uint64(cfg.StatusInterval)
	e := &Engine{
		self:     self,
		cfg:      cfg,
		rand:     rand,
		replica:  r,
		peers:    peers{byID: map[store.NodeID]*peer{}},
		status:   statuses{hash: HashVector(r.VersionVector()), next: time.Duration(phase)},
		applied:  appliedRows{outOfOrder: map[store.Origin]span{}},
		repairer: newRepairer(self.ID, &cfg, rand),
		foreign:  foreignPeers{cluster: past.Membership.Epoch.Cluster},
		boots: boots{
			check: bootcheck.NewCheck(self.ID, past.ClosedBound, past.Membership.Epoch.Number > 0),
			disks: bootcheck.NewDisks(past.Boots, cfg.Membership.MaxMembers),
		},
		clocks:   clocks{table: clockcheck.NewTable(cfg.UnknownRTT)},
		leases:   leases{saved: past.Leases},
		progress: epochProgress{Table: progress.New(past.Progress.Resolved, past.Progress.Stable), saved: past.Progress},
	}
	e.membership = membership.New(membership.Member{Node: self.ID, Region: self.Region, Name: self.Name}, cfg.Membership, past.Membership, owner{e}, rand)
	for _, m := range r.VersionVector() {
		e.countRows(m.Origin, 0, m.Seq)
	}
	if past.Progress.NeedsSnapshot {
		e.snapshot = &snapshotInstall{required: true}
	}
	return e
}

// owner is the engine as its membership sees it.
type owner struct{ e *Engine }

func (o owner) NextTimestamp() clock.Timestamp { return o.e.replica.NextTimestamp() }

func (o owner) Resolved() clock.Timestamp { return o.e.Resolved() }

func (o owner) Wall() int64 { return o.e.now.Wall }

// Wrote tells the engine of the node's own write number seq under origin. The replica's version
// vector already covers it.
func (e *Engine) Wrote(now clock.Reading, origin store.Origin, seq uint64) {
	if origin != e.own.origin {
		e.beginOrigin(origin, seq-1)
		e.own.awaited = awaitedWrites{}
	}
	e.own.last, e.own.awaited.confirmed = seq, false
	e.recordWrite(now, seq)
	e.noteMoved(origin, seq-1, seq)
}

// Receive takes in a message, as gossip/wire decodes it: its form was checked, its truth was not.
// The error is the store's, or bootcheck.ErrOtherDisk.
func (e *Engine) Receive(now clock.Reading, from store.NodeID, m Message) error {
	if asksForPromise(m) && !e.boots.check.Trusts(from) {
		return nil
	}
	if m, ok := m.(*MembershipMessage); ok {
		// A stopped node's ballot for a leaving member would fail, and delay its own removal.
		if m.Step != membership.LeaveRequest || !e.hasStopped() {
			e.receiveMembership(now, from, m)
		}
		return nil
	}
	if e.isForeign(from) {
		return nil
	}
	switch m := m.(type) {
	case *LeaseMessage:
		e.receiveLease(now, from, m)
		return nil
	case *LogBatch:
		e.receiveLogBatch(now, from, m)
		return nil
	}
	p := e.peer(from)
	if p == nil {
		e.replica.Observe(MessageBeforeStream{From: from})
		return nil
	}
	switch m := m.(type) {
	case *Status:
		return e.receiveStatus(now, p, m)
	case *Pull:
		e.receivePull(p, m)
	case *SnapshotRequest:
		e.receiveSnapshotRequest(p, m)
	case *SnapshotPage:
		e.receiveSnapshotPage(now, p, m)
	case *LogTruncated:
		e.receiveLogTruncated(now, p, m)
	case *Repair:
		return e.receiveRepair(now, p, m)
	case *Fetch:
		e.receiveFetch(p, m)
	case *Chunk:
		e.receiveChunk(now, p, m)
	case *Offer:
		e.receiveOffer(now, p, m)
	case *Has:
		e.receiveHas(now, p, m)
	}
	return nil
}

// Tick does all that is due at now. An early or second call does no harm. It comes after the other
// inputs of the step, because the resolved timestamp counts what they brought. The error is the
// store's.
func (e *Engine) Tick(now clock.Reading) error {
	e.now = clock.Reading{Mono: now.Mono, Wall: max(now.Wall, 0)}
	e.enterCluster(now)
	if err := e.tickRepair(now); err != nil {
		return err
	}
	e.tickLarge(now)
	due := now.Mono >= e.status.next
	if due {
		e.status.due = true
		e.remindForeign()
		e.status.next = now.Mono + e.cfg.StatusInterval
		e.advanceOrigins()
		if err := e.coverRemoved(); err != nil {
			return err
		}
		e.closeTimestamp()
	}
	e.tickGaps(now)
	e.tickSnapshot(now)
	e.tickRelays(now)
	if due {
		e.giveUpSilentRelays()
		e.expireClockRejections()
	}
	e.membership.Tick(now.Mono, e.peerIDs)
	e.tickLeases(now)
	if due {
		e.vouchForRegion(now)
	}
	e.advanceResolved()
	if due {
		e.advanceStable(now)
	}
	if err := e.sweepNext(); err != nil {
		return err
	}
	e.saveProgress()
	return nil
}

// NextTick returns the Reading.Mono at which Tick next has work to do.
func (e *Engine) NextTick() time.Duration {
	if e.streams.pending || e.sweeping() {
		return 0
	}
	next := e.nextRelayDeadline(min(e.status.next, e.repairer.NextTick(), e.membership.NextTick()))
	next = e.nextLarge(next)
	for i := range e.gaps {
		if !e.readOnly && e.isMember() {
			next = min(next, e.gapDeadline(&e.gaps[i]))
		}
	}
	return e.nextSnapshot(e.nextLease(next))
}

// HasUrgent reports whether a peer waits for the next Collect.
func (e *Engine) HasUrgent() bool { return len(e.status.queue) > 0 || e.streams.pending }

// Collect returns the messages to send. It reads what is committed, so its owner commits first,
// synced. An owner that does not sync in some steps does not call Collect in them. The error is the
// store's.
func (e *Engine) Collect() ([]Envelope, error) {
	e.collectMembership()
	e.collectLeases()
	if !e.NeedsSnapshot() {
		if err := e.collectPushes(); err != nil {
			return nil, err
		}
	}
	e.collectStatus()
	if err := e.collectStreams(); err != nil {
		return nil, err
	}
	out := e.out
	e.out = nil
	return out, nil
}

// collectPushes sends the log batches that no peer asked for. It comes before the statuses, because
// their receivers would ask for what these name.
func (e *Engine) collectPushes() error {
	if err := e.collectFresh(); err != nil {
		return err
	}
	return e.collectForwards()
}

func (e *Engine) send(to *peer, m Message) {
	e.out = append(e.out, Envelope{To: to.ID, Message: m})
}

func (e *Engine) noteMoved(origin store.Origin, old, seq uint64) {
	e.status.hash += HashDot(origin, seq) - HashDot(origin, old)
	e.status.moved.Set(origin, seq)
	e.progress.vectorMoved = true
	e.scheduleAck(origin, seq)
	e.countRows(origin, old, seq)
}

// SetReadOnly tells whether the node's disk has no room. Then the node applies no entry and stages
// no chunk: what comes is dropped as if it were lost, and nothing is requested. The node still
// closes timestamps, votes and sends what it holds. Afterwards it catches up like one that was cut
// off.
func (e *Engine) SetReadOnly(readOnly bool) {
	e.readOnly = readOnly
	e.downloads.wake()
	e.leases.setReadOnly(readOnly)
}

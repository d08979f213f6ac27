package spec

// A Clause is one rule of the replication protocol.
type Clause uint64

// The clauses of Replication. A row is the record of one write in its origin's log. When a node
// sends a row, it sends the current version of the row's key along with it, which may be a newer
// write. A node covers a write if its version vector includes that write. To remove a member, each
// remaining member reports which writes of that member it has. The result is the cutoff, the set of
// the removed member's writes that the cluster keeps. An epoch that admits a node has a
// minTimestamp, which is a lower bound for that node's timestamps.
const (
	// StampAbove says that a write's timestamp is above that of the version it replaces.
	StampAbove Clause = 1 << iota
	// SendLatest says that a node sends each log row together with the latest version of the row's
	// key.
	SendLatest
	// NoGaps says that a node does not skip the log rows that it lacks when it sends a log.
	NoGaps
	// CloseEarlierIncarnations says that a closed timestamp lists the last writes of earlier
	// incarnations.
	CloseEarlierIncarnations
	// StampAboveClosed says that after a restart, a node's timestamps are above every closed
	// timestamp that it has issued.
	StampAboveClosed
	// ResolvedIfCovered says that a node adopts a peer's resolved timestamp only if it has every
	// write in the peer's version vector.
	ResolvedIfCovered
	// ClosedNeedsEpoch says that a node uses a closed timestamp only after adopting the epoch in
	// which it was issued.
	ClosedNeedsEpoch
	// CloseBelowMin says that a node that proposes an admission issues no closed timestamp above
	// the minTimestamp until it adopts the epoch.
	CloseBelowMin
	// KeepMin says that the limit of CloseBelowMin stays in force even if the proposer accepts a
	// competing proposal.
	KeepMin
	// StampAboveMin says that the timestamps of an admitted node are above the epoch's
	// minTimestamp.
	StampAboveMin
	// RejectBelowStable says that writes at or below the stable timestamp are accepted only from a
	// snapshot.
	RejectBelowStable
	// SnapshotIfBehind says that if a node's resolved timestamp is below a peer's stable timestamp,
	// it must install a snapshot before it sends anything.
	SnapshotIfBehind
	// StableSynced says that the stable timestamp is based only on resolved timestamps that are
	// synced.
	StableSynced
	// StableAllMembers says that the stable timestamp is the minimum over all members.
	StableAllMembers
	// VectorBeforeScan says that a snapshot carries the donor's version vector from before the
	// scan.
	VectorBeforeScan
	// StableAfterScan says that a snapshot carries the donor's stable timestamp from after the
	// scan.
	StableAfterScan
	// ScanCurrent says that a snapshot starts over if, during the scan, the donor's stable
	// timestamp passes the resolved timestamp that the donor had at the start.
	ScanCurrent
	// ClearBelowStable says that before merging a snapshot, a node deletes its own entries at or
	// below the snapshot's stable timestamp.
	ClearBelowStable
	// ReportOutOfOrder says that remaining members also report the removed member's writes that
	// arrived out of order.
	ReportOutOfOrder
	// LogCarried says that a member also reports the writes that it received along with another
	// write's row, or in a snapshot.
	LogCarried
	// ReportSynced says that a member syncs its disk before it reports which writes it has.
	ReportSynced
	// RejectRemoved says that after reporting, a member rejects the removed member's writes until
	// it adopts the next epoch.
	RejectRemoved
	// RejectCarried says that a member also rejects those writes when they arrive along with
	// another write's row.
	RejectCarried
	// RejectRemovedBefore says that a member also rejects the writes of members that were removed
	// earlier.
	RejectRemovedBefore
	// CutoffIsUnion says that the cluster keeps each write of the removed member that any remaining
	// member has reported.
	CutoffIsUnion
	// CutoffKeepsEarlier says that the cutoff is recomputed for members removed earlier, because
	// the last holder of their writes may be leaving now.
	CutoffKeepsEarlier
	// FetchToCutoff says that a removed member holds back a node's resolved timestamp until that
	// node has all writes up to the cutoff.
	FetchToCutoff
	// StartEmpty says that a removed node rejoins as a new, empty member.
	StartEmpty
	// NoReissue says that a rejoining node does not reissue its discarded writes with new
	// timestamps.
	NoReissue
	// NewIdentity says that the closed timestamps of a rejoined node say nothing about its writes
	// from before the removal.
	NewIdentity
	// StartupCheck says that after starting, a node issues no closed timestamp until it has fetched
	// all of its own writes that any member has.
	StartupCheck
)

// AllClauses is the complete protocol.
const AllClauses = StartupCheck<<1 - 1

const (
	nodes     = maxNodes // the fourth node takes part only if Bounds.Members is 4
	anyNode   = nodes    // see countEvents
	maxKeys   = 2
	maxEvents = 8 // so that a set of events fits in a byte
	maxEpochs = 3
)

// Bounds limits the state space of Replication.
type Bounds struct {
	Keys           int // at most 2
	Writes         int // including deletes
	Deletes        int
	Closes         int // closed timestamps issued by each node
	Restarts       int
	Members        int  // members of the first epoch; with 2, node C is a non-member; with 4, node D takes part
	Admissions     int  // at most 1
	Removals       int  // epochs that remove members
	RemovedAtOnce  int  // how many members one epoch may remove; 0 means 1
	StableAdvances bool // whether the stable timestamp advances
	Unsynced       bool // whether a restart may lose data received from other nodes
	// StepwiseClosed makes the delivery of closed and resolved timestamps a separate step.
	// Otherwise every node receives a closed timestamp immediately, so each resolved timestamp is
	// as high as it can be.
	StepwiseClosed bool
	// Admitted starts the model just after A's proposal to admit C was decided, before any node has
	// adopted the new epoch.
	Admitted bool
	// Returning is like Admitted, but C is a former member, and all nodes already have one put by
	// A.
	Returning bool
	Restores  int // restores of a node's disk from a backup
}

// Replication models a cluster of three or four nodes.
//
// Each log batch contains a single write. The model has no network state: a copy of any write may
// arrive at any node at any time, any number of times.
//
// Anything that has a timestamp (a write, a closed timestamp or a minTimestamp) is an event, and
// its timestamp is represented by its rank among all events. A new event may take any rank that the
// clauses allow, so the search covers every possible clock skew.
type Replication struct {
	On     Clause
	Bounds Bounds
}

type kind uint8

const (
	noEvent kind = iota
	put
	deletion
	closing
	admission
)

// An event is anything that has a timestamp.
type event struct {
	kind        kind
	node        uint8
	key         uint8
	incarnation uint8
	epoch       uint8 // the epoch that the node had adopted when it created the event
	need        uint8 // for a closed timestamp, the writes that a node must cover before it may use the timestamp
	lost        bool  // for a write, whether no node had it when its writer was restored from a backup
	reissueOf   uint8 // if this write repeats a discarded write with a new timestamp, the rank of the original; otherwise 0
}

func (e *event) isWrite() bool { return e.kind == put || e.kind == deletion }

// A replica is the data of one node. It refers to events by rank, which is their position in
// timestamp order. Ranks start at 1, and 0 is before all events. In a set of events, bit r-1 is the
// event with rank r.
type replica struct {
	store        [maxKeys]uint8 // the rank of each key's version
	covered      uint8          // the set of writes that the version vector covers
	rows         uint8          // the set of writes in the log; those that are not in covered arrived out of order
	closedSeen   uint8          // the set of closed timestamps received
	peerResolved uint8          // a resolved timestamp adopted from a peer
	stable       uint8
	newestShown  [maxKeys]uint8 // by key: the newest write that a read could ever return here; tracked only if members can be removed
}

type nodeStatus uint8

const (
	ready nodeStatus = iota
	needsSnapshot
	nonMember
)

type replicaNode struct {
	memory, disk replica
	epoch        uint8
	last         uint8 // the greatest timestamp issued
	incarnation  uint8
	minTimestamp uint8 // while it waits for an admission that it has proposed, the lower bound for the new member's timestamps
	startupCheck uint8 // after a restore, the members that have not yet told this node which of its writes they have
	rejects      uint8 // the set of members whose writes it rejects until the next epoch
	orphan       uint8 // a write that only this node had when it was removed
	status       nodeStatus
}

type epoch struct {
	members      uint8 // a set of nodes
	admitted     uint8 // the admitted node
	minTimestamp uint8 // if the epoch admits a node, the rank above which that node's timestamps must be
	removed      uint8 // a set of nodes
	cutoff       uint8 // the writes of all members removed so far that the cluster keeps; it discards their other writes
}

// A proposal is the next epoch, before it has been decided.
type proposal struct {
	running  bool
	epoch    epoch
	reported uint8 // for a removal, the members that have said which writes of the removed members they have
}

// A scan is a snapshot in progress, which copies one key in each step.
type scan struct {
	running     bool
	node, donor uint8
	at          uint8          // the next key
	staged      [maxKeys]uint8 // the versions copied so far

	// These describe the donor at the start.
	vector           uint8
	resolved, stable uint8
}

type backup struct {
	taken bool
	node  uint8
	disk  replica
}

// A ReplicationState is a state of Replication.
type ReplicationState struct {
	nodes        [nodes]replicaNode
	events       [maxEvents]event
	count        uint8
	epochs       [maxEpochs]epoch
	epoch        uint8 // the index of the latest epoch
	proposal     proposal
	scan         scan
	restarts     uint8
	backup       backup
	restores     uint8
	stampedBelow bool // a node gave a new write a lower timestamp than the version that it already stored for the key
}

// Start implements System.
func (m Replication) Start() ReplicationState {
	var s ReplicationState
	s.epochs[0].members = 1<<m.Bounds.Members - 1
	for n := range m.size() {
		if !contains(s.epochs[0].members, n) {
			s.nodes[n].status = nonMember
		}
	}
	if m.Bounds.Admitted || m.Bounds.Returning {
		s.insert(1, event{kind: admission})
		s.nodes[0].last = 1
		s.nodes[0].minTimestamp = 1
		s.epochs[1] = epoch{members: 1<<m.size() - 1, admitted: 2, minTimestamp: 1}
		s.epoch = 1
	}
	if m.Bounds.Returning {
		s.insert(1, event{kind: put})
		for n := range m.size() {
			r := &s.nodes[n].memory
			r.store[0] = 1
			r.cover(1)
			s.nodes[n].disk = *r
		}
	}
	return s
}

func (m Replication) has(c Clause) bool { return m.On&c != 0 }

// bit returns the set that has only the event with the given rank.
func bit(rank uint8) uint8 { return 1 << (rank - 1) }

func (s *ReplicationState) at(rank uint8) *event { return &s.events[rank-1] }

func (s *ReplicationState) member(e, n uint8) bool { return contains(s.epochs[e].members, n) }

// size returns the number of nodes, including those that are not members.
func (m Replication) size() uint8 { return uint8(max(3, m.Bounds.Members)) }

// removed reports whether node n was removed by an epoch in (after, e].
func (s *ReplicationState) removed(n, after, e uint8) bool {
	for i := after + 1; i <= e; i++ {
		if contains(s.epochs[i].removed, n) {
			return true
		}
	}
	return false
}

// writerRemoved reports whether the node that created the event was removed afterwards, by epoch e
// or an earlier one.
func (s *ReplicationState) writerRemoved(rank, e uint8) bool {
	return s.removed(s.at(rank).node, s.at(rank).epoch, e)
}

// lastRemoval returns the last epoch up to e that removed a member, or 0.
func (s *ReplicationState) lastRemoval(e uint8) uint8 {
	for e > 0 && s.epochs[e].removed == 0 {
		e--
	}
	return e
}

// isDiscarded reports whether the epochs up to e discard the write.
func (s *ReplicationState) isDiscarded(rank, e uint8) bool {
	return s.epochs[s.lastRemoval(e)].cutoff&bit(rank) == 0 && s.writerRemoved(rank, e)
}

// rejects reports whether node n rejects the write from every sender.
func (m Replication) rejects(s *ReplicationState, n, rank uint8) bool {
	node := &s.nodes[n]
	return contains(node.rejects, s.at(rank).node) || s.isDiscarded(rank, node.epoch)
}

// resolved returns the resolved timestamp of node n, given the data in r.
func (m Replication) resolved(s *ReplicationState, n uint8, r *replica) uint8 {
	node := &s.nodes[n]
	if node.status == nonMember {
		return 0
	}
	least := s.count
	for k := range uint8(nodes) {
		if s.member(node.epoch, k) {
			least = min(least, m.closed(s, n, k, r, currentMember))
		}
		// A removed member keeps holding back the resolved timestamp until r has all of that
		// member's writes that the cluster keeps.
		if m.has(FetchToCutoff) && s.unfetched(node.epoch, k, r) {
			least = min(least, m.closed(s, n, k, r, removedMember))
		}
	}
	return max(least, r.peerResolved)
}

// unfetched reports whether r lacks a write of the removed node k that the cluster keeps as of
// epoch e.
func (s *ReplicationState) unfetched(e, k uint8, r *replica) bool {
	missing := s.epochs[s.lastRemoval(e)].cutoff &^ r.covered
	for rank := uint8(1); missing>>(rank-1) != 0; rank++ {
		if missing&bit(rank) != 0 && s.at(rank).node == k {
			return true
		}
	}
	return false
}

// The values of the argument removed of closed.
const (
	currentMember = false
	removedMember = true
)

// closed returns the greatest closed timestamp of node k that node n may rely on, given the data in
// r. A removed node can rejoin as a new member, so the argument removed selects between the two: if
// it is true, the result is for the member that k was before its removal.
func (m Replication) closed(s *ReplicationState, n, k uint8, r *replica, removed bool) uint8 {
	var best uint8
	e := s.nodes[n].epoch
	for i := uint8(1); i <= e; i++ {
		if by := &s.epochs[i]; by.removed == 0 && by.admitted == k && s.removed(k, i, e) == removed {
			best = max(best, by.minTimestamp)
		}
	}
	for rank := s.count; rank > best; rank-- {
		ev := s.at(rank)
		switch {
		case ev.kind != closing || ev.node != k,
			m.has(ClosedNeedsEpoch) && ev.epoch > e,
			m.has(NewIdentity) && s.writerRemoved(rank, e) != removed,
			m.Bounds.StepwiseClosed && r.closedSeen&bit(rank) == 0,
			ev.need&^r.covered != 0:
			continue
		}
		return rank
	}
	return best
}

// insert adds an event and shifts the later ranks.
func (s *ReplicationState) insert(rank uint8, e event) {
	shiftSet := func(set *uint8) { *set = insertBit(*set, rank-1) }
	shiftRank := func(v *uint8) {
		if *v >= rank {
			*v++
		}
	}
	shiftReplica := func(r *replica) {
		shiftSet(&r.covered)
		shiftSet(&r.rows)
		shiftSet(&r.closedSeen)
		shiftRank(&r.peerResolved)
		shiftRank(&r.stable)
		for k := range r.store {
			shiftRank(&r.store[k])
			shiftRank(&r.newestShown[k])
		}
	}

	for i := range s.nodes {
		n := &s.nodes[i]
		shiftReplica(&n.memory)
		shiftReplica(&n.disk)
		shiftRank(&n.last)
		shiftRank(&n.minTimestamp)
		shiftRank(&n.orphan)
	}
	shiftReplica(&s.backup.disk)
	for i := range s.events {
		shiftSet(&s.events[i].need)
		shiftRank(&s.events[i].reissueOf)
	}
	for i := range s.epochs {
		shiftRank(&s.epochs[i].minTimestamp)
		shiftSet(&s.epochs[i].cutoff)
	}
	shiftRank(&s.proposal.epoch.minTimestamp)
	shiftSet(&s.proposal.epoch.cutoff)
	shiftSet(&s.scan.vector)
	shiftRank(&s.scan.resolved)
	shiftRank(&s.scan.stable)
	for k := range s.scan.staged {
		shiftRank(&s.scan.staged[k])
	}

	copy(s.events[rank:], s.events[rank-1:])
	s.events[rank-1] = e
	s.count++
}

// countEvents counts the events of kind k that node n created. If n is anyNode, it counts those of
// all nodes.
func (s *ReplicationState) countEvents(n uint8, k kind) int {
	count := 0
	for i := range s.count {
		if e := &s.events[i]; e.kind == k && (n == anyNode || e.node == n) {
			count++
		}
	}
	return count
}

// ownWrites returns the set of writes by node n below the given rank. If current is true, it
// includes only those of the node's current incarnation.
func (s *ReplicationState) ownWrites(n, below uint8, current bool) uint8 {
	var set uint8
	for rank := uint8(1); rank < below; rank++ {
		if e := s.at(rank); e.isWrite() && e.node == n && (!current || e.incarnation == s.nodes[n].incarnation) {
			set |= bit(rank)
		}
	}
	return set
}

// merge applies the write if it wins and is above the stable timestamp.
func (m Replication) merge(s *ReplicationState, r *replica, rank uint8) {
	if rank == 0 || (m.has(RejectBelowStable) && rank <= r.stable) {
		return
	}
	key := s.at(rank).key
	r.store[key] = max(r.store[key], rank)
}

// logOutOfOrder adds a write to the log of r but not to its version vector. This is for a write
// that arrived before an earlier write of its origin, or that was sent along with the row of
// another write. It does nothing in a model without removals, or at or below the stable timestamp.
func (m Replication) logOutOfOrder(r *replica, rank uint8) {
	if m.Bounds.Removals > 0 && rank > r.stable {
		r.rows |= bit(rank)
	}
}

// cover adds a write to the version vector.
func (r *replica) cover(rank uint8) {
	r.covered |= bit(rank)
	r.rows |= bit(rank)
}

// collect advances the stable timestamp and deletes tombstones up to it.
func (s *ReplicationState) collect(r *replica, stable uint8) {
	r.stable = stable
	for k, rank := range r.store {
		if rank != 0 && rank <= stable && s.at(rank).kind == deletion {
			r.store[k] = 0
		}
	}
	r.rows &^= uint8(1<<stable - 1)
}

// nextMissing returns the first write that r lacks from the same origin as the given event, or 0.
// It skips writes that epoch e discards.
func (s *ReplicationState) nextMissing(r *replica, rank, e uint8) uint8 {
	of := s.at(rank)
	for i := uint8(1); i <= s.count; i++ {
		ev := s.at(i)
		sameOrigin := ev.node == of.node && ev.incarnation == of.incarnation
		if ev.isWrite() && sameOrigin && r.covered&bit(i) == 0 && !s.isDiscarded(i, e) {
			return i
		}
	}
	return 0
}

// clientWrite returns the rank of the write that a client made. That is rank itself, unless the
// write at rank repeats a discarded write with a new timestamp.
func (s *ReplicationState) clientWrite(rank uint8) uint8 {
	if rank != 0 && s.at(rank).reissueOf != 0 {
		return s.at(rank).reissueOf
	}
	return rank
}
